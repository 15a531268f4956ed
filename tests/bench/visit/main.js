// The app of docs/start.md, which also sends its request as soon as it starts. ./app.mjs supplies the module `./http.ts`.
import { createApp, h, nextTick, ref } from 'vue';
import { http } from './http.ts';

const replies = ref([]);

/** Resolves with the time of the frame that shows the reply, in ms since the navigation. */
async function greet() {
  const { data } = await http.get('/api/private');
  replies.value.push(`Hello from ${data.node}`);
  await nextTick();
  await new Promise(requestAnimationFrame);
  return performance.now();
}

const press = () => (window.shown = greet());
const app = createApp({
  render: () => [h('button', { onClick: press }, 'Greet'), h('ol', replies.value.map((reply) => h('li', reply)))],
});
app.mount('#app');
press();
