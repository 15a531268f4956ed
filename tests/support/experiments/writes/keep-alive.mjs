// Clients that each keep a connection to nginx, ask once a second which host it leads to, and reconnect when it closes.
// It runs in the client's namespace. Once each host has COUNT clients, it answers each line on stdin with every client's
// first and last host, and the time of its last response.
//
//   keep-alive.mjs ADDRESS COUNT HOST…
import { once } from 'node:events';
import { Agent, get } from 'node:https';
import readline from 'node:readline';
import { text } from 'node:stream/consumers';
import { createSecureContext } from 'node:tls';
import { now, sleep } from '../../cluster/sh.mjs';

const PAUSE_MS = 1000;
const ATTEMPTS_MAX = 1000;
const [address, count, ...hosts] = process.argv.slice(2);
const secureContext = createSecureContext();
const clients = [];

async function askHost(agent) {
  const [response] = await once(get(`https://${address}/host`, { agent }).on('error', () => {}), 'response');
  return text(response);
}

async function keepAsking(client, agent) {
  await sleep(PAUSE_MS * Math.random());
  for (;;) {
    await askHost(agent).then((host) => Object.assign(client, { last: host, servedAt: now() }), () => {});
    await sleep(PAUSE_MS);
  }
}

for (let attempts = 0; clients.length < count * hosts.length; attempts++) {
  if (attempts === ATTEMPTS_MAX) throw new Error(`${attempts} connections to ${address} did not give ${count} to each of ${hosts.join(', ')}`);
  const agent = new Agent({ keepAlive: true, secureContext, rejectUnauthorized: false });
  const host = await askHost(agent);
  if (clients.filter(({ first }) => first === host).length < count) {
    clients.push({ first: host, last: host, servedAt: now() });
    void keepAsking(clients.at(-1), agent);
  } else {
    agent.destroy();
  }
}

for await (const line of readline.createInterface({ input: process.stdin }))
  console.log(JSON.stringify({ k: 'reply', id: JSON.parse(line).id, clients }));
process.exit(0);
