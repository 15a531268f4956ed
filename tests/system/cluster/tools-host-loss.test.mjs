// The recipes of docs/modes/tools.md keep following the pool after a host loses power. By default that is the first host,
// which most of them prefer; GLBP_LOSE=1,2,3 tries each.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  consumerTest, HAPROXY_DISCOVERY, isInstalled, startAgentProxy, startCaddy, startConsulWatch, startDnsmasq, startHaproxy, startNginx,
  startPrometheus, startRegistries, startTraefik, startUnbound,
} from '../../support/cluster/consumers.mjs';
import { attempt } from '../../support/cluster/installed.mjs';
import { ip4 } from '../../support/cluster/net.mjs';
import { until } from '../../support/wait.mjs';

const OPTIONS = { patch(config) {
  config.dns = { listen: '0.0.0.0:5300' };
  config.groups[0].refresh_ms = 2000; // shortens drain --wait
} };

/** readers: for each program, a function that returns text with the names or addresses of the gateways it uses. */
function untilUsing(cluster, readers, expected) {
  return Promise.all(Object.entries(readers).map(([program, read]) =>
    until(`${program} to use ${expected.map(({ name }) => name)}`, async () => {
      const text = String(await read());
      return cluster.hosts.every((host) =>
        (text.includes(host.name) || text.includes(ip4(host.i))) === expected.includes(host));
    }, 30000)));
}

/** The drain shows that the programs still get updates, and do not merely notice the loss themselves. */
async function loseThenDrain(cluster, lost, readers, duringLoss) {
  const survivors = cluster.hosts.filter(({ i }) => i !== lost);
  await untilUsing(cluster, readers, cluster.hosts);
  cluster.net.cable(lost, 'down');
  await duringLoss?.();
  await untilUsing(cluster, readers, survivors);
  assert.equal(survivors[0].ctl('drain', 'web').status, 0);
  await untilUsing(cluster, readers, [survivors[1]]);
}

async function dnsClients(cluster, tools, lost) {
  startHaproxy(tools, HAPROXY_DISCOVERY);
  startDnsmasq(tools);
  const dig = await startUnbound(tools);
  await loseThenDrain(cluster, lost, {
    unbound: () => dig('web.glbp', 'SRV'),
    dnsmasq: () => dig('-p', '5353', 'web.glbp', 'SRV'),
    haproxy: () => tools.get('http://127.0.0.1:9104/api/who?[1-9]'),
  }, async () => {
    for (const port of ['5353', '53'])
      assert.match(String(await dig('-p', port, '+tries=1', 'ns.glbp')), /^10\.77\.0\./, `the first query to port ${port}`);
  });
}

async function httpClients(cluster, tools, lost) {
  startRegistries(tools);
  await startAgentProxy(tools);
  await loseThenDrain(cluster, lost, {
    consul: () => tools.lastLine('consul.cjs'),
    envoy: () => tools.lastLine('envoy.mjs'),
    proxy: () => tools.get('http://127.0.0.1:8500/v1/health/service/web?passing'),
  }, () => startPrometheus(tools));
  await startNginx(tools); // these two start while the host is away
  await until('three targets in Prometheus', async () =>
    JSON.parse(await tools.get('http://127.0.0.1:9103/api/v1/targets') || '{}').data?.activeTargets.length === 3, 30000);
}

async function caddy(cluster, tools, lost) {
  const [drained, kept] = cluster.hosts.filter(({ i }) => i !== lost);
  const answers = () => tools.get('http://127.0.0.1/api/who?[1-30]');
  startDnsmasq(tools);
  startCaddy(tools);
  // A DNS response need not have every gateway.
  await until('Caddy to use the host', async () => (await answers()).includes(`bff-${lost}`), 30000);
  cluster.net.cable(lost, 'down');
  assert.equal(cluster.net.hasCarrier(lost), false);
  assert.equal(await tools.burst(80, 60), '200 '.repeat(60));
  await until('Caddy to use the gateway', async () => (await answers()).includes(drained.name), 30000);
  assert.equal((await attempt(drained, 'drain', 'web', '--wait')).code, 0);
  assert.deepEqual((await answers()).match(/bff-\d/g), Array(30).fill(kept.name));
}

const OPTIONAL = {
  async traefik(cluster, tools, lost) {
    startTraefik(tools);
    await loseThenDrain(cluster, lost, { traefik: () => tools.get('http://127.0.0.1/api/who?[1-9]') },
      // Concurrent requests share one round robin, so a retry can go to the lost host again.
      async () => assert.equal(await tools.burst(80, 300), '200 '.repeat(300)));
    for (const host of cluster.hosts) await host.bff.end();
    await until('404 while no gateway is running', async () => await tools.load(80, 1) === '404 ', 30000);
  },
  async consul(cluster, tools, lost) {
    await startAgentProxy(tools);
    startConsulWatch(tools);
    await loseThenDrain(cluster, lost, { consul: () => tools.lastLine('consul') });
  },
};

for (const lost of (process.env.GLBP_LOSE ?? '1').split(',').map(Number)) {
  const add = (name, run) => consumerTest(`${name}: host ${lost} is lost`, OPTIONS, (cluster, tools) => run(cluster, tools, lost));
  add('unbound, dnsmasq and HAProxy with DNS', dnsClients);
  add('Consul clients, Envoy, Prometheus and nginx', httpClients);
  add('Caddy', caddy);
  for (const [program, run] of Object.entries(OPTIONAL)) {
    if (isInstalled(program)) add(program, run);
    else test(program, { skip: `${program} is not installed` });
  }
}
