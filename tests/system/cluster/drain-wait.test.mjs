// drain --wait and undrain --wait succeed only if their condition held for the whole wait.
import assert from 'node:assert/strict';
import { GLBPCTL } from '../../support/cluster/cluster.mjs';
import { Process } from '../../support/cluster/process.mjs';
import { now } from '../../support/cluster/sh.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { until } from '../../support/wait.mjs';

const REFRESH_MS = 2000;
const CLIENTS_MS = 1.25 * REFRESH_MS + 2000;
const OPTIONS = { n: 2, patch: (config) => Object.assign(config.groups[0], { refresh_ms: REFRESH_MS }) };

const untilPrinted = (command, text) => until(() => `"${text}" in:\n${command.text()}`, () => command.text().includes(text));

/** Returns once the agents agree, and the command only waits for clients. */
async function startWait(host, verb, limit) {
  const command = new Process(host.argv([GLBPCTL, '-s', host.config.control, verb, 'all', `--wait=${limit}`]),
    { log: host.log('ctl') });
  await untilPrinted(command, 'all agents');
  return command;
}

for (const [verb, what, inject, reason] of [
  ['drain', 'the other gateway crashes', (_, other) => other.bff.kill('SIGKILL'), /no other gateway is in rotation/],
  ['drain', 'the other host dies', (_, other) => other.crash(), /no other gateway is in rotation|out of date|went down/],
  ['drain', 'this host loses its link', (host) => host.cluster.net.link(host.i, 'down'), /out of date|went down/],
  ['undrain', 'the gateway crashes', (host) => host.bff.kill('SIGKILL'), /the gateway is down/],
])
  clusterTest(`${verb} --wait fails when ${what} during the wait`, OPTIONS, async ({ hosts }) => {
    const command = await startWait(hosts[0], verb, 4);
    inject(...hosts);
    assert.equal((await command.exited).code, 1, command.text());
    assert.match(command.text(), reason);
  });

clusterTest('--wait ends with done unless nothing changed', { n: 2, patch({ groups }) {
  groups[0].refresh_ms = 100;
  groups.push({ ...groups[0], name: 'api', id: groups[0].id + 1 });
} }, async ({ hosts: [host, other] }) => {
  const waited = (verb, group) => {
    const { status, stdout, stderr } = host.ctl(verb, group, '--wait');
    assert.equal(status, 0, stderr);
    return stdout;
  };
  const DONE = /have the new pool, after .*\ndone\n$/;
  const NOT_DONE = /^group web: nothing changed: [^]*have the new pool, after .*\n$/;

  host.ctl('drain', 'web');
  assert.match(waited('drain', 'web'), NOT_DONE);
  assert.match(waited('drain', 'all'), DONE, 'one of the two groups changed');

  other.ctl('weight', 'web', '0');
  await until('the drained gateway to be the last', () => /keeps its traffic/.test(host.ctl('drain', 'web').stdout));
  const command = new Process(host.argv([GLBPCTL, '-s', host.config.control, 'drain', 'web', '--wait']), { log: host.log('ctl') });
  await untilPrinted(command, 'keeps its traffic');
  other.ctl('weight', 'web', 'auto');
  assert.equal((await command.exited).code, 0, command.text());
  assert.match(command.text(), NOT_DONE);

  await host.fault({ status: 503 });
  await until('the check to fail', () => /is down/.test(host.ctl('doctor').stdout));
  const undrain = new Process(host.argv([GLBPCTL, '-s', host.config.control, 'undrain', 'web', '--wait']), { log: host.log('undrain') });
  await untilPrinted(undrain, 'the drain is cleared');
  await untilPrinted(undrain, 'waiting for the gateway to pass its checks');
  await host.fault({ status: 0 });
  assert.equal((await undrain.exited).code, 0, undrain.text());
  assert.match(undrain.text(), DONE, 'a remark does not replace done');
  assert.doesNotMatch(undrain.text(), /down|warning/, 'a gateway that is starting is no cause for alarm');
});

clusterTest('drain --wait starts over after an interruption', OPTIONS, async ({ hosts: [host, other] }) => {
  const command = await startWait(host, 'drain', 60);
  other.ctl('weight', 'web', '0');
  await untilPrinted(command, 'interrupted');
  const restored = now();
  other.ctl('weight', 'web', 'auto');
  assert.equal((await command.exited).code, 0, command.text());
  assert.ok(now() - restored >= CLIENTS_MS);
});

for (const leaves of [false, true])
  for (const drained of [false, true])
    clusterTest(`drain --wait ${drained ? 'continues when a drained' : 'starts over when a serving'} host stops its agent, and leave_on_terminate is ${leaves}`, {
      n: 3, patch: ({ groups }) => Object.assign(groups[0], { refresh_ms: REFRESH_MS, leave_on_terminate: leaves }),
    }, async ({ hosts: [host, other] }) => {
      if (drained) await startWait(other, 'drain', 60).then((command) => command.exited);
      const command = await startWait(host, 'drain', 60);
      other.kill('SIGTERM');
      await other.agent.exited;
      assert.ok(!command.exit, 'the agent stopped during the wait');
      assert.equal((await command.exited).code, 0, command.text());
      assert.equal(command.text().includes('interrupted: another agent went down'), !drained, command.text());
    });
