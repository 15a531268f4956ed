// A WebSocket in the app of docs/tutorial.md and docs/https.md, through a deploy, a crash and an outage of all BFFs.
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { sleep } from '../../support/cluster/sh.mjs';
import { codeBlock } from '../../support/manual.mjs';
import { eventually } from '../../support/wait.mjs';
import { Recipe, replace } from './page.mjs';
import { deployBff } from './start-hosts.mjs';
import { appWith, crashBff, deploy, HTTPS_SITE, readHttps, serveHttps } from './start-https.mjs';
import { addClient, readerTest } from './start-reader.mjs';
import { Customer, shopBff } from './start-shop.mjs';

const TOKEN_MS = 5000;
const OUTAGE_MS = 15_000;
/** Longer than the client's longest back-off. */
const RECONNECT_MS = 60_000;
const RECIPE = codeBlock('client-expiring-token');

/** A token is the time at which it expires. */
const SOCKET_SERVER = `
import { WebSocketServer } from '${resolve('client/node_modules/ws/wrapper.mjs')}'
app.get('/api/socket-token', (request, response) => response.json({ token: String(Date.now() + ${TOKEN_MS}) }))
const verifyClient = ({ req }) => Number(new URL(req.url, 'http://bff').searchParams.get('token') ?? Infinity) > Date.now()
const sockets = new WebSocketServer({ server, path: '/live', verifyClient })
process.on('SIGTERM', () => sockets.clients.forEach((socket) => socket.close(1001)))
`;

/** Keeps every WebSocket that the browser opens, whoever asked for it. */
const COUNTER = `<script>
window.opened = []
window.WebSocket = class extends WebSocket { constructor(...all) { super(...all); opened.push(this) } }
</script>`;

const HABIT = `import { glbp } from './http.js'
export async function connect() {
  const socket = await glbp.socket('/live')
  socket.onclose = () => setTimeout(connect, 3000)
}`;

const openSockets = (app) => app.evaluate(() => globalThis.opened.filter(({ url, readyState }) => url.includes('/live') && readyState === 1).length);
const untilOneSocket = (app) => eventually(async () => assert.equal(await openSockets(app), 1), RECONNECT_MS);

/** Opens the app with this live.ts, and resolves when its socket is open. */
async function openApp({ app }, sources, live, url, hints = '') {
  await app.build({ ...sources, 'src/live.ts': live, 'src/main.ts': `import { connect } from './live'\n${sources['src/main.ts']}\nconnect()\n` }, COUNTER + hints);
  await app.start();
  await app.open(url);
  await app.untilGateways(3);
  await untilOneSocket(app);
}

async function servePlain(reader) {
  const agents = new Recipe('Start the agents', 'tutorial.md');
  // The page and the BFFs have different sites here, so no cookie could carry a login.
  await deployBff(reader.site, replace(shopBff(), '!request.session.user', 'false') + SOCKET_SERVER);
  reader.saveConfig(agents.take('tutorial-config'));
  await reader.paste(agents.take('tutorial-start-agents'));
  await reader.roles();
  return addClient()[0];
}

async function outage({ site, app }) {
  await site.each(({ root }) => root.run('kill -KILL "$(cat /run/bff.pid)"'));
  await eventually(async () => assert.equal(await openSockets(app), 0));
  await sleep(OUTAGE_MS);
  await site.each(({ root }) => root.run('systemctl start bff'));
  await app.untilGateways(3);
}

/** Each fault begins when the socket's token has expired. `orderDuring` fails if an order is applied twice. */
async function survive(reader, customer) {
  const faults = [() => deploy(customer, reader.site.hosts), () => crashBff(customer), () => customer.orderDuring(() => outage(reader))];
  for (const fault of faults) {
    await sleep(TOKEN_MS);
    await fault();
    await untilOneSocket(reader.app);
  }
  await customer.order();
  await sleep(TOKEN_MS);
  assert.equal(await openSockets(reader.app), 1);
  assert.deepEqual(reader.app.warnings.filter((text) => /own reconnection|keep refusing/.test(text)), []);
}

readerTest('in the plain setup, an app with an expiring token ends with one socket, and no order is applied twice', 3, async (reader) => {
  await openApp(reader, await servePlain(reader), RECIPE, 'http://localhost:5173');
  await survive(reader, new Customer(reader));
});

readerTest('in the HTTPS setup, an app with an expiring token ends with one socket, and no order is applied twice', 3, async (reader) => {
  const https = readHttps();
  await serveHttps(reader, { ...https, bff: https.bff + SOCKET_SERVER }, 'nginx');
  await openApp(reader, appWith(https.clientLines), RECIPE, HTTPS_SITE, https.hints);
  const customer = new Customer(reader);
  await customer.logIn();
  await survive(reader, customer);
});

readerTest('an app that has kept its own reconnection has ten sockets at most after an outage, and is told why', 3, async (reader, site, t) => {
  await openApp(reader, await servePlain(reader), HABIT, 'http://localhost:5173');
  await sleep(TOKEN_MS);
  await outage(reader);
  await sleep(RECONNECT_MS);
  const count = await openSockets(reader.app);
  t.diagnostic(`${count} sockets are open`);
  assert.ok(count >= 1 && count <= 10, `${count} sockets are open`);
  assert.equal(reader.app.warnings.filter((text) => text.includes('Remove your own reconnection')).length, 1);
});
