// The log, the events and glbpctl explain what happened. browser/incidents.test.mjs stages whole incidents.
import assert from 'node:assert/strict';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ip4 } from '../../support/cluster/net.mjs';
import { doctorSays, lastLine, logs, sees, untilMatch } from '../../support/cluster/operator.mjs';
import { sleep } from '../../support/cluster/sh.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';

function reload(host) {
  host.writeConfig();
  return host.ctl('reload');
}

async function stop(host, signal) {
  host.kill(signal);
  await host.agent.exited;
}

clusterTest('a command without effect says why, and commands are events', { n: 2, patch(config, i) {
  config.groups[0].checks.push({ name: 'flag', file: `${config.state_dir}.drain`, drain: true, interval_ms: 100 });
  Object.assign(config.groups[0], { priority: 200 - i, preempt: { enabled: true } });
} }, async ({ hosts: [host, peer] }) => {
  const prints = (command, pattern) => {
    const { status, stdout, stderr } = host.ctl(...command.split(' '));
    assert.equal(status, 0, stderr);
    assert.match(stdout, pattern, command);
    assert.ok(host.ctl('events').stdout.split('\n').findLast((line) => line.includes(`command ${command} by uid 0`)).endsWith(stdout.trim()));
  };
  prints('undrain all', /^group web: nothing changed: this gateway was not drained\n$/);
  prints('weight web auto', /already automatic/);
  prints('reload', /nothing changed/);
  prints('weight web 40', /^done\n$/);
  await logs(peer, /member bff-1 changed its weight: 100 -> 40/);
  await logs(host, /-5-CONTROL: command weight web 40 by uid 0 pid [1-9]\d*: done$/m);
  await logs(host, /-6-WEIGHT: web Grp 10 weight 100 -> 40 of 100: this gateway is healthy/);
  prints('weight web 40', /already set to that value/);
  prints('weight web 0', /^done\n$/);
  prints('undrain web', /manual weight keeps it out of rotation/);
  prints('weight web auto', /^done\n$/);
  await logs(peer, /member bff-1 changed its weight: 40 -> 100/);
  await untilMatch(() => host.ctl('resign', 'web').stdout, /will return: .* preempt/);

  prints('drain web', /^done\n$/);
  prints('drain web', /already drained/);
  prints('weight web 60', /no effect while this gateway is draining/);
  await sees(peer, host, 'draining');
  await logs(host, /-5-WEIGHT: web Grp 10 this gateway is draining/);
  assert.match(peer.ctl('drain', 'web').stdout, /keeps its traffic/);
  assert.equal(peer.ctl('undrain', 'web').stdout, 'done\n');
  assert.doesNotMatch(peer.agentLog(), /its weight: \d+ -> 0/);

  const { file } = host.config.groups[0].checks[1];
  writeFileSync(file, '');
  await logs(host, /check flag Up -> Down/);
  prints('undrain web', /drain file exists/);
  rmSync(file);
  await sees(host, host, 'active'); // the end of a drain reruns the checks
  await host.fault({ status: 503 });
  await sees(host, host, 'down');
  prints('weight web 70', /no effect until this gateway's checks pass/);

  host.config.groups[0].checks.push({ exec: ['/nonexistent/check'] });
  assert.match(reload(host).stdout, /^warning: .*exec: \/nonexistent\/check: No such file or directory, so this check fails$/m);
});

clusterTest('the remedies work when a weight is too high, overridden, or only lowered by a dead gateway', { n: 2, patch({ groups: [group] }) {
  group.weight = 10;
  group.checks[0].decrement = 2;
} }, async ({ hosts: [host, peer] }) => {
  const [group] = host.config.groups;
  const reloadWith = (weight) => {
    group.weight = weight;
    return reload(host).stdout;
  };
  assert.match(host.ctl('weight', 'web', '20').stderr, /must be 0 to 10, .* raise groups\[0\]\.weight in the config/);
  assert.doesNotMatch(reloadWith(30), /manual/);
  assert.equal(host.ctl('weight', 'web', '20').status, 0);
  assert.equal(reloadWith(30), 'nothing changed\n');
  assert.doesNotMatch(reloadWith(15), /manual/, 'the lower of the two applies');
  const [, remedy] = /^groups\[0\]\.weight: the manual weight 20 overrides it; clear that with glbpctl (.*)/m.exec(reloadWith(40));
  assert.equal(host.ctl(...remedy.split(' ')).status, 0);
  await logs(peer, /member bff-1 changed its weight: \d+ -> 40/);

  await untilMatch(async () => (await host.status()).groups[0].gateways.find(({ node }) => node === host.name).probe, /^ok$/);
  await host.bff.end();
  const { input: here } = await doctorSays(host, /the check health is down[^]*decrement is too small .* remove its decrement/);
  const { input: there } = await doctorSays(peer, /no check has taken bff-1 out/);
  assert.doesNotMatch(here + there, /checks.* pass/);
  delete group.checks[0].decrement;
  assert.equal(reload(host).status, 0);
  await sees(peer, host, 'down');
});

clusterTest('an unclean exit is reported at the next start, and a clean one is not', { n: 2 }, async (cluster) => {
  const [host, peer] = cluster.hosts;
  const marker = join(host.config.state_dir, 'running');
  await stop(host, 'SIGTERM');
  await cluster.revive(host);
  await logs(peer, /member bff-1 is back \(restarted, away for \d+ m?s\)/);
  assert.doesNotMatch(host.agentLog(), /did not exit cleanly/);

  await untilMatch(() => existsSync(marker), /true/);
  await stop(host, 'SIGKILL');
  host.startAgent();
  await untilMatch(() => host.ctl('events').stdout, /did not exit cleanly: it crashed or was killed/);

  await stop(host, 'SIGKILL');
  writeFileSync(marker, '00000000-0000-0000-0000-000000000000'); // the ID of another boot
  host.startAgent();
  await logs(host, /did not exit cleanly, and the host has rebooted/);
});

clusterTest('a host is named from its failed probe until it is removed from transport.peers',
  { n: 2, peers: [1, 2].map(ip4) }, async ({ hosts: [host, gone] }) => {
    await stop(gone, 'SIGTERM');
    await sees(host, gone, 'suspect');
    await gone.fault({ status: 503 });
    await logs(host, /-> down \(probes of its URL fail: HTTP 503\)/);
    assert.equal(host.ctl('evict', gone.name).status, 0);
    await logs(host, /gateway bff-2 left the pool \(evicted by a command on bff-1\)/);
    await doctorSays(host, /peer bff-2 at \S+ port 3222 is missing/);
    assert.match((await host.get('/metrics', { port: 8081 })).body, /^glbp_cluster_info{glbp_cluster="test"} 1$[^]*^glbp_peers_missing 1$/m);
    host.config.transport.peers = [ip4(host.i)];
    assert.equal(reload(host).status, 0);
    await logs(host, /cleared after .* peer bff-2/);
    assert.deepEqual((await host.status()).missing_peers, []);
  });

clusterTest('at level warning, each trouble still gets a line when it ends', { n: 2, spare: 1, started: false, patch(config) {
  config.log.level = 'warning';
} }, async (cluster) => {
  const [host, peer] = cluster.hosts;
  host.suspendable();
  host.startAgent();
  await cluster.revive(peer);
  for (let i = 0; i < 3; i++) {
    await peer.fault({ status: 503 });
    await sees(host, peer, 'down');
    await peer.fault({ status: 0 });
    await sees(host, peer, 'active');
  }
  await untilMatch(() => lastLine(host, /GATEWAY/), /down -> active/);
  assert.doesNotMatch(host.agentLog(), /POOL|STATECHANGE/);
  await logs(host, /-4-FLAPPING: web Grp 10 gateway bff-2 is flapping: 3 outages/);

  for (const [hello, pattern] of [[200, /timers differ/], [250, /no longer applies after .* timers differ/]]) {
    peer.config.groups[0].timers = { hello_ms: hello, hold_ms: 1000 };
    assert.equal(reload(peer).status, 0);
    await logs(host, pattern);
  }

  host.config.typo = true;
  assert.notEqual(reload(host).status, 0);
  await logs(host, /reload failed/);
  delete host.config.typo;
  assert.equal(reload(host).status, 0);
  await logs(host, /cleared after .* the last reload failed/);

  await cluster.tool(3, 'tap.mjs', ['239.255.32.22', ip4(3)]).ask({ send: [btoa('not a hello')] });
  await logs(host, /-4-BADPACKET: a datagram from 10\.77\.0\.3 port \d+ was rejected: .*short/);
  host.suspend(16 * 60);
  await logs(host, /-4-STALL: web Grp 10 this process stalled for 9[5-9]\d{4} ms, hold 1000 ms/);
  await logs(host, /-4-CLOCK: the clock of this host jumped by -9[56]\d s/); // the simulated suspend leaves the wall clock behind
  await logs(host, /BADPACKET: cleared/);
  await logs(host, /gateway bff-2 stopped flapping: 3 outages/);
  await doctorSays(host, /^note: web: the gateway of bff-2 had 3 outages .* the last 00:16:\d\d ago/m);
});

clusterTest('a leader that wakes is not logged as its own successor', { n: 2, patch(config) {
  config.log.format = 'json';
} }, async (cluster) => {
  const leader = cluster.avg();
  const [standby] = cluster.others(leader);
  const lastElection = (host) => lastLine(host, /"event":"avg"/);
  leader.kill('SIGSTOP');
  await untilMatch(() => lastElection(standby), new RegExp(`"AVG is ${standby.name}, previous leader: ${leader.name}"`));
  leader.kill('SIGCONT');
  await logs(leader, new RegExp(`"AVG is ${standby.name}, previous leader: ${leader.name}"`));

  // Now no agent is left to take over.
  await stop(leader, 'SIGTERM');
  standby.kill('SIGSTOP');
  await sleep(2 * cluster.hold);
  standby.kill('SIGCONT');
  await untilMatch(() => lastElection(standby), /the same as before/);
  const { name } = standby;
  assert.deepEqual({ ...JSON.parse(lastElection(standby)), time: '' }, {
    time: '', severity: 6, mnemonic: 'AVG', group: 'web', id: 10, event: 'avg', node: name, other: name,
    text: `AVG is ${name}, the same as before: this node was without a leader in between`,
  });
});
