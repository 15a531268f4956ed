// One client that opens 900 event streams at bff-1, from an address of its own, and holds them until it is killed.
import { get } from 'node:https';
import { createSecureContext } from 'node:tls';

const STREAMS = 900;
const LANES = 10;
const options = { agent: false, localAddress: '10.0.0.253', secureContext: createSecureContext({ ecdhCurve: 'X25519' }) };
const outcomes = {};

const open = () => new Promise((resolve) => {
  get('https://bff-1.shop.example.com/events/web', options, (response) => resolve(response.resume().statusCode))
    .on('error', (error) => resolve(error.code));
});

process.once('SIGTERM', () => {
  console.log(`streams at the end: ${JSON.stringify(outcomes)}`);
  process.exit(0);
});
await Promise.all(Array.from({ length: LANES }, async () => {
  for (let i = 0; i < STREAMS / LANES; i++) {
    const outcome = await open();
    outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
  }
}));
console.log(`greedy client: ${JSON.stringify(outcomes)}`);
setTimeout(() => process.exit(0), 120000);
