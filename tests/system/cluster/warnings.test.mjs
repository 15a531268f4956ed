// What is wrong for longer than a moment stands in `status`, `/ready` and the metrics until it is over.
import assert from 'node:assert/strict';
import { ip4 } from '../../support/cluster/net.mjs';
import { logs } from '../../support/cluster/operator.mjs';
import { converged, servedBy } from '../../support/cluster/predicates.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { now, run, sleep } from '../../support/cluster/sh.mjs';
import { hello, seal } from '../../support/cluster/wire.mjs';
import { until } from '../../support/wait.mjs';

const WARNS_MS = 60000;

/** Waits until a warning of the host matches, or with `over` until none does. */
async function warns(host, pattern, { over = false } = {}) {
  let warnings;
  await until(() => `${host.name} to ${over ? 'stop warning' : 'warn'} of ${pattern}: ${warnings.join()}`, async () => {
    ({ warnings } = await host.status());
    return warnings.some((text) => pattern.test(text)) !== over;
  }, WARNS_MS);
}

const NAME = /calls group 10 (shop|web), and both share one pool: if they are different services, set \W+cluster/;

clusterTest('a group with two names is a warning until it has one', { n: 3, patch(config, i) {
  if (i === 2) config.groups[0].name = 'shop';
} }, async (cluster) => {
  const odd = cluster.host('bff-2');
  const [follower] = cluster.others(odd, cluster.avg());
  // The AVG's table carries its name: either the odd one learns that it differs, or the others do.
  const warned = cluster.avg() === odd ? follower : odd;
  await warns(warned, NAME);
  assert.match(warned.ctl('status').stdout, NAME);
  assert.doesNotMatch(warned.ctl('doctor').stdout, /check the DNS record/);
  for (const path of ['/metrics', '/ready']) {
    const { code, body } = await warned.get(path, { port: 8081 });
    assert.equal(code, 200, path);
    assert.match(body, NAME, path);
  }
  odd.kill('SIGTERM');
  await odd.agent.exited;
  odd.config.groups[0].name = 'web';
  await cluster.revive(odd);
  await warns(warned, NAME, { over: true });
});

clusterTest('a setting that the AVG decides otherwise is a warning until both agree', { n: 2 },
  async (cluster) => {
    const [host] = cluster.others(cluster.avg());
    const [group] = host.config.groups;
    const before = group.refresh_ms;
    group.refresh_ms = 7000;
    host.writeConfig();
    assert.equal(host.ctl('reload').status, 0);
    await warns(host, /refresh_ms/);
    group.refresh_ms = before;
    host.writeConfig();
    assert.equal(host.ctl('reload').status, 0);
    await warns(host, /refresh_ms/, { over: true });
  });

clusterTest('a peer that has never responded is a warning until it does',
  { n: 2, spare: 1, peers: [1, 2, 3].map(ip4) }, async (cluster) => {
    const [host] = cluster.hosts;
    await warns(host, /peer 10\.77\.0\.3 port 3222 has never responded/);
    const { warnings } = await host.status();
    assert.equal(warnings.filter((text) => /never responded/.test(text)).length, 1, warnings.join());
    const late = await cluster.addHost();
    await cluster.revive(late);
    await warns(host, /never responded/, { over: true });
  });

clusterTest('a link that is gone, and a firewall in one direction, are warnings until they end',
  { n: 3 }, async (cluster) => {
    const [first, second] = cluster.hosts;
    const { names, net } = cluster;
    net.unplug(first.i);
    await warns(first, /this host has no interface eth0/);
    await logs(first, /-4-NOSOCKET: .*this host has no interface eth0/);
    net.plug(first.i);
    await cluster.until(now(), converged(names), { timeout: 10000, what: 'the link is back' });
    await warns(first, /eth0/, { over: true });
    net.cut([[first.i, second.i]]);
    await warns(first, /bff-2 is heard, but does not hear this node/);
    await logs(first, /-4-ONEWAY: web Grp 10 bff-2 is heard, but does not hear this node/);
    net.heal();
    await warns(first, /bff-2/, { over: true });
  });

clusterTest('a gateway that died leaves no warning of its url', { n: 3, started: false,
  patch(config, i) {
    config.groups[0].priority = 200 - 10 * i;
    // The check does not notice the death until a reload shortens its interval, so its url is asked first.
    if (i === 1) Object.assign(config.groups[0].checks[0], { interval_ms: 300000, fall: 1, rise: 1 });
  } }, async (cluster) => {
  const [dies, leads, asks] = cluster.hosts;
  // The third one neither leads nor stands by, so it asks no url before the first one is gone.
  for (const host of [leads, dies, asks]) {
    host.startAgent();
    await cluster.until(now(), servedBy([host.name], [host.name]), { timeout: 20000, what: host.name });
  }
  dies.bff.kill('SIGKILL');
  leads.kill('SIGTERM');
  await warns(asks, /the URL of bff-1 does not respond/);
  await logs(asks, /-4-URL: web Grp 10 the URL of bff-1 does not respond .* healthy: connection refused/);
  dies.config.groups[0].checks[0].interval_ms = 200;
  dies.writeConfig();
  assert.equal(dies.ctl('reload').status, 0);
  await warns(asks, /the URL of bff-1/, { over: true });
  assert.doesNotMatch(asks.agentLog(), /the URL of bff-1 responds/, 'it was not asked again');
});

clusterTest('an agent says how it runs, and which urls and browsers it refuses',
  { n: 2, spare: 1, patch(config) { config.http.limits = { per_address: 20 }; } }, async (cluster) => {
    const [host, other] = cluster.hosts;
    assert.match(host.agentLog(), new RegExp('%GLBP-5-START: glbpd \\S+ runs as node bff-1 with /\\S+/gateway.json: '
      + 'datagrams at 10.77.0.1 port 3222 on eth0.*, pool at \\S+ port 8080, status at 127.0.0.1 port 8081, groups web'));
    const crowd = cluster.tool(3, 'load.mjs', [ip4(host.i), 8080]);
    await crowd.ask({ idle: 30 });
    await warns(host, /clients are being rejected: http.limits.per_address is reached/);
    await logs(host, /-4-HTTP: HTTP clients are being rejected: http.limits.per_address is reached/);
    host.config.url_allow = [`http://${ip4(host.i)}:*`];
    host.writeConfig();
    assert.equal(host.ctl('reload').status, 0);
    await warns(host, /member bff-2 \(url_allow rejects its URL/);
    host.config.url_allow.push(other.url);
    host.writeConfig();
    assert.equal(host.ctl('reload').status, 0);
    await warns(host, /url_allow/, { over: true });
  });

clusterTest('urls that the AVG cannot ask are a warning until it can', { n: 2 }, async (cluster) => {
  const host = cluster.avg();
  const [other] = cluster.others(host);
  const limit = (soft) => run('prlimit', ['--pid', String(host.agent.pid), `--nofile=${soft}:`]);
  limit(3); // every number that is free is beyond it
  other.kill('SIGKILL'); // its gateway lives: the AVG asks the url
  await until('the failed probe in the log', () => /cannot probe gateway URLs/.test(host.agentLog()), WARNS_MS);
  limit(1024);
  await warns(host, /cannot probe/, { over: true });
});

// Each datagram is good for an event or two. The limits are one name's, and those of all names together.
const STRANGERS = [
  ['one that comes and goes', 300, (k) =>
    hello({ 2: 'stranger', 3: 1796000000000, 4: 1 + k, 11: k % 2 ? 8 : 0 })],
  ['many, each under a new name', 800, (k) => hello({ 2: `s${k}`, 3: 1796000000000 + k, 4: 1 })],
];
const DATAGRAMS = 4000;

clusterTest('strangers cannot fill the log', { n: 2, spare: 1 }, async (cluster, t) => {
  const [host] = cluster.hosts;
  const tap = cluster.tool(3, 'tap.mjs', ['239.255.32.22', ip4(3)]);
  for (const [what, most, make] of STRANGERS) {
    const before = host.agentLog().length;
    const datagrams = Array.from({ length: DATAGRAMS }, (_, k) => seal(make(k)).toString('base64'));
    await tap.ask({ send: datagrams, rate: 400 });
    await sleep(2000);
    const lines = host.agentLog().slice(before).split('\n').length;
    t.diagnostic(`${what}: ${lines} lines after ${DATAGRAMS} datagrams`);
    assert.ok(lines < most, `${what}: ${lines} lines`);
  }
  assert.match(host.agentLog(), /lines like the next one were suppressed/);
});
