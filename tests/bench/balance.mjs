#!/usr/bin/env node
// One virtual address with `ports` and weights of 60/30/10, compared with keepalived alone and in front of HAProxy.
// Needs what addresses.mjs needs.
//
//   tests/bench/balance.mjs [--runs 5] [--rows shares,power,pauses,throughput] [--systems NAME,…]
import '../support/script.mjs';
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { HaproxyHost, proxyPort } from '../support/addresses/haproxy.mjs';
import { KeepalivedHost } from '../support/addresses/keepalived.mjs';
import { ipv4, Site } from '../support/addresses/site.mjs';
import { Process } from '../support/cluster/process.mjs';
import { run, sleep } from '../support/cluster/sh.mjs';
import { nginxTempPaths } from '../support/nginx.mjs';
import { eventually } from '../support/wait.mjs';
import { compare, requestRate } from './comparison.mjs';

const [ADDRESS] = ipv4(1);
const WEIGHTS = [60, 30, 10];
const FAST = ['advert_int 0.05', 'nopreempt', 'garp_master_refresh 1'];
const SYSTEMS = {
  glbpd: {},
  'keepalived-default': { title: 'keepalived, default', HostClass: KeepalivedHost, config: [] },
  'keepalived-50ms': { title: 'keepalived, 50 ms', HostClass: KeepalivedHost, config: FAST },
  haproxy: { title: 'HAProxy', HostClass: HaproxyHost, config: FAST },
};
const isGlbpd = (site) => !site.options.HostClass;

async function setWeights(site, weights) {
  await Promise.all(site.hosts.map((host, i) => host.ctl('weight', 'web', weights[i])));
  await sleep(2000);
}

async function shares(site, record) {
  const served = [];
  for (let batch = 0; batch < 10; batch++) {
    served.push(...await site.connections('open', { count: 500 }));
    await site.connections('close');
  }
  WEIGHTS.forEach((weight, i) =>
    record(`share at weight ${weight}, %`, 100 * served.filter(({ host }) => host === i + 1).length / served.length));
}

/** Arranges glbpd's worst case: the holder is also the leader, and serves the page. */
async function openPageAt(site, holder) {
  if (!isGlbpd(site)) return site.startClients();
  holder.configure({ groups: [{ ...site.group, priority: 200, preempt: { enabled: true } }] });
  await holder.ctl('reload');
  await eventually(async () => assert.ok(await site.leader() === holder, 'the holder leads'));
  await setWeights(site, site.hosts.map((host) => (host === holder ? 100 : 0)));
  await site.startClients();
  return setWeights(site, WEIGHTS);
}

async function power(site, record) {
  const holder = site.holderOf(ADDRESS);
  await openPageAt(site, holder);
  await site.connections('open', { count: 100 });
  const arrivals = site.network.client.run(process.execPath, 'tests/support/addresses/arrivals.mjs', `http://${ADDRESS}:3000/`, 8);
  await sleep(1000 + 1000 * Math.random()); // at any phase of the hellos
  const cut = await holder.cutPower();
  const attempts = JSON.parse(await arrivals);
  const recovered = attempts[attempts.findLastIndex(({ served }) => !served) + 1];
  record('power cut: every new connection is served after, ms', (recovered?.end ?? Infinity) - cut);

  const { results, failed } = await site.traffic();
  record('power cut: an open page waits, ms', Math.max(...results.map(({ ms }) => ms)));
  record('power cut: failed requests of the page', failed.length, results.length);

  const reset = (await site.connections('list')).filter(({ error }) => error);
  const idle = await site.connections('use');
  const lost = idle.filter(({ error }) => error).length;
  record('power cut: idle connections lost', lost, idle.length);
  record('power cut: of those, reset without sending', reset.length, lost);
  if (reset.length > 0) record('power cut: the last is reset after, ms', Math.max(...reset.map(({ brokenAt }) => brokenAt)) - cut);
}

/** Faults that end by themselves, and a drain. Each hits the holder while 50 connections send a request. */
async function pauses(site, record) {
  const signal = (host, name) => {
    const pids = Object.entries(host.processes).filter(([service]) => service !== 'app').map(([, { pid }]) => String(pid));
    for (const pid of run('ps', ['-o', 'pid=', '--pid', pids.join(), '--ppid', pids.join()]).match(/\d+/g))
      process.kill(Number(pid), name);
  };
  const link = (host, away) => site.network.setPort(host.number, away ? 'nomaster' : 'master lan');
  const stall = (host, away) => signal(host, away ? 'SIGSTOP' : 'SIGCONT');
  const drain = (host, away) => host.setDrained(away);
  const faults = [['link pause', 300, link], ['link pause', 1000, link], ['stalled daemons', 2000, stall], ['drain', 2000, drain]];
  for (const [name, ms, fault] of faults) {
    await site.connections('open', { count: 50 });
    const holder = site.holderOf(ADDRESS);
    await fault(holder, true);
    await Promise.all([sleep(ms / 2).then(() => site.connections('use')), sleep(ms).then(() => fault(holder, false))]);
    await sleep(2000);
    const states = await site.connections('use');
    record(`${name} of ${ms} ms: broken connections`, states.filter(({ error }) => error).length, states.length);
    await site.connections('close');
    await site.settled();
  }
}

function startNginx(host) {
  const file = join(host.dir, 'nginx.conf');
  writeFileSync(file, `daemon off; master_process off; pid ${host.dir}/nginx.pid; events {}
    http { ${nginxTempPaths(host.dir)} access_log off; keepalive_requests 1000000; server { listen 80; return 200 ok; } }`);
  host.processes.nginx = new Process(host.net.argv('nginx', '-e', 'stderr', '-c', file), { log: join(host.dir, 'nginx.log') });
}

/** Everything shares one core, so a rate reflects the CPU time of the whole path. One round, so that the systems take turns. */
async function throughput(site, record) {
  site.hosts.forEach(startNginx);
  await sleep(1500);
  for (const { pid } of site.hosts.flatMap(({ processes }) => Object.values(processes))) run('taskset', ['-apc', '0', String(pid)]);
  const port = site.options.HostClass === HaproxyHost ? proxyPort(80) : 80;
  for (const [name, ...flags] of [['keep-alive'], ['new connections', '-H', 'Connection: close']]) {
    const rate = (url) => requestRate(site.network.client, 'taskset', '-c', '0', 'wrk', '-t1', '-c64', '-d2s', ...flags, url);
    const [own, virtual] = [await rate('http://10.0.0.1/'), await rate(`http://${ADDRESS}:${port}/`)];
    record(`${name}: requests/s`, virtual);
    record(`${name}: requests/s at a host's own address`, own);
    record(`${name}: ratio to a host's own address`, virtual / own);
  }
}

function measure(row, system, record) {
  const group = { ports: row === throughput ? [80] : [3000, 3443] };
  return Site.with({ ...system, addresses: [ADDRESS], group, weights: WEIGHTS, clients: ['page'], services: [] }, async (site) => {
    for (const host of site.hosts) {
      host.start(...host.services);
      if (row !== throughput) await host.redirect?.();
    }
    await site.settled();
    await (isGlbpd(site) ? setWeights(site, WEIGHTS) : sleep(1000));
    await site.network.client.run('curl', '-sSf', '--noproxy', '*', `http://${ADDRESS}:3000/`); // fills the neighbour cache
    await row(site, record);
  });
}

await compare({
  rows: { shares, power, pauses, throughput },
  once: ['shares'],
  systems: SYSTEMS,
  servers: ['keepalived', 'haproxy', 'nginx', 'wrk'],
  measure,
});
