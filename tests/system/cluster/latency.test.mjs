// The pool and glbpctl top follow the gateways' latencies, and nothing else reacts to them.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { describe } from 'node:test';
import { GLBPCTL } from '../../support/cluster/cluster.mjs';
import { consumerTest, startNginx } from '../../support/cluster/consumers.mjs';
import { attempt, glbpctl } from '../../support/cluster/installed.mjs';
import { untilMatch } from '../../support/cluster/operator.mjs';
import { now } from '../../support/cluster/sh.mjs';
import { clusterTest, within } from '../../support/cluster/testing.mjs';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { until } from '../../support/wait.mjs';

/** @typedef {import('../../support/cluster/cluster.mjs').Cluster['hosts'][number]} Host */

const MINUTE_MS = 60000;
const SLOW_MS = 500;
// No stall may change the pool. With this refresh_ms, a --wait lasts 42 s, and so spans a new version.
const OPTIONS = { period: 500, hold: 5000, patch: (config) => { config.groups[0].refresh_ms = 32000; } };

/** @type {(host: Host, slow?: Host) => Promise<boolean>} Whether the pool of `host` lists that gateway, and no other, as slow. */
async function listsAsSlow(host, slow) {
  const { gateways } = await host.json('/pool', 8080);
  return gateways.every(({ id, latency }) => (latency > SLOW_MS / 2) === (id === slow?.name));
}

/** @type {(host: Host) => Promise<string[]>} */
async function reportedTables(host) {
  return `${host.agentLog()}${await glbpctl(host, 'events')}`.match(/table \S+, gateways in rotation/g);
}

describe('latency', SIDE_BY_SIDE, () => {
  consumerTest('a latency that swings reaches every pool, but no log, hook, nginx or --wait', OPTIONS, async (cluster, tools, t) => {
    const { hosts } = cluster;
    const leader = cluster.avg();
    const [follower] = cluster.others(leader);
    await until('the end of the cold start', () => listsAsSlow(follower), 4 * MINUTE_MS);
    await startNginx(tools);
    await untilMatch(() => tools.read('sh.log'), /signal process started/);
    await until('the first probes', async () => (await follower.status()).groups[0].gateways.every(({ probe }) => probe === 'ok'));
    const hook = tools.startOn(leader.i, [GLBPCTL, '-s', leader.config.control, 'notify', '--', '/bin/true']);
    const stream = tools.startOn(follower.i, ['curl', '-sN', 'http://127.0.0.1:8081/events']);
    const installedAt = () => statSync(join(tools.dir, 'glbp-web.conf')).mtimeMs;
    const before = { installedAt: installedAt(), tables: await Promise.all(hosts.map(reportedTables)) };
    const waited = attempt(follower, 'undrain', 'web', '--wait');

    for (const [slow, fast] of [[leader, follower], [follower, leader]]) {
      const { headers, body } = await follower.get('/pool');
      const poll = () => follower.get('/pool', { headers: { 'If-None-Match': headers.etag } });
      assert.equal((await poll()).code, 304);
      const at = now();
      await Promise.all([slow.fault({ slow_ms: SLOW_MS }), fast.fault({ slow_ms: 0 })]);
      for (const host of hosts) await until(`the pool of ${host.name}`, () => listsAsSlow(host, slow), 4 * MINUTE_MS);
      within(t, 'the new latencies', now() - at, MINUTE_MS);
      assert.equal((await poll()).code, 200);
      await untilMatch(() => stream.text(), new RegExp(`event: pool\ndata: .*"version":${JSON.parse(body).version + 1},`));
    }

    const { code, output } = await waited;
    assert.equal(code, 0, output);
    assert.doesNotMatch(output, /interrupted/);
    assert.deepEqual(await Promise.all(hosts.map(reportedTables)), before.tables);
    assert.equal(installedAt(), before.installedAt);
    assert.equal(hook.text(), '');

    // The script and the hook were running all along: they do react to an outage.
    await follower.fault({ status: 503 });
    await untilMatch(() => hook.text(), new RegExp(`^out web ${follower.name}`));
    await until('a new upstream', () => installedAt() > before.installedAt);
  });

  clusterTest('top shows the latest latency, also in a terminal without a size', { n: 1, period: 500 }, async ({ hosts: [host] }) => {
    const top = spawn('script', ['-qfec', `stty rows 0 cols 0; ${GLBPCTL} -s ${host.config.control} top`, '/dev/null']);
    const exited = once(top, 'exit');
    let screen = '';
    top.stdout.on('data', (data) => { screen += data; });
    try {
      await host.fault({ slow_ms: SLOW_MS });
      await untilMatch(() => screen, /bff-1 .* [2-9]\d\d\.\d ms +leader +this host/);
      assert.match(screen, /web: AVG is bff-1/);
      assert.doesNotMatch(screen, /web: table /);
    } finally {
      top.stdin.write('q');
    }
    assert.deepEqual(await exited, [0, null]);
  });
});
