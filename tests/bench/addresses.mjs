#!/usr/bin/env node
// Virtual addresses compared with keepalived: three hosts, and unmodified Chromium, curl and Node behind a router.
// Needs root, a release build, `npm ci` in tests/, and the packages chromium, libfaketime and iputils-arping.
//
//   tests/bench/addresses.mjs [--runs 5] [--rows power,deploy,hellos,throughput,idle] [--systems NAME,…]
import '../support/script.mjs';
import { readFileSync } from 'node:fs';
import { KeepalivedHost } from '../support/addresses/keepalived.mjs';
import { ipv4, Site } from '../support/addresses/site.mjs';
import { sleep } from '../support/cluster/sh.mjs';
import { eventually } from '../support/wait.mjs';
import { compare, requestRate } from './comparison.mjs';

const keepalived = (...config) => ({ HostClass: KeepalivedHost, config });
const SYSTEMS = {
  glbpd: {},
  'glbpd-fast': { config: { groups: [{ name: 'web', addresses: ipv4(3), timers: { hello_ms: 150, hold_ms: 500, witness_timeout_ms: 250 } }] } },
  'keepalived-default': keepalived(),
  'keepalived-equal': keepalived('advert_int 0.25'),
  'keepalived-tuned': keepalived('advert_int 0.25', 'nopreempt', 'garp_master_refresh 1'),
};
const CLIENTS = { page: 'open page', reload: 'reload', curl: 'curl', keepalive: 'Node' };
const IDLE_S = 60;

/** Starts the clients at the address of one host: for glbpd the leader's, whose loss takes longest. */
async function chooseVictim(site) {
  const host = site.options.HostClass ? site.holderOf(site.addresses[0]) : await site.leader();
  const [address] = site.addressesAt(host);
  await site.startClients({ addresses: [address] });
  await sleep(1000 + 1000 * Math.random()); // at any phase of the hellos
  return { host, address };
}

async function recordLosses(site, record, phase) {
  const { results, failed, duplicates } = await site.traffic();
  record(`${phase}: failed`, failed.length, results.length);
  record(`${phase}: delivered twice`, duplicates, results.length);
  for (const { kind, error } of failed) console.error(`  ${phase}: ${kind}: ${error.split('\n')[0]}`);
  return results;
}

async function power(site, record) {
  const { host, address } = await chooseVictim(site);
  const cut = await host.cutPower();
  await site.vacated(host);
  record('power cut: the address moves, ms', site.network.neighbours.get(address).since - cut);
  const results = await recordLosses(site, record, 'power cut');
  for (const [kind, name] of Object.entries(CLIENTS)) {
    const own = results.filter((result) => result.kind === kind);
    record(`power cut, ${name}: failed`, own.filter(({ error }) => error).length, own.length);
    record(`power cut, ${name}: longest wait, ms`, Math.max(...own.map(({ ms }) => ms)));
  }
  // The gateway starts first, so that keepalived needs no health check to wait for it.
  await host.boot(['app']);
  await eventually(() => host.get(3000, '/health'));
  host.start(...host.services.filter((service) => service !== 'app'));
  await site.settled();
  await sleep(1500);
  await recordLosses(site, record, 'the host returns');
}

async function deploy(site, record) {
  await chooseVictim(site);
  await site.rollingDeploy();
  await recordLosses(site, record, 'rolling deploy');
}

async function hellos(site, record) {
  const { host, address } = await chooseVictim(site);
  const heal = await site.network.partition(host.number, host.hellos);
  await sleep(5000);
  record('hellos cut: holders', (await site.network.responders(address)).length);
  await heal();
  await site.settled();
  await sleep(1500);
  await recordLosses(site, record, 'hellos cut, then healed');
}

/** Alternates short measurements, so that a change in the machine's load affects all alike. */
async function throughput(site, record) {
  const [address] = site.addresses;
  const host = site.holderOf(address);
  const rate = (target) => requestRate(site.network.client, 'wrk', '-t1', '-c16', '-d2s', `http://${target}:3000/`);
  await rate(address); // warms up the gateway
  for (let round = 0; round < 7; round++) {
    const own = await rate(`10.0.0.${host.number}`);
    record("throughput at the host's address, requests/s", own);
    record('throughput at a virtual address, ratio', await rate(address) / own);
    if (site.options.HostClass) continue;
    // The connections stay on the drained host, two hops from the new holder.
    const [relayed] = await Promise.all([rate(address), sleep(100).then(() => host.setDrained(true))]);
    record('throughput of relayed connections, ratio', relayed / own);
    await host.setDrained(false);
    await site.settled();
  }
}

/** Memory of a process, and its CPU time including that of finished children, such as nft. */
function usage(pid) {
  const read = (file) => readFileSync(`/proc/${pid}/${file}`, 'utf8');
  const kilobytes = (field) => Number(new RegExp(`${field}:\\s*(\\d+)`).exec(read('status'))?.[1] ?? 0);
  const ticks = read('stat').split(') ')[1].split(' ').slice(11, 15).reduce((sum, field) => sum + Number(field), 0);
  return { cpuMs: 10 * ticks, resident: kilobytes('VmRSS'), anonymous: kilobytes('RssAnon') };
}

/** keepalived does its work in a child that keeps running. */
function daemonUsage(name, pid) {
  const total = usage(pid);
  for (const child of name === 'keepalived' ? readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) : [])
    for (const [key, value] of Object.entries(usage(child))) total[key] += value;
  return total;
}

async function idle(site, record) {
  const daemons = site.hosts.flatMap(({ processes }) => Object.entries(processes)).filter(([name]) => name !== 'app');
  await sleep(2000);
  const before = daemons.map(([name, { pid }]) => daemonUsage(name, pid));
  await sleep(IDLE_S * 1000);
  daemons.forEach(([name, { pid }], i) => {
    const after = daemonUsage(name, pid);
    record(`idle ${name}: CPU, ms/s`, (after.cpuMs - before[i].cpuMs) / IDLE_S);
    record(`idle ${name}: resident memory, kB`, after.resident);
    record(`idle ${name}: anonymous memory, kB`, after.anonymous);
  });
}

function measure(row, system, record) {
  return Site.with({ ...system, clients: Object.keys(CLIENTS), services: [] }, async (site) => {
    for (const host of site.hosts) host.start(...host.services);
    await site.settled();
    // Fills the router's neighbour cache.
    await site.network.client.run('curl', '-sSf', '--noproxy', '*', ...site.addresses.map((address) => `http://${address}:3000/`));
    await row(site, record);
  });
}

await compare({
  rows: { power, deploy, hellos, throughput, idle },
  once: ['throughput', 'idle'],
  systems: SYSTEMS,
  servers: ['keepalived', 'wrk'],
  measure,
});
