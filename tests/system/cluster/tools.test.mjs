// Load balancers and registries follow the pool, with the configs of docs/modes/tools.md.
import assert from 'node:assert/strict';
import {
  HAPROXY_DISCOVERY, haproxyServer, nginxConfig, startHaproxy, startNginx, startPrometheus, startRegistries, Tools,
} from '../../support/cluster/consumers.mjs';
import { recipe } from '../../support/cluster/recipe.mjs';
import { clusterTest, within } from '../../support/cluster/testing.mjs';
import { now } from '../../support/cluster/sh.mjs';
import { codeBlock } from '../../support/manual.mjs';
import { readPage } from '../../support/markdown.mjs';
import { eventually, until } from '../../support/wait.mjs';

// Prometheus takes news over once in 5 s.
const BARS = { haproxy: 2000, nginx: 2000, prometheus: 7000, consul: 2000, envoy: 2000 };

// Prometheus keeps the last list of a lost agent, and shows the labels of a merged target from any one list.
// A label with the list's URL keeps them apart, so that the test can read the list of an agent that survives.
const LABEL_BY_AGENT = ['relabel_configs:', 'relabel_configs:\n      - { source_labels: [__meta_url], target_label: agent }'];
const SURVIVING_AGENT = 'http://10.77.0.1:8080/prometheus/web';

/** What each program makes of a gateway: 'up', 'drain', 'down', 'out' for either, or undefined. */
const LOOKS = {
  async haproxy(tools, { name }) {
    const { state, weight } = await haproxyServer(tools, name);
    return state === 'up' && weight === 0 ? 'drain' : state;
  },
  nginx(tools, { name }) {
    const row = tools.read('glbp-web.conf').split('\n')
      .find((line) => line.includes(`# ${name}:`));
    return row && (row.includes(' down;') ? row.match(/draining/) ? 'drain' : 'down' : 'up');
  },
  async prometheus(tools, { name }) {
    const { data } = JSON.parse(await tools.get('http://127.0.0.1:9103/api/v1/targets') || '{}');
    const target = data?.activeTargets.find(({ labels }) => labels.node === name && labels.agent === SURVIVING_AGENT);
    return { active: 'up', suspect: 'up', draining: 'drain', down: 'down' }[
      target?.discoveredLabels.__meta_glbp_state];
  },
  consul: (tools, host) => (tools.says('consul.cjs', host) ? 'up' : 'out'),
  envoy: (tools, host) => (tools.says('envoy.mjs', host) ? 'up' : 'out'),
};

/** Waits until all say so. Returns after how many ms each did. */
async function agree(tools, host, state, looks = LOOKS) {
  const at = now();
  const took = {};
  await Promise.all(Object.entries(looks).map(async ([name, look]) => {
    await until(`${name} to know that ${host.name} is ${state}`, async () => {
      const said = await look(tools, host);
      return said === state || (said === 'out' && state !== 'up');
    });
    took[name] = now() - at;
  }));
  return took;
}

/** Waits until nginx itself sends that gateway nothing more: 12 requests in a row go elsewhere. */
async function leaves(tools, { name }) {
  const at = now();
  for (let others = 0; others < 12;) {
    const who = await tools.get('http://127.0.0.1:9102/api/who');
    others = who === '' || who.includes(name) ? 0 : others + 1;
    assert.ok(now() - at < 10000, `nginx goes on to send requests to ${name}`);
  }
}

/** Starts a second nginx, with the page's lines for WebSockets. Resolves with the status of a handshake. */
function openWebSocket(tools) {
  const lines = readPage('docs/modes/tools.md').section('nginx').spans.find((span) => span.includes('$http_upgrade'));
  const changes = [['/etc/nginx', tools.dir], ['listen 80', 'listen 9106'], ['proxy_set_header Connection close;', lines]];
  tools.start('nginx', '-c', nginxConfig(tools, 'sockets', recipe(codeBlock('tools-nginx-server'), changes)));
  const headers = ['Connection: Upgrade', 'Upgrade: websocket', 'Sec-WebSocket-Version: 13', `Sec-WebSocket-Key: ${'A'.repeat(22)}==`];
  return until('a response to the handshake', async () => /^HTTP\/1\.1 (\d+)/.exec(
    await tools.output(['curl', '-si', '-m', '1', ...headers.flatMap((header) => ['-H', header]), 'http://127.0.0.1:9106/live']))?.[1]);
}

const HOSTS = { n: 3, spare: 1, patch: ({ http }) => { http.haproxy_agent = '0.0.0.0:8082'; } };

clusterTest('no request fails behind HAProxy or nginx when a host dies', HOSTS, async (cluster) => {
  const tools = new Tools(cluster);
  const { haproxy, nginx } = LOOKS;
  const loads = (n) => Promise.all([9102, 9104].map((port) => tools.load(port, n)));
  try {
    startHaproxy(tools);
    await startNginx(tools);
    for (const host of cluster.hosts) await agree(tools, host, 'up', { haproxy, nginx });
    await loads(10); // leaves open connections to each host
    cluster.net.cable(cluster.hosts[0].i, 'down');
    assert.equal(cluster.net.hasCarrier(cluster.hosts[0].i), false);
    assert.deepEqual(await loads(200), Array(2).fill('200 '.repeat(200)));
  } finally {
    await tools.stop();
  }
});

clusterTest('HAProxy finds the hosts by DNS', { n: 3, spare: 1, patch: (config) => { config.dns = { listen: '0.0.0.0:5300' }; } },
  async (cluster) => {
    const [kept, drained, dead] = cluster.hosts;
    const tools = new Tools(cluster);
    const weighs = (weight) => eventually(async () => {
      const rows = (await tools.get('http://127.0.0.1:9101/;csv')).split('\n');
      const said = Number(rows.find((row) => row.startsWith('web,BACKEND,'))?.split(',')[18]);
      assert.equal(said, weight, `HAProxy has a weight of ${said} in all, not ${weight}`);
    }, 10000);
    try {
      startHaproxy(tools, HAPROXY_DISCOVERY);
      await weighs(300);
      kept.ctl('weight', 'web', '50');
      await weighs(250);
      drained.ctl('drain', 'web');
      await weighs(150);
      dead.crash();
      await weighs(100); // the heaviest one that is left
      assert.match(await tools.get('http://127.0.0.1:9104/api/who'), new RegExp(kept.name));
    } finally {
      await tools.stop();
    }
  });

clusterTest('HAProxy, nginx, Prometheus, Consul and Envoy follow a drain and a crash', HOSTS, async (cluster, t) => {
  const [kept, drained, dead] = cluster.hosts;
  const tools = new Tools(cluster);
  try {
    startHaproxy(tools);
    await startNginx(tools);
    startPrometheus(tools, [LABEL_BY_AGENT]);
    startRegistries(tools);
    assert.equal(await openWebSocket(tools), '101');
    for (const host of cluster.hosts) await agree(tools, host, 'up');
    assert.equal(drained.ctl('drain', 'web').status, 0);
    for (const [name, ms] of Object.entries(await agree(tools, drained, 'drain')))
      within(t, `${name} knows of the drain`, ms, BARS[name]);
    await leaves(tools, drained);
    dead.crash();
    for (const [name, ms] of Object.entries(await agree(tools, dead, 'down')))
      within(t, `${name} knows of the crash`, ms, BARS[name]);
    await agree(tools, kept, 'up'); // one that ended would say nothing of anybody
    assert.match(await tools.get('http://127.0.0.1:9102/api/who'), new RegExp(kept.name));
  } finally {
    await tools.stop();
  }
});
