// An app that sends ten requests at its start, in three waves. One is a POST that counts the visit, for which it does not wait.
// Its button saves an order, and then reads the orders again. ./app.mjs supplies the module `./api.js`.
import { createApp, h, nextTick, reactive } from 'vue';
import { install, useSend } from './api.js';

/** For each resource, the time that the BFF takes in ms, and the bytes of its response. */
const COSTS = {
  private: [10, 500], settings: [5, 2000],
  orders: [60, 8000], products: [40, 12000], messages: [20, 3000], totals: [120, 1000], team: [15, 2000],
  invoice: [30, 3000], customer: [20, 1500],
};
const WAVES = [['private', 'settings'], ['orders', 'products', 'messages', 'totals', 'team'], ['invoice', 'customer']];

/** Resolves with the time of the next frame, in ms since the navigation. */
async function nextFrame() {
  await nextTick();
  await new Promise(requestAnimationFrame);
  return performance.now();
}

function setup() {
  const send = useSend();
  const panels = reactive({});

  async function load(name) {
    const [wait, pad] = COSTS[name];
    panels[name] = (await send('GET', `/api/${name}?wait=${wait}&pad=${pad}`)).node;
  }

  async function start() {
    const [login, ...rest] = WAVES;
    await Promise.all(login.map(load));
    window.counted = send('POST', '/api/visits', { path: location.pathname });
    for (const wave of rest) await Promise.all(wave.map(load));
    return nextFrame();
  }

  async function order() {
    await send('POST', '/api/orders?wait=30', { product: 1 });
    await load('orders');
    return nextFrame();
  }

  window.shown = start();
  return () => [
    h('button', { onClick: () => (window.shown = order()) }, 'Order'),
    h('ul', Object.entries(panels).map(([name, node]) => h('li', `${name} from ${node}`))),
  ];
}

install(createApp({ setup })).mount('#app');
