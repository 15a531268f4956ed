// The test writes client.js, from docs/modes/setup-client.md.
import { createGlbpPlugin } from 'glbp-client/vue';
import { createApp } from 'vue';
import App from './App.vue';
import { glbp } from './client.js';

window.glbp = glbp;
createApp(App).use(createGlbpPlugin(glbp)).mount('#app');
