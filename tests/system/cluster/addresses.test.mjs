// Hosts with several interfaces or addresses.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { GLBPCTL } from '../../support/cluster/cluster.mjs';
import { HOLD_MS } from '../../support/cluster/config.mjs';
import { ip4, ip6 } from '../../support/cluster/net.mjs';
import { converged, twoAvgs } from '../../support/cluster/predicates.mjs';
import { now, run, sleep } from '../../support/cluster/sh.mjs';
import { clusterTest, within } from '../../support/cluster/testing.mjs';
import { eventually, until } from '../../support/wait.mjs';

const ip = (host, ...commands) =>
  run('ip', ['-n', host.cluster.net.namespace(host.i), '-batch', '-'], { input: `${commands.join('\n')}\n` });
const converge = (cluster) =>
  cluster.until(now(), converged(cluster.names), { timeout: 20000, stable: 1.5 * HOLD_MS, what: 'one pool' });
const members = async (host) => (await host.status()).groups[0].members;

clusterTest('a host with a second NIC joins when its LAN comes up late', { n: 2, started: false, patch(config) {
  delete config.transport;
  delete config.groups[0].url;
  delete config.groups[0].checks;
} }, async (cluster) => {
  const [first, late] = cluster.hosts;
  cluster.net.flush(late.i);
  ip(late, 'link add eth1 type veth peer name eth2', 'addr add 192.168.5.1/24 dev eth1', 'link set eth1 up',
    'link set eth2 up');
  for (const host of cluster.hosts) host.startAgent();
  await cluster.until(now(), twoAvgs(cluster.names), { timeout: 20000, what: 'two leaders' });
  cluster.net.address(late.i);
  ip(late, `route add default via ${ip4(254)}`);
  await converge(cluster);
  const { gateways } = await first.json('/pool');
  assert.deepEqual(gateways.map(({ url }) => url).sort(), [1, 2].map((i) => `http://${ip4(i)}:3000`));
  assert.match(late.agentLog(), /address of this node is now 10.77.0.2 port 3222 on eth0/);
});

clusterTest('without a default route, hosts whose container bridge is up before their LAN form one cluster', {
  n: 2, started: false, patch(config) {
    delete config.transport;
    delete config.groups[0].url;
    delete config.groups[0].checks;
  } }, async (cluster) => {
  for (const host of cluster.hosts) {
    cluster.net.flush(host.i);
    ip(host, 'link add docker0 up type bridge', 'addr add 172.17.0.1/16 dev docker0',
      'link add veth0 up master docker0 type veth peer name container', 'link set container up');
    host.startAgent();
  }
  const urlsAt = async (host) => (await host.json('/pool')).gateways.map(({ url }) => url).sort();
  for (const host of cluster.hosts) await eventually(async () => assert.deepEqual(await urlsAt(host), ['http://172.17.0.1:3000']));
  for (const host of cluster.hosts) ip(host, `addr add ${ip4(host.i)}/24 dev eth0`);
  await converge(cluster);
  assert.deepEqual(await urlsAt(cluster.hosts[0]), [1, 2].map((i) => `http://${ip4(i)}:3000`));
});

clusterTest('an overlay that gets its address and then its routes is used at once', {
  n: 2, started: false, peers: [1, 2].map(ip4), patch(config) {
    delete config.groups[0].url;
  } }, async (cluster, t) => {
  const [first, late] = cluster.hosts;
  cluster.net.flush(late.i);
  // eth0 is the overlay. Like Tailscale, it has its routes in a table of its own.
  ip(late, 'link add lan type veth peer name router', 'link set lan addrgenmode none', 'link set router addrgenmode none',
    'addr add 192.168.5.2/24 dev lan', 'link set lan up', 'link set router up', 'route add default via 192.168.5.1', 'rule add table 52');
  for (const host of cluster.hosts) host.startAgent();
  await cluster.until(now(), twoAvgs(cluster.names), { timeout: 20000, what: 'two leaders' });
  ip(late, `addr add ${ip4(late.i)}/32 dev eth0`);
  await sleep(300); // the agent looks at the routes, and finds none
  ip(late, `route add ${ip4(first.i)} dev eth0 table 52`);
  const at = now();
  await until("the overlay's address in the pool", async () =>
    (await first.json('/pool')).gateways.some(({ url }) => url === `http://${ip4(late.i)}:3000`));
  within(t, "the overlay's address is in the pool", now() - at, 1000);
});

clusterTest('with two NICs, peers that include the host itself choose the address, and `port` completes the URL', {
  n: 2, started: false, patch(config) {
    config.transport = { peers: [1, 2].map(ip4) };
    config.groups[0] = { ...config.groups[0], url: null, port: 8008, checks: [] };
  } }, async (cluster) => {
  for (const host of cluster.hosts) {
    ip(host, 'link add wan type veth peer name router', `addr add 192.168.5.${host.i}/24 dev wan`, 'link set wan up', 'link set router up',
      'route replace default via 192.168.5.254');
    host.startAgent();
  }
  await eventually(async () => {
    const { gateways } = await cluster.hosts[0].json('/pool');
    assert.deepEqual(gateways.map(({ url }) => url).sort(), [1, 2].map((i) => `http://${ip4(i)}:8008`));
  });
});

const publicIp = (i) => `203.0.113.${i}`;

clusterTest('behind NAT without hairpin, the remedy for the own address among the peers works', {
  n: 2, started: false, peers: [1, 2].map(publicIp), patch(config, i) {
    config.groups[0].url = `http://${publicIp(i)}:3000`;
  } }, async (cluster) => {
  const key = join(cluster.dir, 'key');
  run(GLBPCTL, ['genkey', key]);
  for (const host of cluster.hosts) {
    const { i } = host;
    ip(host, `route add ${publicIp(3 - i)} via ${ip4(3 - i)}`, `route add default via ${ip4(254)}`);
    cluster.net.run(cluster.net.namespace(i), ['nft', '-f', '-'], { input: `table ip nat {
      chain inward { type nat hook prerouting priority dstnat; ip daddr ${publicIp(i)} dnat to ${ip4(i)}; }
      chain outward { type nat hook postrouting priority srcnat; oifname eth0 snat to ${publicIp(i)}; }; }\n` });
    host.config.auth = { keys: [{ id: 1, file: key }] };
    host.startAgent();
  }
  await converge(cluster);
  for (const host of cluster.hosts) {
    const remedy = new RegExp(`peer ${publicIp(host.i)} .* has never responded.*set transport.advertise to it`);
    await eventually(async () => assert.match((await host.status()).warnings.join('\n'), remedy));
    host.config.transport.advertise = publicIp(host.i);
  }
  const [reloaded, restarted] = cluster.hosts;
  reloaded.writeConfig();
  assert.equal(reloaded.ctl('reload').status, 0);
  await restarted.agent.end();
  restarted.startAgent();
  await converge(cluster);
  for (const host of cluster.hosts) await eventually(async () => assert.deepEqual((await host.status()).conditions, []));
});

for (const transport of ['multicast', 'unicast'])
  clusterTest(`a VPN's routes do not change the published address, with ${transport}`, { n: 2, started: false, patch(config, i) {
    // A peer's IP address would choose the interface, so the first host lists none.
    config.transport = transport === 'unicast' ? { peers: [i === 1 ? 'localhost' : ip4(1)] } : {};
    delete config.groups[0].url;
    delete config.groups[0].checks;
  } }, async (cluster) => {
    const [host, peer] = cluster.hosts;
    const key = join(cluster.dir, 'key');
    run(GLBPCTL, ['genkey', key]);
    for (const each of cluster.hosts) {
      ip(each, `route replace default via ${ip4(254)}`);
      each.config.auth = { keys: [{ id: 1, file: key }] };
      each.startAgent();
    }
    const assertLanAddresses = async () => {
      await converge(cluster);
      const { gateways } = await peer.json('/pool');
      assert.deepEqual(gateways.map(({ url }) => url).sort(), [1, 2].map((i) => `http://${ip4(i)}:3000`));
    };
    await assertLanAddresses();
    // At first it looks like Ethernet, as a tap device does.
    ip(host, 'link add vpn0 type veth peer name vpn1', 'addr add 10.8.0.6/24 dev vpn0', 'link set vpn0 up', 'link set vpn1 up',
      'route add 0.0.0.0/1 dev vpn0', 'route add 128.0.0.0/1 dev vpn0');
    await host.ctl('reload');
    await assertLanAddresses();
    assert.doesNotMatch(host.agentLog(), /10\.8\.0\.6/);
    ip(host, 'link set vpn0 arp off');
    await host.agent.end();
    host.startAgent();
    await assertLanAddresses();
  });

// unit-base counts the work of each change.
clusterTest('an agent keeps serving through changes among 3,000 addresses', { n: 1, started: false, period: 1000 }, async (cluster) => {
  const CHANGES = 10;
  const [host] = cluster.hosts;
  const add = (i) => `addr add 10.1.${i >> 8}.${i & 255}/32 dev lo`;
  ip(host, ...Array.from({ length: 3000 }, (_, i) => add(i)));
  await cluster.revive(host);
  for (let i = 0; i < CHANGES; i++) {
    ip(host, add(3000 + i));
    assert.equal(host.ctl('pool').status, 0); // the thread handles the change before or with this request
  }
});

clusterTest('a floating IPv6 address is neither advertised nor used as the source', {
  n: 2, ipv6: true, started: false, peers: [], patch(config, i) {
    config.transport.peers = [ip6(3 - i)];
  } }, async (cluster) => {
  const [first, second] = cluster.hosts;
  ip(first, `addr add ${ip6(3)}/128 dev eth0 nodad`);
  for (const host of cluster.hosts) host.startAgent();
  await converge(cluster);
  assert.equal((await members(second))[0].address, `[${ip6(1)}]:3222`);
});

for (const listed of [true, false])
  clusterTest(`peers at fe80::1 on two links are both members, ${listed ? 'listed' : 'discovered with a key'}`,
    { n: 3, ipv6: true, started: false, peers: ['fe80::2%uplink'] }, async (cluster) => {
      const [hub, ...spokes] = cluster.hosts;
      const configure = (host, name, address) =>
        ip(host, `link set ${name} addrgenmode none`, `link set ${name} up`, `addr add ${address}/64 dev ${name} nodad`);
      for (const spoke of spokes) {
        ip(hub, `link add link${spoke.i} type veth peer name uplink netns ${cluster.net.namespace(spoke.i)}`);
        configure(hub, `link${spoke.i}`, 'fe80::2');
        configure(spoke, 'uplink', 'fe80::1');
      }
      hub.config.transport.peers = listed ? ['fe80::1%link2', 'fe80::1%link3'] : ['fe80::1%link2'];
      hub.config.groups[0].priority = 200;
      const key = join(cluster.dir, 'key');
      run(GLBPCTL, ['genkey', key]);
      for (const host of cluster.hosts) {
        if (!listed) host.config.auth = { keys: [{ id: 1, file: key }] };
        host.startAgent();
      }
      await converge(cluster);
      assert.deepEqual((await members(hub)).map((member) => [member.node, member.direct, member.hears_us]),
        spokes.map(({ name }) => [name, true, true]));
    });
