// A mock of a cloud provider's API for one floating address. It runs on the router, and moves the address's route.
// Server 100 + N is host N. Each line on stdin may set `holder`, `delayMs` and `status`, and gets the state in reply.
//
//   provider.mjs ADDRESS PORT
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import readline from 'node:readline';
import { text } from 'node:stream/consumers';
import { now } from '../cluster/sh.mjs';

const [address, port] = process.argv.slice(2);
const state = { holder: null, movedAt: 0, writes: 0, delayMs: 0, status: 200 };

function move(holder) {
  execFileSync('ip', ['route', 'replace', address, 'via', `10.0.0.${holder - 100}`]);
  if (holder !== state.holder) Object.assign(state, { holder, movedAt: now() });
}

async function handle(request, response) {
  const body = await text(request);
  const status = request.headers.authorization === 'Bearer test' ? state.status : 401;
  if (status === 200 && request.method === 'POST') {
    state.writes++;
    setTimeout(move, state.delayMs, JSON.parse(body).server);
  }
  response.writeHead(status).end(JSON.stringify({ floating_ip: { server: state.holder } }));
}

await once(createServer((request, response) => handle(request, response).catch(() => response.destroy())).listen(Number(port)), 'listening');
for await (const line of readline.createInterface({ input: process.stdin })) {
  const { id, holder, ...settings } = JSON.parse(line);
  if (holder) move(holder);
  console.log(JSON.stringify({ k: 'reply', id, ...Object.assign(state, settings) }));
}
process.exit(0);
