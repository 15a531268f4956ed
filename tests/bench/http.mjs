#!/usr/bin/env node
// GET /pool beside nginx and HAProxy that serve the same bytes: one core each, in turns. Then what an
// agent needs of memory, and when its hellos come while all cores are busy. Needs root.
//
//   tests/bench/http.mjs [--rounds 5] [--seconds 2] [--only rate,memory,hello]
//
//   GLBPD   the agent to measure (default build/release/bin/glbpd)
//
// Other work on the machine spoils the requests per second. The CPU time of a request stays nearly right.
import '../support/script.mjs';
import { spawnSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import dgram from 'node:dgram';
import { availableParallelism, loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { GLBPD } from '../support/cluster/cluster.mjs';
import { killAll, Process, Talker } from '../support/cluster/process.mjs';
import { now, run, sleep } from '../support/cluster/sh.mjs';
import { nginxTempPaths } from '../support/nginx.mjs';
import { Figure, median, table } from './stats.mjs';
import { useServers } from '../support/servers.mjs';
import { until } from '../support/wait.mjs';
import { printTable } from './cells.mjs';

useServers('nginx', 'haproxy', 'wrk');

const { values: options } = parseArgs({ options: { rounds: { type: 'string', default: '5' },
  seconds: { type: 'string', default: '2' }, only: { type: 'string', default: 'rate,memory,hello' } } });
const PORTS = { glbpd: 18080, 'nginx, return': 18090, 'nginx, file': 18091, HAProxy: 18092 };
const UDP = 13222;
const HELLO_MS = 100;
const BUSY_S = 15;
const LOAD = fileURLToPath(new URL('../support/cluster/load.mjs', import.meta.url));
const IDLE = 10000;

const dir = mkdtempSync(join(tmpdir(), 'glbp-http-'));
chmodSync(dir, 0o755); // the worker of nginx is another user
process.on('exit', () => {
  killAll();
  rmSync(dir, { recursive: true, force: true });
});
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(130));

function file(name, text) {
  writeFileSync(join(dir, name), text);
  return join(dir, name);
}

/** All servers have the niceness of the threads by which glbpd serves. */
function start(name, argv) {
  return new Process(['taskset', '-c', '0', 'nice', '-n', '5', ...argv],
    { log: join(dir, `${name}.log`) });
}

/** An agent that sends its hellos to this program. pin: serves in one thread, on one core. */
async function startAgent(pin = false) {
  const config = file('gateway.json', JSON.stringify({
    node: 'bench-1', state_dir: '', control: '', log: { level: 'error' },
    transport: { listen: `127.0.0.1:${UDP}`, peers: [`127.0.0.1:${UDP + 1}`] },
    http: { listen: `127.0.0.1:${PORTS.glbpd}`, admin_listen: '', threads: pin ? 1 : 0,
      limits: { connections: 1.2 * IDLE, per_address: 1.2 * IDLE, idle_ms: 600000 } },
    groups: [{ name: 'web', id: 10, url: 'https://bff-1.example.com', checks: [],
      timers: { hello_ms: HELLO_MS, hold_ms: 10 * HELLO_MS } }],
  }));
  const agent = new Process(['prlimit', '--nofile=20000', ...(pin ? ['taskset', '-c', '0'] : []),
    GLBPD, '-c', config], { log: join(dir, 'glbpd.log') });
  await until(() => `the agent to serve a pool\n${agent.text()}`, () => {
    if (agent.exit) throw new Error(`the agent serves no pool\n${agent.text()}`);
    return get(PORTS.glbpd).status === '200';
  });
  return agent;
}

/** nginx returns one thing for one path: it does not even look at If-None-Match. */
const urlOf = (port, same) =>
  `http://127.0.0.1:${port}/${same && port === PORTS['nginx, return'] ? 'same' : 'pool'}`;

/** {status, head: [[name, value]], body} */
function get(port, ...args) {
  const { stdout } = spawnSync('curl', ['-si', ...args, urlOf(port, args.length > 0)],
    { encoding: 'utf8' });
  const [head, body] = stdout.split('\r\n\r\n');
  const [first, ...fields] = head.split('\r\n');
  return { status: first.split(' ')[1], body, head: fields.map((line) => line.split(/: (.*)/)) };
}

// ---- requests per second, and what each costs ----

function startNginx({ head, body }) {
  const own = head.filter(([name]) => /^(GLBP|Access|Timing|X-|Cache)/.test(name))
    .map(([name, value]) => `add_header ${name} "${value}";`).join('\n');
  const etag = head.find(([name]) => name === 'ETag')[1];
  file('pool', body);
  return start('nginx', ['nginx', '-p', dir, '-c', file('nginx.conf', `
daemon off; master_process off; pid ${dir}/nginx.pid; error_log ${dir}/nginx.log;
events { worker_connections 1024; }
http {
  ${nginxTempPaths(dir)}
  access_log off; keepalive_requests 100000000; open_file_cache max=10; sendfile on; tcp_nopush on;
  default_type application/json;
  ${own}
  server {
    listen 127.0.0.1:${PORTS['nginx, return']};
    add_header ETag '${etag}';
    ${own}
    location / { return 200 '${body.trimEnd()}\\n'; }
    location /same { return 304; }
  }
  server { listen 127.0.0.1:${PORTS['nginx, file']}; root ${dir}; }
}`)]);
}

function startHaproxy({ head, body }) {
  const own = head.filter(([name]) => /^(GLBP|Access|Timing|X-|Cache|ETag)/.test(name))
    .map(([name, value]) => `hdr ${name} ${value.replaceAll(/["\\ ,]/g, '\\$&')}`).join(' ');
  const etag = head.find(([name]) => name === 'ETag')[1].replaceAll('"', '\\"');
  return start('haproxy', ['haproxy', '-db', '-f', file('haproxy.cfg', `
global
  nbthread 1
defaults
  mode http
  timeout client 60s
  timeout http-keep-alive 60s
frontend pool
  bind 127.0.0.1:${PORTS.HAProxy}
  http-request return status 304 ${own} if { req.hdr(if-none-match) -m str ${etag} }
  http-request return status 200 content-type application/json file ${file('body', body)} ${own}
`)]);
}

/** CPU time of all threads so far, in µs. */
const cpuOf = ({ pid }) => readdirSync(`/proc/${pid}/task`).reduce((sum, task) =>
  sum + Number(readFileSync(`/proc/${pid}/task/${task}/schedstat`, 'latin1').split(' ')[0]) / 1000, 0);

/** {rate, us}: requests per second, and CPU time for one. */
function measure(server, port, headers) {
  const before = cpuOf(server);
  const text = run('taskset', ['-c', '1', 'wrk', '-t1', '-c50', `-d${options.seconds}s`,
    ...headers.flatMap((header) => ['-H', header]),
    urlOf(port, /^If-None-Match/.test(headers[0]))]);
  if (/Non-2xx/.test(text)) throw new Error(text);
  return { rate: Number(/Requests\/sec: +(\S+)/.exec(text)[1]),
    us: (cpuOf(server) - before) / Number(/(\d+) requests in/.exec(text)[1]) };
}

async function rates() {
  const agent = await startAgent(true);
  const pool = get(PORTS.glbpd);
  const etag = pool.head.find(([name]) => name === 'ETag')[1];
  const [nginx, haproxy] = [startNginx(pool), startHaproxy(pool)];
  const servers = { glbpd: agent, 'nginx, return': nginx, 'nginx, file': nginx, HAProxy: haproxy };
  await until('all servers', () => Object.values(PORTS).every((port) => get(port).status === '200'), 60000);
  const fileTag = get(PORTS['nginx, file']).head.find(([name]) => name === 'ETag')[1];
  const tagOf = (name) => `If-None-Match: ${name === 'nginx, file' ? fileTag : etag}`;
  for (const [name, port] of Object.entries(PORTS)) {
    const [whole, same] = [get(port), get(port, '-H', tagOf(name))];
    if (whole.body !== pool.body || same.status !== '304' || same.body !== '')
      throw new Error(`${name} does not serve the same:\n${JSON.stringify([whole, same], null, 1)}\n${
        servers[name].text()}`);
  }
  console.log(`GET /pool, ${pool.body.length} bytes, medians of ${options.rounds} rounds of ${
    options.seconds} s: requests per second, and CPU time for one\n`);
  const rows = [];
  const loads = { 'keep-alive': () => [], 'a connection each': () => ['Connection: close'],
    'a 304': (name) => [tagOf(name)] };
  for (const [load, headers] of Object.entries(loads)) {
    const rounds = Array.from({ length: Number(options.rounds) }, () => Object.entries(PORTS)
      .map(([name, port]) => measure(servers[name], port, headers(name))));
    const of = (pick) => median(rounds.map(pick));
    const ratios = ['rate', 'us'].map((what) => of(([glbpd, other]) => glbpd[what] / other[what]).toFixed(2));
    rows.push(...Object.keys(PORTS).map((name, k) => [load, name,
      Math.round(of((row) => row[k].rate)).toLocaleString('en'), of((row) => row[k].us).toFixed(1),
      ...(name === 'glbpd' ? ratios : ['', ''])]));
  }
  printTable(['load', 'server', 'requests per second', 'CPU time per request (µs)',
    "ratio of the rate to nginx's `return`", "ratio of the CPU time to nginx's `return`"], rows, 2);
  await Promise.all([agent, nginx, haproxy].map((server) => server.end()));
}

// ---- memory ----

const resident = ({ pid }) =>
  Number(/^VmRSS:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))[1]) / 1024;

async function memory(rest, full) {
  const agent = await startAgent();
  await sleep(3000);
  rest.add(resident(agent));
  const clients = new Talker(['prlimit', '--nofile=20000', 'node', LOAD, '127.0.0.1',
    String(PORTS.glbpd)], { log: join(dir, 'clients.log') });
  const { open } = await clients.ask({ idle: IDLE });
  if (open < IDLE) throw new Error(`only ${open} of ${IDLE} connections are open`);
  full.add(resident(agent));
  clients.kill('SIGKILL');
  await agent.end();
}

// ---- hellos ----

/** This program notes when each comes, and goes before all others: no delay is its own. */
async function hellos(figure) {
  const ears = dgram.createSocket('udp4').bind(UDP + 1, '127.0.0.1');
  const agent = await startAgent();
  await sleep(3000); // until it sends nothing else
  run('chrt', ['--reset-on-fork', '--fifo', '--pid', '50', String(process.pid)]);
  const clients = new Process(['wrk', `-t${availableParallelism()}`, '-c100', `-d${BUSY_S}s`,
    `http://127.0.0.1:${PORTS.glbpd}/pool`], { log: join(dir, 'wrk.log') });
  let last = null;
  const late = [];
  ears.on('message', () => {
    const at = now();
    if (last !== null) late.push(Math.abs(at - last - HELLO_MS));
    last = at;
  });
  await clients.exited;
  ears.close();
  run('chrt', ['--other', '--pid', '0', String(process.pid)]);
  late.sort((a, b) => a - b);
  figure.add(late[Math.floor(late.length * 0.99)]);
  await agent.end();
}

// ---- the whole ----

const wanted = options.only.split(',');
const figures = [];
function figure(what, bars) {
  figures.push(new Figure(what, bars));
  return figures.at(-1);
}
if (wanted.includes('rate')) await rates();
if (wanted.includes('memory'))
  await memory(figure('resident memory at rest', { unit: 'MiB', max: 12 }),
    figure(`the same with ${IDLE} idle connections`, { unit: 'MiB', max: 100 }));
if (wanted.includes('hello')) {
  const jitter = figure('a hello comes too early or too late, 99th percentile, while requests use all cores',
    { max: 50 });
  for (let round = 0; round < 3; round++) await hellos(jitter);
}
console.log(`\nload ${loadavg().map((x) => x.toFixed(1)).join(' ')} at the end\n`);
if (figures.length > 0) console.log(table(figures));
process.exit(figures.every(({ ok }) => ok) ? 0 : 1);
