// Steps that several cases share.
import assert from 'node:assert/strict';
import { Host } from '../../support/addresses/host.mjs';
import { now, sleep } from '../../support/cluster/sh.mjs';
import { within } from '../../support/cluster/testing.mjs';
import { eventually, until } from '../../support/wait.mjs';

/** For cases in which the forwarder must act within milliseconds. It and its nft do not queue for the CPU behind other cases. */
export class PromptHost extends Host {
  command(service) {
    return [...service === 'forwarder' ? ['nice', '-n', '-10'] : [], ...super.command(service)];
  }
}

/** The number of the host that answered a client's latest request. */
export const lastHost = (results, kind, address) =>
  results.findLast((result) => result.kind === kind && result.address === address).host;

export const logged = (host, pattern) => eventually(() => assert.match(host.log('forwarder'), pattern));

export const warned = (host, pattern) => eventually(async () => assert.match((await host.status()).warnings.join('\n'), pattern));

export const cleared = (host, pattern) => eventually(async () => assert.doesNotMatch((await host.status()).warnings.join('\n'), pattern));

export const gatewayIs = (observer, host, state) => eventually(async () => {
  assert.equal((await observer.status()).groups[0].gateways.find(({ node }) => node === host.name).state, state);
});

/** Only requests to the lost addresses may have failed, and now none does. */
export async function assertRecovers(site, lost) {
  const traffic = await site.traffic();
  assert.deepEqual(traffic.failed.filter(({ address }) => !lost.includes(address)), []);
  await site.oneHolderEach();
  await site.assertLossless();
  return traffic;
}

export async function powerCut(site, t, host, targetMs = 1300) {
  const lost = site.addressesAt(host);
  assert.notDeepEqual(lost, []);
  const cut = await host.cutPower();
  within(t, 'the address moves', await site.vacated(host) - cut, targetMs);
  return assertRecovers(site, lost);
}

export async function assertBackToNormal(site) {
  await site.settled();
  await site.oneHolderEach();
  await site.assertLossless();
}

/** New connections leave the host and return, while existing ones stay where they are. */
export async function drainAndUndrain(site, host = site.holderOf(site.addresses[0])) {
  const addresses = site.addressesAt(host);
  assert.notDeepEqual(addresses, []);
  const before = await site.assertLossless();
  await host.setDrained(true);
  await site.vacated(host);
  await site.oneHolderEach();
  const drained = await site.assertLossless();
  await host.setDrained(false);
  await eventually(() => assert.deepEqual(site.addressesAt(host), addresses));
  const after = await site.assertLossless();
  for (const address of addresses) {
    assert.equal(lastHost(drained, 'keepalive', address), lastHost(before, 'keepalive', address));
    assert.notEqual(lastHost(drained, 'fresh', address), host.number);
    assert.equal(lastHost(after, 'fresh', address), host.number);
  }
}

export const onAll = (site, action) => Promise.all(site.hosts.map(action));

export async function startAll(site) {
  for (const host of site.hosts) host.start(...host.services);
  await site.settled();
}

export function assertIntact(connections) {
  assert.notDeepEqual(connections, []);
  const broken = connections.filter(({ error }) => error);
  assert.equal(broken.length, 0, `${broken.length} of ${connections.length} connections broke: ${JSON.stringify(broken[0])}`);
  return connections;
}

/** The holder of the first address. The router may report a new neighbour only after the first responses have arrived. */
export const firstHolder = (site) => eventually(() => site.holderOf(site.addresses[0]));

/** Opens `count` more connections to each address, and resolves with those. Afterwards, site.holderOf() knows each address. */
export async function open(site, count = 30, options = {}) {
  const connections = assertIntact((await site.connections('open', { count, ...options })).slice(-count * site.addresses.length));
  await until('the router has reported each holder', () => site.addresses.every((address) => site.network.neighbours.has(address)));
  return connections;
}

/** Every open connection still gets a response. */
export const assertUsable = async (site, path) => assertIntact(await site.connections('use', { path }));

export const forwardingHosts = async (host) => (await host.status()).groups[0].forwarding_hosts;

/** Waits until all hosts answer each other's pings. */
export const monitored = (site) => eventually(() => onAll(site, async (host) => {
  assert.deepEqual((await forwardingHosts(host)).map((entry) => entry.answers_pings), site.hosts.map(() => true));
}));

/** Waits until the host has neither an address nor a share. */
export async function outOfRotation(site, host) {
  await site.vacated(host);
  if (!site.options.group?.ports) return;
  await eventually(() => Promise.all(site.others(host).map(async (other) => {
    assert.equal((await forwardingHosts(other)).find(({ node }) => node === host.name).share, 0);
  })));
}

/** Drains the holder of the first address, and resolves with that host. */
export async function drainHolder(site) {
  const host = site.holderOf(site.addresses[0]);
  await host.setDrained(true);
  await outOfRotation(site, host);
  return host;
}

/** Drains each host in turn, which sends segments over every hop of the ring. */
export async function assertMovesAreLossless(site) {
  await open(site);
  for (const host of site.hosts) {
    await host.setDrained(true);
    await outOfRotation(site, host);
    assert.ok((await open(site, 10)).every((connection) => connection.host !== host.number));
    await assertUsable(site);
    await host.setDrained(false);
    await site.settled();
  }
  await assertUsable(site);
}

/** Resolves with the holder of the addresses, once every gateway has connections. */
export async function prepare(site) {
  await monitored(site);
  await open(site, 30, { firstPort: 20000 });
  return firstHolder(site);
}

/** Resolves once all hosts see the gateways as down. */
export async function failHealth(site, hosts, status) {
  for (const host of hosts) host.setHealth(status);
  await onAll(site, (observer) => Promise.all(hosts.map((host) => gatewayIs(observer, host, 'down'))));
}

/** Stops the gateway's process. Resolves with the time at which all hosts see it as down. */
export async function hang(site, host) {
  host.processes.app.kill('SIGSTOP');
  await onAll(site, (observer) => gatewayIs(observer, host, 'down'));
  return now();
}

export async function recover(site) {
  for (const host of site.hosts) host.setHealth(200);
  await site.settled();
}

export async function keepUsing(site, ms) {
  for (const end = now() + ms; now() < end;) await Promise.all([assertUsable(site), sleep(250)]);
}

export const leftRing = (site, host) => eventually(() => Promise.all(site.others(host).map(async (other) => {
  assert.equal((await forwardingHosts(other)).find(({ node }) => node === host.name).in_ring, false);
})));

/** Waits until exactly the connections of that host have been reset. Resolves with the time of the last reset. */
export const connectionsReset = (site, { number }) => eventually(async () => {
  const connections = await site.connections('list');
  const lost = connections.filter(({ host }) => host === number);
  assert.deepEqual([...new Set(lost.map(({ error }) => error))], ['ECONNRESET']);
  assert.deepEqual(connections.filter(({ host, error }) => error && host !== number), []);
  return Math.max(...lost.map(({ brokenAt }) => brokenAt));
}, 15000);

/** Site options: one address per IP version, whose connections are spread by weight. */
export const STEERED = { addresses: ['10.0.0.101', 'fd00::101'], group: { ports: [3000] }, clients: [] };

/** Runs a case with and without `ports`. The second is slow, since the first uses all of its rules. */
export const withAndWithoutPorts = (options) => [
  { ...STEERED, ...options, name: `${options.name}, with ports` },
  { ...STEERED, ...options, name: `${options.name}, without ports`, group: {}, slow: true },
];
