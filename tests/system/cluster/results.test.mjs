// What glbpctl reports is what happened, also when a command did a part of its job.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { GLBPCTL } from '../../support/cluster/cluster.mjs';
import { doctorSays, logs, sees, untilMatch } from '../../support/cluster/operator.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';

/** bff-1 leads web, and bff-2 leads api. */
function twoGroups(config, i) {
  const [web] = config.groups;
  const ledBy = (leader) => ({ ...web, priority: i === leader ? 200 : 100, preempt: i === leader });
  config.groups = [ledBy(1), { ...ledBy(2), name: 'api', id: 20 }];
}

/** Waits for the leader of each group, and the state of bff-3 in it. */
const shows = (host, text) => untilMatch(async () => (await host.status()).groups.map(({ avg, gateways }) => {
  const gateway = gateways.find(({ node }) => node === 'bff-3');
  return `${avg} ${gateway ? `${gateway.agent} ${gateway.state}` : 'none'}`;
}).join(', '), new RegExp(`^${text}$`));

function result(host, ...args) {
  const { status, stdout, stderr } = host.ctl(...args);
  return `${status} ${stdout}${stderr}`;
}

clusterTest('forget names the leader of a group that still lists the host', { n: 3, patch: twoGroups },
  async ({ hosts: [first, second, gone] }) => {
    await shows(first, 'bff-1 live active, bff-2 live active');
    gone.kill('SIGKILL');
    await gone.bff.end();
    await shows(first, 'bff-1 lost down, bff-2 lost down');

    assert.equal(result(first, 'forget', gone.name), '0 group api: bff-3 stays listed until you also run this on bff-2\n');
    await shows(second, 'bff-1 none, bff-2 lost down');
    assert.match(result(first, 'forget', gone.name), /^1 .* run this on bff-2\n/);
    assert.equal(result(second, 'forget', gone.name), '0 done\n');
    await shows(first, 'bff-1 none, bff-2 none');
  });

clusterTest('evict succeeds for a host that has left one of two groups', { n: 3, patch: twoGroups },
  async ({ hosts: [first, , third] }) => {
    await shows(first, 'bff-1 live active, bff-2 live active');
    third.kill('SIGKILL');
    await third.agent.exited;
    third.config.groups.pop();
    third.startAgent();
    await shows(first, 'bff-1 live active, bff-2 lost suspect');

    assert.match(result(first, 'evict', third.name), /^0 bff-3 was removed .*\ngroup web: bff-3 stays listed, because its agent is running\n$/);
    await shows(first, 'bff-1 live active, bff-2 none');
  });

clusterTest('doctor names weighting.upper when it keeps every gateway out, and its remedy works', { n: 2, patch({ groups: [group] }) {
  group.checks.push({ name: 'cache', url: 'tcp://127.0.0.1:6379', interval_ms: 200, decrement: 60 }); // nothing listens there
} }, async ({ hosts }) => {
  for (const host of hosts) {
    await logs(host, /CONFIG: .*set weighting\.upper to 40/);
    await host.fault({ status: 503 });
    await sees(host, host, 'down');
    await host.fault({ status: 0 });
  }
  await doctorSays(hosts[0], /no gateway is in rotation/);

  for (const host of hosts) {
    const [, upper] = await doctorSays(host, /is below weighting\.upper \(100\): .* weighting\.upper to (\d+) and run glbpctl reload/);
    host.config.groups[0].weighting = { upper: Number(upper) };
    host.writeConfig();
    assert.equal(result(host, 'reload'), '0 changed: groups[0].weighting\n');
    await sees(host, host, 'active');
    assert.doesNotMatch(host.ctl('doctor').stdout, /upper/);
  }
});

/** Runs a script with glbpctl as $0. It ignores SIGPIPE, as a service of systemd does. */
const shell = (host, script) => spawnSync('bash', ['-c', `trap '' PIPE; ${script}`, GLBPCTL],
  { encoding: 'utf8', timeout: 30000, env: { ...process.env, GLBPD_CONTROL: host.config.control } });

clusterTest('--json fails on a full disk', { n: 1 }, ({ hosts: [host] }) => {
  for (const command of ['status', 'pool', 'members', 'events', 'events --follow']) {
    const { status, stderr } = shell(host, `"$0" ${command} --json >/dev/full`);
    assert.equal(status, 1, command);
    assert.match(stderr, /the output cannot be written/);
  }
});

clusterTest('events --follow --json exits with 0 when its reader has gone', { n: 1 }, ({ hosts: [host] }) => {
  const { status, stderr } = shell(host, 'exec > >(true); wait $!; "$0" events --follow --json');
  assert.deepEqual([status, stderr], [0, '']);
});
