// Replays traffic.json as many pages. ../crowd.mjs runs it at the users' end of the link, as a `Talker` with the commands below.
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { Connection } from './connection.mjs';
import { encodeHeaders } from './http2.mjs';

const traffic = JSON.parse(readFileSync(new URL('traffic.json', import.meta.url), 'utf8'));
const BATCH = { pages: 10, pauseMs: 100 };
const ACTIVE_ONE_IN = 4;
const SETTLE_MS = 2000;

/** A promise of `{ request, ok, startMs, ms }` for each request that was sent. */
const results = [];
const connections = [];
let isOver = false;

/** Each kind of request, ready to be sent to the host with this name. */
const encodeMessages = (name, origin) => new Map(Object.entries(traffic.headers).map(([request, recorded]) => {
  const [method, path] = request.split(' ');
  const body = method === 'POST' ? Buffer.from(JSON.stringify({ id: randomUUID() })) : undefined;
  const headers = { ':method': method, ':scheme': 'https', ':authority': name, ':path': path, ...recorded, origin };
  if (body) headers['content-length'] = String(body.length);
  return [request, { headers: encodeHeaders(headers), body }];
}));

async function send(connection, request) {
  const startMs = performance.now();
  const ok = await connection.send(connection.host.messages.get(request));
  return { request, ok, startMs, ms: performance.now() - startMs };
}

/** Loops through the recording from a random point, with the hosts rotated by `index`. No request waits for an earlier one. */
async function playPage(index, hosts, withGlbpd) {
  const requests = traffic.pages[index % ACTIVE_ONE_IN === 0 ? 'active' : 'idle'].requests
    .filter(({ request }) => withGlbpd || request.includes(' /api/'));
  if (requests.length === 0) return;

  const keyOf = ({ host, connection }) => `${host}/${connection}`;
  const own = new Map(requests.map((entry) => [keyOf(entry), new Connection(hosts[(entry.host + index) % hosts.length])]));
  for (const connection of own.values()) connection.open();
  connections.push(...own.values());

  const openedMs = performance.now();
  for (let loopMs = openedMs - Math.random() * traffic.periodMs; ; loopMs += traffic.periodMs) {
    for (const entry of requests.filter(({ atMs }) => loopMs + atMs >= openedMs)) {
      await sleep(Math.max(0, loopMs + entry.atMs - performance.now()));
      if (isOver) return;
      results.push(send(own.get(keyOf(entry)), entry.request));
    }
  }
}

const COMMANDS = {
  /** On a slow machine, the handshakes delay the next batch, so they do not pile up. */
  async open({ pages, hosts, origin, withGlbpd }) {
    for (const host of hosts) host.messages = encodeMessages(host.name, origin);
    for (let index = 0; index < pages; index++) {
      if (index % BATCH.pages === 0) await sleep(BATCH.pauseMs);
      void playPage(index, hosts, withGlbpd);
    }
    await sleep(SETTLE_MS);
  },

  /** Lets the pages run for `seconds`, and then stops them. `busy` is the share of that time in which this process worked. */
  async measure({ seconds }) {
    const [startMs, before] = [performance.now(), performance.eventLoopUtilization()];
    await sleep(1000 * seconds);
    isOver = true;
    return { startMs, busy: performance.eventLoopUtilization(before).utilization, connections: connections.filter(({ isOpen }) => isOpen).length };
  },

  results: async () => ({ results: await Promise.all(results) }),
};

for await (const line of createInterface({ input: process.stdin })) {
  const { id, command, ...args } = JSON.parse(line);
  console.log(JSON.stringify({ k: 'reply', id, ...await COMMANDS[command](args) }));
}
process.exit();
