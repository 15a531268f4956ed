// A Vue app that sends a token with each request, and never retries. ./app.mjs supplies the module `./http.ts`.
import { createApp, h, nextTick, shallowRef } from 'vue';
import { http } from './http.ts';

const ORDERS_PER_SECOND = 10;
/** The BFF responds that long after it has applied one of those orders, so that a fault can lose the response. */
const LINGER_MS = 200;

const headers = { Authorization: 'Bearer 1' };
const view = shallowRef('Loading');
const posts = [];
let timer;

/** Resolves with the time of the frame that shows the content, in ms since the navigation. */
async function show(content) {
  view.value = content;
  await nextTick();
  await new Promise(requestAnimationFrame);
  return performance.now();
}

const get = async () => (await http.get(`/api/private?order=${crypto.randomUUID()}`, { headers })).data.node;

/** Resolves with the host that responded. The POST's entry in `posts` gets `node` or `error` when it ends. */
async function post(path = `/api/orders/${crypto.randomUUID()}`) {
  const entry = { id: crypto.randomUUID() };
  posts.push(entry);
  try {
    entry.node = (await http.post(path, JSON.stringify(entry.id), { headers: { ...headers, 'Content-Type': 'application/json' } })).data.node;
    return entry.node;
  } catch (error) {
    entry.error = error.message;
    throw error;
  }
}

/** A browser loads each URL of a module only once, so the query makes each route a new one. */
const route = async () => h((await import(/* @vite-ignore */ `/assets/route.js?${crypto.randomUUID()}`)).default);

const CLICKS = { route, get, post };

createApp({ render: () => h('main', [view.value]) }).mount('#app');

window.app = {
  shown: get().then(show),
  /** Resolves with the time until the result shows. */
  async click(name) {
    const clickedAt = performance.now();
    return await show(await CLICKS[name]()) - clickedAt;
  },
  /** The hosts that serve the site's name and the app's writes. */
  hosts: async () => [await (await fetch('/host', { cache: 'no-store' })).text(), await post()],
  posts: () => posts,
  forgetPosts: () => (posts.length = 0),
  startOrders: () => (timer = setInterval(() => post(`/api/orders?linger=${LINGER_MS}`).catch(() => {}), 1000 / ORDERS_PER_SECOND)),
  stopOrders: () => clearInterval(timer),
};
