// Opens a new connection every 10 ms, without waiting for earlier ones, and prints when each began and whether it was
// served before TCP would repeat its SYN. It runs in the client's namespace.
//
//   arrivals.mjs URL SECONDS
import { now, sleep } from '../cluster/sh.mjs';

const { get } = process.getBuiltinModule('node:http'); // an import would double the time of each start

const TIMEOUT_MS = 900;
const [url, seconds] = process.argv.slice(2);

const attempt = (start) => new Promise((resolve) => {
  get(url, { agent: false, signal: AbortSignal.timeout(TIMEOUT_MS) }, (response) => {
    response.resume();
    resolve({ start, end: now(), served: true });
  }).on('error', () => resolve({ start, served: false }));
});

const attempts = [];
for (const end = now() + seconds * 1000; now() < end; await sleep(10)) attempts.push(attempt(now()));
console.log(JSON.stringify(await Promise.all(attempts)));
