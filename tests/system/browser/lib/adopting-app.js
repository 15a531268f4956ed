// The page of adopting-site.mjs: an app that can run without the client, with the client off, and with the client on.
import axios from 'axios';
import { createApp } from 'vue';
import { glbpAdapter } from '../../../../client/src/axios/index.js';
import { createGlbp } from '../../../../client/src/index.js';
import { createGlbpPlugin, useGLBP } from '../../../../client/src/vue/index.js';

const WITHOUT_CLIENT = {
  fetch: (...call) => fetch(...call),
  // Firefox's WebSocket would ignore pushState.
  socket: (url) => new WebSocket(new URL(url, document.baseURI)),
  events: (url, withCredentials) => new EventSource(url, { withCredentials }),
  link: (path) => new URL(path, location.origin).href,
};

function withClient(options, http) {
  const glbp = createGlbp({ ...options, enabled: localStorage.getItem('glbp') === 'on' });
  http.defaults.adapter = glbpAdapter(glbp);
  createApp({}).use(createGlbpPlugin(glbp));
  const { fetch, getGateway } = useGLBP();
  return { glbp, fetch, socket: (url) => glbp.socket(url), events: (...call) => glbp.events(...call), link: (path) => `${getGateway()}${path}` };
}

/** Without `options`, the app has no client. `settings` are those of its axios instance. */
window.startApp = (options, settings) => {
  const http = axios.create(settings);
  window.warnings = [];
  console.warn = (text) => window.warnings.push(text);
  window.app = { http, ...(options ? withClient(options, http) : WITHOUT_CLIENT) };
};

/** Resolves with the first message of a socket or stream, and closes it. */
window.firstMessage = async (opening) => {
  const connection = await opening;
  const { data } = await new Promise((resolve, reject) => Object.assign(connection, { onmessage: resolve, onerror: reject }));
  connection.close();
  return data;
};
