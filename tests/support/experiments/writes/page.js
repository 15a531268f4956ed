// An app that sends POSTs without an idempotency key, through fetch or through glbp-client, and never retries.
import { createGlbp } from '../../../../client/src/index.ts';

const POSTS_PER_SECOND = 10;
const requests = [];
let send = (path, init) => fetch(path, init);
let timer;
let maxWaiting = Infinity;
let isPaced = false;
let isAwaitingNetwork = false;

/** Replaces fetch, for a page that builds on this one. */
export function sendWith(replacement) {
  send = replacement;
}

/** Sends one POST. Its entry in `requests` gets `ms` when it ends, and `node` or `error`. */
async function post(path) {
  const request = { id: crypto.randomUUID(), path, sentAt: Date.now() };
  requests.push(request);
  try {
    const response = await send(path, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(request.id) });
    if (response.ok) request.node = (await response.json()).node;
    else request.error = String(response.status);
  } catch (error) {
    request.error = error.outcomeUnknown ? 'outcome unknown' : error.message;
  }
  request.ms = Date.now() - request.sentAt;
  return request;
}

/**
 * Runs `order` when Chromium's network process has responded, which it must do to list the cookies.
 * @param {() => void} order is dropped if an earlier one still waits.
 */
async function pace(order) {
  if (isAwaitingNetwork) return;
  isAwaitingNetwork = true;
  await window.cookieStore.getAll();
  isAwaitingNetwork = false;
  if (timer) order();
}

window.app = {
  post,
  requests: () => requests,
  closeConnections: () => window.chrome.benchmarking.closeConnections(),
  useClient(options) {
    const glbp = createGlbp(options);
    glbp.start();
    send = (path, init) => glbp.fetch(path, init);
    window.app.hasPool = () => Boolean(glbp.pool);
  },
  /** Several paths take turns. The page sends nothing while `maxWaiting` requests have no response. */
  startOrders(pathOrPaths) {
    const paths = [pathOrPaths].flat();
    requests.length = 0;
    const order = () => {
      if (requests.filter(({ ms }) => ms === undefined).length < maxWaiting) post(paths[requests.length % paths.length]);
    };
    timer = setInterval(isPaced ? () => pace(order) : order, 1000 / POSTS_PER_SECOND);
  },
  /** @param {number} limit */
  setMaxWaiting(limit) {
    maxWaiting = limit;
  },
  /** After this call, startOrders() sends nothing while Chromium's network process is stalled. */
  setPaced() {
    isPaced = true;
  },
  stopOrders() {
    clearInterval(timer);
    timer = undefined;
  },
};
