// Runs on a host of the test network: reads a pool as many pages do that share keep-alive connections, each
// page once, evenly over some time. Every other page is of a strange origin, and all would wait for news, which
// a cache must not. Says each half second:
//
//   {"k":"read","n":2500,"failed":0,"slowest":12,"age":900,"confirmed":1797511689204,"off":0,"wrong":0}
//       age        the greatest age of a pool that its headers tell, ms
//       confirmed  the latest GLBP-Confirmed
//       off        by how much Date + Age was not the time of the answer, ms; Date has whole seconds
//       wrong      answers whose CORS headers are those of the other origin, or hide the age from the page
//
//   {"id":1,"read":50000,"seconds":10}     -> {}, when all have been answered
//
// usage: node readers.mjs HOST PORT PATH ORIGIN
import readline from 'node:readline';
import { Connection, header } from './http-raw.mjs';
import { now, sleep } from './sh.mjs';

const CONNECTIONS = 500;
const [host, port, path, origin] = process.argv.slice(2);
const ORIGINS = [origin, 'https://stranger.example.com'];
const NOTHING = { n: 0, failed: 0, slowest: 0, age: 0, confirmed: 0, off: 0, wrong: 0 };
let count = { ...NOTHING };
let stamp = '';
const raise = (key, value) => { count[key] = Math.round(Math.max(count[key], value)); };

function isRight(head, from) {
  const allowed = header(head, 'Access-Control-Allow-Origin');
  const shown = header(head, 'Access-Control-Expose-Headers') ?? '';
  return header(head, 'Vary') === 'Origin' && (from === origin
    ? allowed === origin && /Date, Age,.*GLBP-Confirmed/.test(shown) : allowed === null);
}

function look({ code, head, body }, from, askedAt) {
  const confirmed = Number(header(head, 'GLBP-Confirmed'));
  const time = Date.parse(header(head, 'Date')) + 1000 * Number(header(head, 'Age'));
  if (code !== 200 || !body.includes('"alive":true')) count.failed++;
  else if (!isRight(head, from)) count.wrong++;
  stamp = header(head, 'GLBP-Stamp');
  raise('age', time - confirmed);
  raise('confirmed', confirmed);
  raise('off', Math.max(askedAt - 1000 - time, time - Date.now()));
}

async function readAll(reads, seconds) {
  const begun = now();
  let next = 0;
  await Promise.all(Array.from({ length: CONNECTIONS }, async (_, k) => {
    const from = ORIGINS[k % ORIGINS.length];
    let connection;
    while (next < reads) {
      await sleep(Math.max(0, begun + (next++ * seconds * 1000) / reads - now()));
      if (!connection || connection.gone) connection = new Connection({ host, port: Number(port) });
      const [at, askedAt] = [now(), Date.now()];
      await connection.ask(`GET ${path}?wait=30s&stamp=${stamp} HTTP/1.1\r\nHost: ${host}\r\n`
        + `Origin: ${from}\r\n\r\n`)
        .then((answer) => look(answer, from, askedAt), () => { count.failed++; });
      raise('slowest', now() - at);
      count.n++;
    }
    connection?.end('done');
  }));
}

const emit = (line) => process.stdout.write(`${JSON.stringify(line)}\n`);
function say() {
  if (count.n) emit({ k: 'read', ...count });
  count = { ...NOTHING };
}
setInterval(say, 500);
readline.createInterface({ input: process.stdin }).on('line', async (line) => {
  const { id, read, seconds } = JSON.parse(line);
  await readAll(read, seconds);
  say();
  emit({ k: 'reply', id });
}).on('close', () => process.exit(0));
