// One frontend, twice: with glbp-client, and with axios-retry over a rotating list, as teams write it today.
import axios from 'axios';
import axiosRetry from 'axios-retry';
import { createGlbp } from '../../../../client/src/index.ts';

const TIMEOUT_MS = 2000;

function withGlbp(options) {
  const glbp = createGlbp(options);
  glbp.start();
  window.glbp = glbp;
  return {
    use: () => undefined,
    gateway: () => glbp.pick().url,
    async send(path, init) {
      const answer = await glbp.fetch(path, init);
      return { status: answer.status, ...(await answer.json()) };
    },
  };
}

function withAxios({ gateways }) {
  let at = Math.floor(Math.random() * gateways.length);
  const http = axios.create({ timeout: TIMEOUT_MS, validateStatus: () => true });
  http.interceptors.request.use((config) => ({ ...config, baseURL: gateways[at % gateways.length] }));
  axiosRetry(http, {
    retries: gateways.length,
    shouldResetTimeout: true,
    validateResponse: ({ status }) => status < 500,
    retryCondition: ({ config }) => config.method === 'get' || 'Idempotency-Key' in config.headers,
    onRetry: () => void at++,
  });
  return {
    use: (url) => void (at = gateways.indexOf(url)),
    gateway: () => gateways[at % gateways.length],
    async send(url, { method = 'GET', headers }) {
      const { status, data } = await http.request({ url, method, headers });
      return { status, ...data };
    },
  };
}

const clients = { 'glbp-client': withGlbp, 'axios-retry': withAxios };
let keys = 0;

/** Begins with one of the two. @param more options; with `gateways` nobody else is asked for any */
window.begin = async (name, more) => {
  const options = more.gateways ? {} : await (await fetch('/config.json')).json();
  Object.assign(window, clients[name]({ ...options, ...more }));
};

/** Sends one request, and tells what came of it. */
window.one = async (path, { keyed = false, ...init } = {}) => {
  if (keyed) init.headers = { ...init.headers, 'Idempotency-Key': `${performance.timeOrigin} ${++keys}` };
  const at = performance.now();
  const told = await window.send(path, init).catch((error) => ({ error: String(error.message ?? error) }));
  return { at: at + performance.timeOrigin, ms: performance.now() - at, ...told };
};

/** Opens a live connection, and keeps when it was open, and at which gateway. */
window.live = async () => {
  window.opened = [];
  const socket = await window.glbp.socket('/live');
  socket.addEventListener('message', ({ data }) =>
    window.opened.push({ at: performance.now() + performance.timeOrigin, ...JSON.parse(data) }));
};

/** Sends at an even rate until `finish()`, which gives all that came of it. */
window.flow = (perSecond, path, init) => {
  const all = [];
  // Chromium asks for one url once at a time.
  const timer = setInterval(() => all.push(window.one(init ? path : `${path}?${all.length}`, init)), 1000 / perSecond);
  (window.flows ??= []).push({ timer, all });
};
window.finish = async () => {
  const flows = window.flows.splice(0);
  for (const { timer } of flows) clearInterval(timer);
  return Promise.all(flows.flatMap(({ all }) => all));
};
window.ready = true;
