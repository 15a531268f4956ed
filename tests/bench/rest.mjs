#!/usr/bin/env node
// What an agent costs while nothing happens, in clusters of several sizes, and how soon each cluster agrees. Beside each agent runs keepalived.
// Beside the first runs a program that only wakes as often and asks the gateway: the least that this machine charges for it. Needs root.
//
//   cmake --preset release -DGLBP_TESTS=ON && cmake --build --preset release
//   tests/bench/rest.mjs [--hosts 3,64] [--seconds 60] [--hello 1000] [--multicast]
//
//   --hosts       the sizes of the clusters, which run one after the other
//   --hello       ms; keepalived announces itself as often. Without it, glbpd has its default timers
//   --multicast   instead of a list of all hosts in `transport.peers`
//   GLBPD         the agent to measure (default build/release/bin/glbpd)
import '../support/script.mjs';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { GLBPD } from '../support/cluster/cluster.mjs';
import { HELLO_MS, hostConfig } from '../support/cluster/config.mjs';
import { ip4, mac, Network, processUse, restUse } from '../support/cluster/net.mjs';
import { Process } from '../support/cluster/process.mjs';
import { idleMs, now, run, sleep } from '../support/cluster/sh.mjs';
import { useServers } from '../support/servers.mjs';
import { until } from '../support/wait.mjs';
import { median } from './stats.mjs';
import { printTable } from './cells.mjs';

const BFF = 'deploy/bff/bff.mjs';
const LEAST = 'build/release/bin/bench-least';
const DEFAULT_MAX_MEMBERS = 64;
/** The hosts have the addresses from 1 up, and this one follows the last. */
const KEEPALIVED_ADDRESS = 254;
const SETTLE_MS = 15_000;
/** On busier cores, an agent would get less CPU time than it needs. */
const MOST_BUSY = 0.9;

const { values: options } = parseArgs({ options: {
  hosts: { type: 'string', default: '3' },
  seconds: { type: 'string', default: '60' },
  hello: { type: 'string' },
  multicast: { type: 'boolean', default: false },
} });
for (const name of ['seconds', 'hello'])
  if (!/^[1-9]\d*$/.test(options[name] ?? '1')) throw new Error(`--${name} takes a whole number from 1 up, not "${options[name]}"`);
const seconds = Number(options.seconds);
const hello = options.hello && Number(options.hello);
const sizes = options.hosts.split(',').map(Number);
if (!sizes.every((size) => Number.isInteger(size) && size >= 3 && size < KEEPALIVED_ADDRESS))
  throw new Error(`--hosts takes numbers from 3 to ${KEEPALIVED_ADDRESS - 1}, such as 3,64, not "${options.hosts}"`);
useServers('keepalived');

function writeAgentConfig({ net, dir }, i) {
  const config = hostConfig(i, dir, { key: join(dir, 'key'), peers: !options.multicast && net.hosts.map(ip4), ...hello && { hello, hold: 4 * hello } });
  Object.assign(config, { state_dir: join(dir, `state-${i}`), control: join(dir, `control-${i}`) });
  Object.assign(config.groups[0], { checks: [{ url: 'http://127.0.0.1:3000/health' }], max_members: Math.max(DEFAULT_MAX_MEMBERS, net.hosts.length) });
  const file = join(dir, `gateway-${i}.json`);
  writeFileSync(file, JSON.stringify(config));
  return file;
}

function keepalivedCommand({ dir }, i) {
  const file = join(dir, `keepalived-${i}`);
  writeFileSync(file, `
global_defs {
  vrrp_version 3
}
vrrp_instance web {
  state BACKUP
  interface eth0
  virtual_router_id 10
  priority ${i}
  advert_int ${(hello ?? HELLO_MS) / 1000}
  virtual_ipaddress {
    ${ip4(KEEPALIVED_ADDRESS)}/24
  }
}
`);
  return ['keepalived', '--dont-fork', '--log-console', '--use-file', file, '--pid', `${file}.pid`, '--vrrp_pid', `${file}.vrrp`];
}

/** All namespaces share the kernel's limit of 1,024 learnt neighbours, which 33 hosts exceed. Permanent entries do not count. */
function addNeighbours(net) {
  for (const i of net.hosts) {
    const input = net.hosts.filter((k) => k !== i).map((k) => `neighbour add ${ip4(k)} lladdr ${mac(k)} dev eth0 nud permanent\n`).join('');
    run('ip', ['-n', net.namespace(i), '-batch', '-'], { input });
  }
}

/** The process and its children. */
function family(pid) {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean);
  return [String(pid), ...children.flatMap((child) => family(child))];
}

/** CPU time and wake-ups of all threads, and memory, so far. A child shares most resident pages, so only the larger set counts. */
function use({ pid }) {
  const all = family(pid).map(restUse);
  const sums = Object.keys(all[0]).map((what) => [what, all.reduce((sum, one) => sum + one[what], 0)]);
  return { ...Object.fromEntries(sums), rss_kb: Math.max(...family(pid).map((one) => processUse(one).rss_kb)) };
}

const sentByEach = (net) => net.hosts.map((i) => ({ sent: net.sent(i), at: now() }));

const curl = (net, i, url) => net.run(net.namespace(i), ['sh', '-c', 'curl -sf --noproxy "*" "$0" || true', url]);

/** Resolves with the leader's number, once each of `hosts` serves a pool with that leader and with all their gateways. */
function untilAgreed({ net, dir }, hosts) {
  return until(`the pools of ${hosts.length} agents to agree; see ${dir}`, () => {
    const pools = hosts.map((i) => JSON.parse(curl(net, i, 'http://127.0.0.1:8080/pool') || '{}'));
    const isWhole = ({ avg, gateways = [] }) => avg === pools[0].avg && gateways.filter(({ state }) => state === 'active').length === hosts.length;
    return pools.every(isWhole) && Number(/\d+$/.exec(pools[0].avg)[0]);
  }, 60_000);
}

const countInLogs = (agents, pattern) => agents.flatMap((agent) => agent.text().match(pattern) ?? []).length;

/** Starts all agents together. Reads their logs until they agree, since requests for their pools would slow them down. */
async function startAgents(cluster, start) {
  const { net, dir } = cluster;
  const configs = net.hosts.map((i) => writeAgentConfig(cluster, i));
  const begun = now();
  const agents = net.hosts.map((i) => start('agent', i, [GLBPD, '-c', configs[i - 1]]));
  await until(`${agents.length} agents to log the same whole pool; see ${dir}`, async () => {
    await sleep(agents.length * 4); // reading 64 logs without a pause would take a core from the agents
    const tables = agents.map((agent) => agent.text().match(/table \S+, gateways in rotation: \d+/g)?.at(-1));
    return tables.every((table) => table === tables[0]) && tables[0]?.endsWith(`: ${agents.length}`);
  }, 120_000);
  const startMs = now() - begun;
  await untilAgreed(cluster, net.hosts);
  return { agents, startMs, elections: countInLogs(agents, /state \w+ -> Active/g) };
}

async function measureRest(net, agents, others) {
  const processes = [...agents, ...others];
  const changes = () => countInLogs(agents, /-(STATECHANGE|AVG|MEMBER|GATEWAY):/g);
  const changesBefore = changes();
  const sentBefore = sentByEach(net);
  const before = processes.map(use);
  const idleBefore = idleMs();
  await sleep(seconds * 1000);
  const busy = 1 - (idleMs() - idleBefore) / (seconds * 1000);
  const uses = new Map(processes.map((process, k) => {
    const after = use(process);
    return [process, { ...after, cpu: (after.cpu_ms - before[k].cpu_ms) / seconds, wakes: (after.wakes - before[k].wakes) / seconds }];
  }));
  const datagrams = median(sentByEach(net).map(({ sent, at }, k) => 1000 * (sent - sentBefore[k].sent) / (at - sentBefore[k].at)));
  return { uses, busy, datagrams, changes: changes() - changesBefore };
}

/** Resolves with the time until another agent leads. All others must then agree on their pool. */
async function killLeader(cluster, agents, leader) {
  const takeovers = () => countInLogs(agents, /Standby -> Active/g);
  const [before, start] = [takeovers(), now()];
  agents[leader - 1].kill('SIGKILL');
  await until(`a new leader; see ${cluster.dir}`, () => takeovers() > before);
  const ms = now() - start;
  await untilAgreed(cluster, cluster.net.hosts.filter((i) => i !== leader));
  return ms;
}

async function measure(size) {
  const [net, dir] = [new Network(size).up(), mkdtempSync(join(tmpdir(), 'glt-'))];
  const cluster = { net, dir };
  const start = (name, i, argv) => new Process(net.argv(i, argv), { log: join(dir, `${name}-${i}.log`) });
  addNeighbours(net);
  writeFileSync(join(dir, 'key'), randomBytes(32).toString('hex'), { mode: 0o600 });

  // These start one by one and before the agents, whose cores they would otherwise fill.
  const keepaliveds = [];
  for (const i of net.hosts) {
    keepaliveds.push(start('keepalived', i, keepalivedCommand(cluster, i)));
    start('bff', i, ['node', BFF, '--port', '3000', '--name', `bff-${i}`]);
    await until(`the BFF of host ${i}; see ${dir}`, () => curl(net, i, 'http://127.0.0.1:3000/health'));
  }
  const { agents, ...started } = await startAgents(cluster, start);
  // It wakes for its own hello, for those of the others, and twice for the check. It starts last, because it ends if the BFF is slow,
  // as it can be while all agents start.
  const least = start('least', 1, [LEAST, '3000', String(Math.round(size * 1000 / (hello ?? HELLO_MS)) + 2)]);
  await sleep(SETTLE_MS);

  const { uses, ...rest } = await measureRest(net, agents, [...keepaliveds, least]);
  const leader = await untilAgreed(cluster, net.hosts);
  const takeoverMs = await killLeader(cluster, agents, leader);
  net.down();
  rmSync(dir, { recursive: true, force: true });

  const medianOf = (processes) => (what) => median(processes.map((process) => uses.get(process)[what]));
  return { ...started, ...rest, takeoverMs, agent: medianOf(agents), leader: medianOf([agents[leader - 1]]), keepalived: medianOf(keepaliveds), least: medianOf([least]) };
}

const share = (msPerSecond) => `${(msPerSecond / 10).toPrecision(2)} %`;
const memory = (kb) => `${(kb / 1024).toFixed(1)} MiB`;
const ROWS = {
  "an agent's CPU time, of one core": ({ agent }) => share(agent('cpu')),
  "the leader's CPU time": ({ leader }) => share(leader('cpu')),
  'CPU time of a program that only wakes as often': ({ least }) => share(least('cpu')),
  "keepalived's CPU time": ({ keepalived }) => share(keepalived('cpu')),
  "ratio of an agent's CPU time to keepalived's": ({ agent, keepalived }) => Math.round(agent('cpu') / keepalived('cpu')),
  "an agent's anonymous memory": ({ agent }) => memory(agent('anonymous_kb')),
  "keepalived's anonymous memory": ({ keepalived }) => memory(keepalived('anonymous_kb')),
  "an agent's resident memory": ({ agent }) => memory(agent('rss_kb')),
  "keepalived's resident memory": ({ keepalived }) => memory(keepalived('rss_kb')),
  "an agent's wake-ups per second": ({ agent }) => Math.round(agent('wakes')),
  'datagrams that an agent sends per second': ({ datagrams }) => Math.round(datagrams),
  'changes of a leader, member or gateway, in all logs': ({ changes }) => changes,
  'from the start of all agents until they agree': ({ startMs }) => `${(startMs / 1000).toFixed(1)} s`,
  'leaders during that start': ({ elections }) => elections,
  'until another agent leads, after the leader is killed': ({ takeoverMs }) => `${(takeoverMs / 1000).toFixed(1)} s`,
  "time in which the machine's cores were busy": ({ busy }) => `${Math.round(100 * busy)} %${busy > MOST_BUSY ? ' BUSY' : ''}`,
};

const results = [];
for (const size of sizes) {
  results.push(await measure(size));
  console.error(`${size} hosts: ${Object.values(ROWS).map((cell) => cell(results.at(-1))).join(' | ')}`);
}
printTable(['an idle cluster', ...sizes.map((size) => `${size} hosts`)], Object.entries(ROWS).map(([title, cell]) => [title, ...results.map(cell)]));
process.exit(0);
