// Many connections that only wait. Descriptors are limited per process, so a large crowd needs several of these.
//
//   crowd.mjs serve PORT
//   crowd.mjs connect PORT ADDRESS COUNT    answers each line on stdin with its counts, once all are open
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import readline from 'node:readline';
import { now } from '../cluster/sh.mjs';

const BATCH = 100;
const [role, port, host, count] = process.argv.slice(2);
const state = { reset: 0, lastResetAt: 0 };

function greeted() {
  const socket = connect({ host, port: Number(port) }).on('error', ({ code }) => {
    if (code === 'ECONNRESET') Object.assign(state, { reset: state.reset + 1, lastResetAt: now() });
  });
  return once(socket, 'data');
}

if (role === 'serve') {
  await once(createServer((socket) => socket.on('error', () => {}).write('hello')).listen(Number(port)), 'listening');
} else {
  for (let open = 0; open < Number(count); open += BATCH) await Promise.all(Array.from({ length: BATCH }, greeted));
}
for await (const line of readline.createInterface({ input: process.stdin }))
  console.log(JSON.stringify({ k: 'reply', id: JSON.parse(line).id, ...state }));
process.exit(0);
