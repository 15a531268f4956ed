#!/usr/bin/env node
// What an agent costs while nothing happens: three nodes on one network. Beside each of them run keepalived, and a
// program that only wakes as often and asks the gateway: the least that this machine charges for it. Needs root.
//
//   cmake --preset release -DGLBP_TESTS=ON && cmake --build --preset release
//   tests/bench/rest.mjs [--seconds 60] [--hello 1000]
//
//   --hello   ms; keepalived announces itself as often. Without it, glbpd has its default timers
//   GLBPD     the agent to measure (default build/release/bin/glbpd)
import '../support/script.mjs';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { GLBPCTL, GLBPD } from '../support/cluster/cluster.mjs';
import { HELLO_MS, hostConfig } from '../support/cluster/config.mjs';
import { downAll, Network, restUse } from '../support/cluster/net.mjs';
import { killAll, Process } from '../support/cluster/process.mjs';
import { sleep } from '../support/cluster/sh.mjs';
import { useServers } from '../support/servers.mjs';

useServers('keepalived');

const { values: options } = parseArgs({ options: {
  seconds: { type: 'string', default: '60' }, hello: { type: 'string' },
} });
const SECONDS = Number(options.seconds);
const hello = options.hello && Number(options.hello);
const HOSTS = [1, 2, 3];
const ROOT = join(dirname(fileURLToPath(import.meta.url)), '../..');
const BFF = join(ROOT, 'deploy/bff/bff.mjs');
const LEAST = join(ROOT, 'build/release/bin/bench-least');
/** Its own hello, those of the others, and two for the check. */
const WAKES = Math.round(HOSTS.length * 1000 / (hello ?? HELLO_MS)) + 2;

process.on('exit', () => {
  killAll();
  downAll();
});

const dir = mkdtempSync(join(tmpdir(), 'glt-'));
const net = new Network(HOSTS.length).up();

function startAgent(i) {
  const config = hostConfig(i, dir, hello ? { hello, hold: 4 * hello } : {});
  Object.assign(config, { state_dir: join(dir, `state-${i}`), control: join(dir, `control-${i}`) });
  config.groups[0].checks = [{ url: 'http://127.0.0.1:3000/health' }];
  const file = join(dir, `gateway-${i}.json`);
  writeFileSync(file, JSON.stringify(config));
  return new Process(net.argv(i, [GLBPD, '-c', file]), { log: join(dir, `agent-${i}`) });
}

function startKeepalived(i) {
  const file = join(dir, `keepalived-${i}`);
  writeFileSync(file, `
global_defs {
  vrrp_version 3
}
vrrp_instance web {
  state BACKUP
  interface eth0
  virtual_router_id 10
  priority ${100 + i}
  advert_int ${(hello ?? HELLO_MS) / 1000}
  virtual_ipaddress {
    10.77.0.100/24
  }
}
`);
  return new Process(net.argv(i, ['keepalived', '--dont-fork', '--log-console', '--use-file', file,
    '--pid', `${file}.pid`, '--vrrp_pid', `${file}.vrrp`]), { log: `${file}.log` });
}

/** The process and its children. */
function family(pid) {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean);
  return [String(pid), ...children.flatMap((child) => family(child))];
}

/** CPU time and wake-ups of all threads, and memory, so far. */
function use(pid) {
  const all = family(pid).map(restUse);
  const sum = (what) => all.reduce((so_far, one) => so_far + one[what], 0);
  return { cpu_ms: sum('cpu_ms'), wakes: sum('wakes'), anonymous_kb: sum('anonymous_kb') };
}

/** Datagrams sent and received, and runs of the check, so far. */
function traffic(i) {
  const [command, ...rest] = net.argv(i, [GLBPCTL, '--socket', join(dir, `control-${i}`), 'status', '--json']);
  const { stdout, stderr } = spawnSync(command, rest, { encoding: 'utf8' });
  if (!stdout) throw new Error(stderr);
  const { counters } = JSON.parse(stdout);
  return counters.sent + counters.received;
}

const bffs = HOSTS.map((i) => new Process(net.argv(i, ['node', BFF, '--port', '3000', '--name', `bff-${i}`]),
  { log: join(dir, `bff-${i}`) }));
await sleep(2000);
const rows = [];
for (const i of HOSTS) {
  rows.push({ what: `glbpd ${i}`, i, pid: startAgent(i).pid });
  rows.push({ what: `keepalived ${i}`, pid: startKeepalived(i).pid });
  rows.push({ what: `the least ${i}`,
    pid: new Process(net.argv(i, [LEAST, '3000', String(WAKES)]), { log: join(dir, `least-${i}`) }).pid });
}
await sleep(15000);
const datagrams = HOSTS.map(traffic);
await sleep(1000);
for (const row of rows) row.before = use(row.pid);
await sleep(SECONDS * 1000);
for (const row of rows) row.after = use(row.pid);
const more = HOSTS.map((i, k) => (traffic(i) - datagrams[k]) / (SECONDS + 1));

console.log(`| ${hello ? `hello ${hello} ms` : 'default timers'} | CPU, ms a minute | wake-ups a second | `
  + 'datagrams a second | anonymous memory, MB |\n| --- | ---: | ---: | ---: | ---: |');
for (const { what, i, before, after } of rows)
  console.log(`| ${what} | ${((after.cpu_ms - before.cpu_ms) * 60 / SECONDS).toFixed(0)} | ${
    ((after.wakes - before.wakes) / SECONDS).toFixed(1)} | ${i ? more[i - 1].toFixed(1) : ''} | ${
    (after.anonymous_kb / 1024).toFixed(1)} |`);
bffs.forEach((bff) => bff.kill('SIGKILL'));
killAll();
rmSync(dir, { recursive: true, force: true });
process.exit(0);
