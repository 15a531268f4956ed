// Panic mode gives failed gateways weight. glbpctl, its hook and the log must not take that for health.
import assert from 'node:assert/strict';
import { GLBPCTL } from '../../support/cluster/cluster.mjs';
import { doctorSays, logs, sees, untilMatch } from '../../support/cluster/operator.mjs';
import { Process } from '../../support/cluster/process.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { eventually } from '../../support/wait.mjs';

function patch(config) {
  const [web] = config.groups;
  web.panic_threshold = 50;
  config.groups.push({ ...web, name: 'api', id: web.id + 1 });
}

/** Starts a command of glbpctl that runs until the test ends. */
function follow(host, command, ...words) {
  const process = new Process(host.argv([GLBPCTL, '-s', host.config.control, command, ...words]), { log: host.log(command) });
  host.cluster.tools.push(process);
  return process;
}

clusterTest('notify ends an outage with panic, and a recovery with panic_ended', { n: 3, patch }, async (cluster) => {
  const leader = cluster.avg();
  const [first, second] = cluster.hosts.filter((host) => host !== leader);
  const hook = follow(leader, 'notify', '/bin/true');
  const calls = () => hook.text().match(/^\w+ web .*/gm) ?? [];
  await eventually(async () => { // a drain shows when the hook has subscribed
    first.ctl('drain', 'web');
    await sees(leader, first, 'draining');
    first.ctl('undrain', 'web');
    await sees(leader, first, 'active');
    assert.ok(calls().length > 0);
  });

  await first.fault({ status: 503 });
  await sees(leader, first, 'down');
  await Promise.all([second, leader].map((host) => host.fault({ status: 503 })));
  for (const host of cluster.hosts) await sees(leader, host, 'suspect');
  await eventually(() => assert.deepEqual(calls().slice(-3), [`out web ${first.name}`, `in web ${first.name}`, `panic web ${leader.name}`]));

  await Promise.all([second, leader].map((host) => host.fault({ status: 0 })));
  await eventually(() => assert.deepEqual(calls().slice(-3), [`panic web ${leader.name}`, `panic_ended web ${leader.name}`, `out web ${first.name}`]));
});

clusterTest('the commands and the log show that no gateway is healthy', { n: 3, patch }, async ({ hosts }) => {
  const [host, peer] = hosts;
  for (const failing of hosts) {
    await failing.fault({ status: 503 });
    await sees(host, failing, 'down|suspect');
  }

  await doctorSays(host, /web: no gateway in rotation is healthy/);
  await doctorSays(host, new RegExp(`the gateway of ${peer.name} is unhealthy`));
  await logs(host, /GLBP-4-GATEWAY: web .* bff-3, slot \d: active -> suspect/);
  await untilMatch(() => host.ctl('pool').stderr, /group api, with 0 of 3 gateways healthy/);
  assert.match(host.ctl('pool').stdout, /panic mode: unhealthy gateways are in rotation/);
  assert.match(host.ctl('status').stdout, /bff-2 \(\S+\) suspect, weight 100, unhealthy$/m);
  const brief = host.ctl('status', '--brief');
  assert.match(brief.stdout, /^Group .*\nweb .* 3\/3\napi .* 3\/3\n$/, 'scripts read the last column of each line');
  assert.match(brief.stderr, /group web is in panic mode, with 3 of 3 gateways in rotation unhealthy/);
  const { gateways } = (await host.status()).groups[0];
  assert.deepEqual(gateways.map(({ panic }) => panic), [true, true, true]);
  assert.deepEqual(gateways.filter(({ probe }) => probe === 'ok'), []);

  await Promise.all(hosts.map((each) => each.fault({ status: 0 })));
  await eventually(() => assert.doesNotMatch(host.ctl('doctor').stdout + host.ctl('status').stdout, /healthy|panic/));
  assert.equal(host.ctl('status', '--brief').stderr, '');
});
