// What else can tell of a gateway: a program on its host, and the load that it reports itself.
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { converged, outOfPools, weighs } from '../../support/cluster/predicates.mjs';
import { now } from '../../support/cluster/sh.mjs';

// It does what the file beside it says.
const PLUGIN = `#!/bin/sh
cat "$0.says" 2>/dev/null || { echo "DISK OK - $1 free"; exit 0; }
read -r what <"$0.says"
[ "$what" = hang ] && trap '' TERM && sleep 1000
exit 2
`;

clusterTest('a program takes its gateway out, and says why', { n: 3, patch(config) {
  const path = join(config.state_dir, '../check_disk');
  writeFileSync(path, PLUGIN, { mode: 0o755 });
  config.groups[0].checks.push({ name: 'disk', exec: [path, '4 GB'], interval_ms: 200, timeout_ms: 1500 });
} }, async (cluster) => {
  const { names } = cluster;
  const host = cluster.others(cluster.avg())[0];
  const says = join(host.dir, 'check_disk.says');
  const last = async () => (await host.status()).groups[0].checks.find(({ name }) => name === 'disk').last;
  assert.equal(await last(), 'exit code 0: DISK OK - 4 GB free');

  for (const [text, reason] of [['DISK CRITICAL', 'exit code 2: DISK CRITICAL'],
    ['hang', 'killed: timed out']]) {
    const failed = now();
    writeFileSync(says, `${text}\n`);
    await cluster.until(failed, outOfPools(names, host.name), { timeout: 30000, what: `${text}: no traffic` });
    assert.equal(await last(), reason);
    assert.match(host.ctl('status').stdout, new RegExp(`disk.*${reason}`));
    assert.ok(host.ctl('events').stdout.includes(`check disk Up -> Down (${reason})`));
    const mended = now();
    rmSync(says);
    await cluster.until(mended, converged(names), { timeout: 30000, what: `${text}: its return` });
  }
});

// Ten times as fast as by default.
clusterTest('a gateway that reports a high load gets less, but never nothing', { n: 3, patch(config) {
  config.groups[0].refresh_ms = 500;
} }, async (cluster) => {
  const { hosts, names } = cluster;
  const [host] = hosts;
  const all = (weight) => (world) => names.every((name) => weighs(names, name, weight)(world));
  const until = (condition, what) => cluster.until(now(), condition, { timeout: 30000, what });

  await host.fault({ load: 0.95 });
  await until(weighs(names, host.name, 20, 'active'), 'a weight of 20');
  const steps = [...host.ctl('events').stdout.matchAll(/weight \d+ -> (\d+) of 100/g)].map((match) => Number(match[1]));
  assert.deepEqual(steps.slice(-7), [80, 64, 51, 41, 33, 26, 20]);
  const { groups: [group] } = await host.status();
  assert.equal(group.checks[0].load, 95);
  assert.match(host.ctl('status').stdout, /Weighting 20 .*\n.* 200 in .* ms, load 95 %: weight reduced by 80 %/);
  assert.match(host.ctl('events').stdout, /check health: 200 in .* ms, load 95 %: weight reduced by 20 %/);
  assert.match((await host.get('/metrics', { port: 8081 })).body,
    /^glbp_load_ratio\{group="web",check="health"\} 0\.95$/m);

  // A gateway comes back at its whole weight only: its load must not keep it out.
  await host.fault({ status: 503 });
  await until(outOfPools(names, host.name), 'pools without it');
  await host.fault({ status: 0 });
  await until(weighs(names, host.name, 20, 'active'), 'its return, loaded as before');

  await Promise.all(hosts.map((each) => each.fault({ load: 1 })));
  await until(all(20), 'equal shares when all are full');
  await Promise.all(hosts.map((each) => each.fault({ load: 0 })));
  await until(all(100), 'the whole weight of all');
});
