// Subscribes with each library of the recipes. `window.received` has the host and the time of each library's messages.
import { effectScope, watch } from 'vue';
import { glbp } from './http.js';
import { gateway as partyGateway, socket } from './party.js';
import { client as stomp, gateway as stompGateway } from './stomp.js';
import { client as graphql, gateway as graphqlGateway } from './subscriptions.js';
import { useLive } from './vueuse.js';

const received = { VueUse: [], 'graphql-ws': [], STOMP: [], partysocket: [] };
const errors = [];
const note = (library, host) => received[library].push({ host, at: Date.now() });
window.addEventListener('error', ({ message }) => errors.push(message));
window.addEventListener('unhandledrejection', ({ reason }) => errors.push(String(reason)));

const component = effectScope();
const live = component.run(useLive);
// This watcher outlives the component. The reset lets it see a message that equals the last one.
watch(live.data, (host) => {
  if (host) note('VueUse', host);
  live.data.value = null;
});
graphql.subscribe({ query: 'subscription { host }' }, {
  next: ({ data }) => note('graphql-ws', data.host),
  error: (error) => errors.push(`graphql-ws has given up: ${error.message ?? error.code}`),
  complete: () => errors.push('the subscription has ended'),
});
stomp.onConnect = () => stomp.subscribe('/topic/host', ({ body }) => note('STOMP', body));
stomp.activate();
socket.addEventListener('message', ({ data }) => note('partysocket', data));

async function closeAll() {
  component.stop();
  socket.close();
  await Promise.all([graphql.dispose(), stomp.deactivate()]);
  for (const gateway of [partyGateway, stompGateway, graphqlGateway]) gateway.stop();
}

Object.assign(window, { glbp, closeAll, received, errors, ready: true });
