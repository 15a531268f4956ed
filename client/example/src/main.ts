import { createApp, ref } from 'vue'
import { createGlbp } from 'glbp-client'
import { createGlbpPlugin } from 'glbp-client/vue'
import App from './App.vue'
import { EventLog } from './events'
import { readSettings } from './settings'
import './style.css'

const HINTS = 3
const { options, nodes, statusPages } = await readSettings()
const events = new EventLog()
const hints = ref<string[]>([])
const glbp = createGlbp({
  ...options,
  env: {
    // What the client tells in the console, the page tells too.
    warn(text) {
      console.warn(`glbp: ${text}`)
      events.add(text, / is back/.test(text) ? 'good' : 'bad')
      // Only a mistake in the setup lasts. The other warnings are soon out of date.
      if (text.includes('CORS')) hints.value = [text, ...hints.value.filter((other) => other !== text)].slice(0, HINTS)
    },
  },
})
glbp.on('recovered', () => (hints.value = []))
createApp(App, { glbp, events, hints, nodes, statusPages, agents: options.agents ?? [] }).use(createGlbpPlugin(glbp)).mount('#app')
