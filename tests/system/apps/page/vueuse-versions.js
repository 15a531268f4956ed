// Runs the recipe for VueUse once for each version. Each copy of the recipe has its version as the query of its path.
import { effectScope, watch } from 'vue';
import { glbp } from './http.js';

const sockets = [];
window.WebSocket = class extends WebSocket {
  constructor(url, protocols) {
    super(url, protocols);
    sockets.push(this);
  }
};

function run(version, useLive) {
  const live = effectScope().run(useLive);
  const echoes = [];
  watch(live.data, (data) => data.startsWith('echo ') && echoes.push(data), { flush: 'sync' });
  const unclosed = () => sockets.filter(({ url, readyState }) => url.endsWith(`?${version}`) && readyState !== WebSocket.CLOSED);
  return { version, live, echoes, origins: () => unclosed().map(({ url }) => new URL(url.replace('ws', 'http')).origin) };
}

/** @param recipes has the function `useLive` of each version. */
export function begin(recipes) {
  glbp.start();
  Object.assign(window, { glbp, apps: Object.entries(recipes).map((entry) => run(...entry)), ready: true });
}
