// The recipes of docs/tools.md keep following the pool after a host loses power. By default that is the first host,
// which most of them prefer; GLBP_LOSE=1,2,3 tries each.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import {
  consumerTest, startHaproxy, startNginx, startPrometheus, startRegistries, startUnbound,
} from '../../support/cluster/consumers.mjs';
import { ip4 } from '../../support/cluster/net.mjs';
import { recipe } from '../../support/cluster/recipe.mjs';
import { waitFor } from '../../support/cluster/sh.mjs';

const OPTIONS = { patch: (config) => Object.assign(config, { dns: { listen: '0.0.0.0:5300' } }) };
const lastLine = (tools, program) => tools.read(`${program}.log`).split('\n').at(-2) ?? '';

/** readers: for each program, a function that returns text with the names or addresses of the gateways it uses. */
function untilUsing(cluster, readers, expected) {
  return Promise.all(Object.entries(readers).map(([program, read]) =>
    waitFor(`${program} to use ${expected.map(({ name }) => name)}`, async () => {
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

async function startAgentProxy(tools) {
  tools.start('haproxy', '-db', '-f', tools.file('agents.cfg', recipe('tools.md', 'Consul', [], 1)));
  await waitFor('the proxy', () => tools.get('http://127.0.0.1:8500/ready'));
}

async function dnsClients(cluster, tools, lost) {
  startHaproxy(tools, 1);
  tools.start('dnsmasq', '--keep-in-foreground', '--port=5353', '--no-resolv', '--pid-file', '--user=root',
    `--conf-file=${tools.file('dnsmasq.conf', recipe('tools.md', 'DNS', [], 1))}`);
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
    consul: () => lastLine(tools, 'consul.cjs'),
    envoy: () => lastLine(tools, 'envoy.mjs'),
    proxy: () => tools.get('http://127.0.0.1:8500/v1/health/service/web?passing'),
  }, () => startPrometheus(tools));
  await startNginx(tools); // these two start while the host is away
  await waitFor('three targets in Prometheus', async () =>
    JSON.parse(await tools.get('http://127.0.0.1:9103/api/v1/targets') || '{}').data?.activeTargets.length === 3, 30000);
}

const OPTIONAL = {
  async traefik(cluster, tools, lost) {
    tools.file('glbpd.yml', recipe('tools.md', 'Traefik', [], 1));
    const config = recipe('tools.md', 'Traefik', [['/etc/traefik', tools.dir], ['{{ .Name }}.example.com', '127.0.0.1']]);
    tools.start('traefik', `--configFile=${tools.file('traefik.yml', `${config}global: { checkNewVersion: false }\n`)}`);
    await loseThenDrain(cluster, lost, { traefik: () => tools.get('http://127.0.0.1/api/who?[1-9]') },
      async () => assert.equal(await tools.load(80, 300), '200 '.repeat(300)));
  },
  async consul(cluster, tools, lost) {
    await startAgentProxy(tools);
    tools.start(...recipe('tools.md', 'Consul', [], 2).trim().split(' '));
    await loseThenDrain(cluster, lost, { consul: () => lastLine(tools, 'consul') });
  },
};

for (const lost of (process.env.GLBP_LOSE ?? '1').split(',').map(Number)) {
  const add = (name, run) => consumerTest(`${name}: host ${lost} is lost`, OPTIONS, (...both) => run(...both, lost));
  add('unbound, dnsmasq and HAProxy with DNS', dnsClients);
  add('Consul clients, Envoy, Prometheus and nginx', httpClients);
  for (const [program, run] of Object.entries(OPTIONAL)) {
    if (spawnSync(program, ['--help']).error) test(program, { skip: `${program} is not installed` });
    else add(program, run);
  }
}
