// One frontend with a choice of clients: glbp-client, axios-retry over a rotating list, or plain fetch.
import axios from 'axios';
import axiosRetry from 'axios-retry';
import { glbpAdapter } from '../../../../client/src/axios/index.ts';
import { createGlbp } from '../../../../client/src/index.ts';

const TIMEOUT_MS = 2000;

function withGlbp(options) {
  const glbp = createGlbp(options);
  glbp.start();
  window.glbp = glbp;
  window.http = axios.create({ adapter: glbpAdapter(glbp) });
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
    retryCondition: ({ config }) => ['get', 'put', 'delete'].includes(config.method) || 'Idempotency-Key' in config.headers,
    // Parallel requests that fail at one gateway advance the list once.
    onRetry: (_count, _error, { baseURL }) => void (at = gateways.indexOf(baseURL) + 1),
  });
  return {
    use: (url) => void (at = gateways.indexOf(url)),
    gateway: () => gateways[at % gateways.length],
    async send(url, { method = 'GET', headers, body, credentials }) {
      const withCredentials = credentials === 'include';
      const { status, data } = await http.request({ url, method, headers, data: body, withCredentials });
      return { status, ...data };
    },
  };
}

/** The control: the same app without failover, on the page's own gateway or the first one. */
function withFetch({ gateways }) {
  const gateway = gateways.includes(location.origin) ? location.origin : gateways[0];
  return {
    gateway: () => gateway,
    async send(path, init) {
      const response = await fetch(gateway + path, init);
      return { status: response.status, ...(await response.json()) };
    },
  };
}

const clients = { 'glbp-client': withGlbp, 'axios-retry': withAxios, fetch: withFetch };
let keys = 0;

/** Begins with one of the clients. @param more options; with `gateways` or `agents` nobody else is asked for any */
window.begin = async (name, more) => {
  const options = more.gateways || more.agents?.length ? {} : await (await fetch('/config.json')).json();
  Object.assign(window, clients[name]({ ...options, ...more }));
};

/** Sends one request, and tells what came of it. */
window.one = async (path, { keyed = false, ...init } = {}) => {
  if (keyed) init.headers = { ...init.headers, 'Idempotency-Key': `${performance.timeOrigin} ${++keys}` };
  const at = performance.now();
  const told = await window.send(path, init).catch((error) => ({
    error: String(error.message ?? error), outcomeUnknown: error.outcomeUnknown,
  }));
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
window.warnings = [];
console.warn = (...parts) => window.warnings.push(parts.join(' '));
window.ready = true;
