// The recipes of docs/modes/tools.md with the 20 hosts that the page promises. GLBP_HOSTS=64 tries another number.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster } from '../../support/cluster/cluster.mjs';
import {
  HAPROXY_DISCOVERY, haproxyServers, isInstalled, nginxConfig, startAgentProxy, startConsulWatch, startDnsmasq, startHaproxy, startNginx,
  startPrometheus, startRegistries, startTraefik, startUnbound, Tools,
} from '../../support/cluster/consumers.mjs';
import { until } from '../../support/wait.mjs';

const HOSTS = Number(process.env.GLBP_HOSTS ?? 20);
const TIMEOUT_MS = 60000;

// Slow timers, low priority and nginx as the gateway keep so many hosts from disturbing the tests that run beside them.
const OPTIONS = {
  n: HOSTS, spare: 1, hello: 1000, hold: 4000,
  patch(config) {
    config.dns = { listen: '0.0.0.0:5300' };
    config.groups[0].checks = '/health';
  },
};

async function startHosts(cluster, tools) {
  for (const host of cluster.hosts) {
    const gateway = nginxConfig(tools, host.name, `server { listen 3000; return 200 "${host.name} "; }`);
    tools.startOn(host.i, ['nginx', '-g', 'master_process off;', '-c', gateway]);
    host.wrap = ['nice'];
    host.startAgent();
  }
  await until('the pool', () => tools.get('http://10.77.0.1:8080/next/web'), TIMEOUT_MS);
}

/** Returns, for each program, a function that returns text with the names or addresses of the gateways it uses. */
async function startConsumers(tools) {
  const requests = (origin) => () => tools.get(`${origin}/api/who?[1-${2 * HOSTS}]`);
  startRegistries(tools);
  startDnsmasq(tools);
  startPrometheus(tools);
  await startNginx(tools);
  const dig = await startUnbound(tools);
  const readers = {
    unbound: () => dig('web.glbp', 'SRV'),
    dnsmasq: () => dig('-p', '5353', 'web.glbp', 'SRV'),
    nginx: requests('http://127.0.0.1:9102'),
    'npm consul': () => tools.lastLine('consul.cjs'),
    envoy: () => tools.lastLine('envoy.mjs'),
    haproxy: async () => (await haproxyServers(tools)).filter(({ state }) => state === 'up').map(({ address }) => address),
  };
  if (isInstalled('traefik')) {
    startTraefik(tools);
    readers.traefik = requests('http://127.0.0.1');
  }
  if (isInstalled('consul')) {
    const ownPort = [[':8500', ':8501']]; // Traefik has 8500
    await startAgentProxy(tools, ownPort);
    startConsulWatch(tools, ownPort);
    readers['consul watch'] = () => tools.lastLine('consul');
  }
  return readers;
}

async function untilUsing(readers, hosts) {
  for (const [program, read] of Object.entries(readers)) {
    await until(`${program} to use ${hosts.length} gateways`, async () => {
      const found = String(await read()).match(/(?<=bff-|10\.77\.0\.)\d+/g) ?? [];
      const used = new Set(found.map(Number));
      return used.size === hosts.length && hosts.every(({ i }) => used.has(i));
    }, TIMEOUT_MS);
  }
}

async function followDrainAndRestart(cluster, tools) {
  const drained = cluster.hosts.at(-1);
  await startHosts(cluster, tools);
  const startDiscovery = () => startHaproxy(tools, HAPROXY_DISCOVERY, [['bff 20', `bff ${HOSTS}`]]);
  const haproxy = startDiscovery();
  const readers = await startConsumers(tools);
  await untilUsing(readers, cluster.hosts);
  await untilUsing({
    prometheus: async () => JSON.parse(await tools.get('http://127.0.0.1:9103/api/v1/targets') || '{}')
      .data?.activeTargets.map(({ labels }) => labels.node),
  }, cluster.hosts);

  assert.equal(drained.ctl('drain', 'web').status, 0);
  await untilUsing(readers, cluster.others(drained));

  await haproxy.end();
  startDiscovery();
  await untilUsing({ haproxy: readers.haproxy }, cluster.others(drained));
}

test(`every recipe follows a pool of ${HOSTS} gateways`, { timeout: 300000 }, async () => {
  const cluster = new Cluster(OPTIONS);
  const tools = new Tools(cluster);
  let troubles;
  try {
    await followDrainAndRestart(cluster, tools);
  } finally {
    await tools.stop();
    troubles = await cluster.stop({ keep: process.env.GLBP_KEEP === '1' });
  }
  assert.deepEqual(troubles, []);
});

for (const program of ['traefik', 'consul'].filter((name) => !isInstalled(name)))
  test(`${program} follows a pool of ${HOSTS} gateways`, { skip: `${program} is not installed` });
