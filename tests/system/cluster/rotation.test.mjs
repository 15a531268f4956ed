// Which gateways are in rotation: default health checks, gateways without an agent, panic mode and
// slow start.
import assert from 'node:assert/strict';
import { HOLD_MS } from '../../support/cluster/config.mjs';
import { converged, weighs, wrongs } from '../../support/cluster/predicates.mjs';
import { now, sleep } from '../../support/cluster/sh.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { until } from '../../support/wait.mjs';

const PORT = 3001;
const UNHEALTHY = { path: '/health', status: 503 };

const untilCluster = (cluster, what, predicate) =>
  cluster.until(now(), predicate, { timeout: 30000, what });
const namesOf = (hosts) => hosts.map(({ name }) => name);
const respond = (host, ...rules) => host.scripted.ask({ rules });

/** Starts agents with the default check, in front of scripted gateways. */
async function start(cluster, settings = {}, rulesOf = () => []) {
  for (const host of cluster.hosts) {
    Object.assign(host.config.groups[0], settings,
      { url: host.url.replace(':3000', `:${PORT}`), checks: undefined });
    host.scripted = cluster.tool(host.i, 'scripted-bff.mjs', [PORT]);
    await respond(host, ...rulesOf(host));
  }
  for (const host of cluster.hosts) host.startAgent();
  await untilCluster(cluster, 'all gateways healthy', converged(cluster.names));
}

async function stopAgent(host, signal) {
  host.kill(signal);
  await host.agent.exited;
}

/** The other agents give the host its full weight for as long as `action` takes. */
async function keepsWeight(cluster, host, action) {
  const from = now();
  await action();
  assert.deepEqual(wrongs(cluster.timeline, namesOf(cluster.others(host)),
    [{ url: host.url, weight: 100, from, to: now() }]), []);
}

const warns = (host, pattern) => until(`the warning ${pattern} of ${host.name}`,
  async () => (await host.status()).warnings.some((text) => pattern.test(text)), 10000);

clusterTest('204, 404 to GET only, and 429 are healthy by default', { n: 3, started: false },
  async (cluster) => {
    const rules = [{ status: 204 }, { method: 'GET', status: 404 }, { status: 200 }];
    await start(cluster, {}, ({ i }) => [rules[i - 1]]);
    const limited = cluster.hosts[2];
    await keepsWeight(cluster, limited, async () => {
      await respond(limited, { status: 429 });
      await warns(limited, /check http:\/\/[\d.:]+\/health \(health\) got 429/);
      await sleep(HOLD_MS);
      await stopAgent(limited, 'SIGTERM');
      await sleep(2 * HOLD_MS);
    });
    assert.match(limited.agentLog(), /%GLBP-4-TRACK: .*got 429/);
  });

clusterTest('peers judge a gateway without an agent by its health check', { n: 3, started: false },
  async (cluster) => {
    await start(cluster, {}, () => [{ path: '/', delay_ms: 700 }]);
    const host = cluster.avg();
    const others = namesOf(cluster.others(host));
    await keepsWeight(cluster, host, async () => {
      await stopAgent(host, 'SIGTERM');
      await sleep(2 * HOLD_MS);
      await respond(host, { delay_ms: 700 });
      const delayed = until('a delayed response to a probe', async () => (await host.scripted.ask({})).matched > 0);
      await Promise.all([delayed, sleep(3 * HOLD_MS)]);
    });
    await respond(host, UNHEALTHY);
    await untilCluster(cluster, 'down by /health', weighs(others, host.name, 0, 'down'));
    await respond(host);
    await untilCluster(cluster, 'back by /health', weighs(others, host.name, 100, 'suspect'));
    await respond(host, { delay_ms: 60000 });
    await untilCluster(cluster, 'down by timeout', weighs(others, host.name, 0, 'down'));
  });

clusterTest('glbpctl evict removes a gateway from any host', { n: 3 }, async (cluster) => {
  const [host, follower] = cluster.others(cluster.avg());
  assert.match(follower.ctl('evict', host.name).stderr, /is running: use "glbpctl drain"/);
  assert.match(follower.ctl('evict', 'nobody').stderr, /nobody is not in any pool/);
  for (const operator of [follower, cluster.avg()]) {
    const entry = async () =>
      (await operator.json('/pool/web', 8080)).gateways.find(({ id }) => id === host.name);
    await stopAgent(host, 'SIGKILL');
    await untilCluster(cluster, 'suspect', weighs([operator.name], host.name, 100, 'suspect'));
    assert.equal((await entry()).agent_state, 'silent');
    const { status, stderr } = operator.ctl('evict', host.name);
    assert.equal(status, 0, stderr);
    await sleep(HOLD_MS);
    assert.equal(await entry(), undefined, 'it stays out, though it responds');
    await cluster.revive(host);
    assert.equal((await entry()).agent_state, undefined);
  }
});

clusterTest('glbpctl accepts node and group names in any case', { n: 2 }, async (cluster) => {
  const [host, other] = cluster.hosts;
  for (const words of [['pool', 'Web'], ['weight', 'WEB', '50'], ['drain', 'Web'], ['undrain', 'ALL']]) {
    const { status, stderr } = host.ctl(...words);
    assert.equal(status, 0, stderr);
  }
  assert.match(host.ctl('evict', other.name.toUpperCase()).stderr, new RegExp(`the agent of ${other.name} is running`));
});

clusterTest('panic mode spreads traffic when a shared database fails', { n: 5, started: false },
  async (cluster) => {
    const { names, hosts } = cluster;
    const [last, ...failing] = hosts;
    const allHave = (list, weight, state) => (world) =>
      list.every(({ name }) => weighs(names, name, weight, state)(world));
    await start(cluster, { panic_threshold: 50 });

    await Promise.all(failing.map((host) => respond(host, UNHEALTHY)));
    await untilCluster(cluster, 'four kept in rotation', allHave(failing, 100, 'suspect'));
    assert.equal((await last.json('/pool/web', 8080)).panic, true);
    await warns(last, /panic mode/);
    assert.match(last.agentLog(), /%GLBP-4-PANIC/);

    const drain = last.ctl('drain', 'all', '--wait=3');
    assert.equal(drain.status, 1);
    assert.match(drain.stderr, /no other gateway/);
    assert.equal(last.ctl('undrain', 'all').status, 0);

    await respond(last, UNHEALTHY);
    await untilCluster(cluster, 'all kept in rotation', allHave(hosts, 100, 'suspect'));
    assert.equal((await last.json('/v1/health/service/web?passing')).length, 5);

    last.scripted.kill('SIGKILL');
    await untilCluster(cluster, 'a crashed one is out', allHave([last], 0, 'down'));

    await Promise.all(failing.slice(1).map((host) => respond(host)));
    await untilCluster(cluster, 'the end of panic mode', allHave([failing[0]], 0, 'down'));
    assert.equal((await last.json('/pool/web', 8080)).panic, undefined);
  });

clusterTest('slow start follows a recovery, but not an agent restart', { n: 2, started: false },
  async (cluster) => {
    const { names, timeline } = cluster;
    await start(cluster, { slow_start_ms: 4500 });
    const host = cluster.avg();
    await respond(host, UNHEALTHY);
    await untilCluster(cluster, 'down', weighs(names, host.name, 0));
    const at = now();
    await respond(host);
    await untilCluster(cluster, 'its full weight', weighs(names, host.name, 100));
    const weights = timeline.pools(host.name, at)
      .map(({ seen }) => seen.json.gateways.find(({ id }) => id === host.name).weight);
    assert.deepEqual(weights, [...weights].sort((a, b) => a - b));
    assert.ok(new Set(weights).size >= 5 && now() - at >= 4500, `gradually: ${weights}`);

    await keepsWeight(cluster, host, async () => {
      await stopAgent(host, 'SIGTERM');
      await cluster.revive(host);
    });
  });
