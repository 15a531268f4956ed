// /status, doctor and the log agree on what is wrong. tests/unit/diagnose covers the rules in detail.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { doctorSays, logs, sees } from '../../support/cluster/operator.mjs';
import { converged } from '../../support/cluster/predicates.mjs';
import { Process } from '../../support/cluster/process.mjs';
import { now } from '../../support/cluster/sh.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';

const codes = async (host) => (await host.status()).conditions.map(({ code }) => code);
const agreed = (cluster) => cluster.until(now(), converged(cluster.names), { timeout: 20000, what: 'the hosts agree' });

clusterTest('a host whose link fails three times reports its link, and its peers report its gateway', { n: 3 }, async (cluster) => {
  const [host, ...others] = cluster.hosts;
  for (let i = 0; i < 3; i++) {
    cluster.net.isolate(host.i);
    await sees(others[0], host, 'down');
    for (const other of others) await sees(host, other, 'down');
    assert.equal((await others[0].status()).groups[0].gateways.find(({ node }) => node === host.name).probe, 'stopped');
    cluster.net.heal();
    await agreed(cluster);
  }
  await doctorSays(host, /this host's link is flapping: it lost contact with the other agents 3 times/);
  await logs(host, /FLAPPING: group web: this host's link is flapping/);
  assert.doesNotMatch(host.agentLog(), /gateway bff-[23] is flapping/);
  assert.doesNotMatch((await host.get('/metrics', { port: 8081 })).body, /outages_total.*"bff-[23]"} [^0]/);
  await doctorSays(others[0], /the gateway of bff-1 is flapping/);
  assert.ok(!(await codes(others[0])).includes('link_flapping'));
});

clusterTest('the successor of a deaf leader does not regain a majority', { n: 3 }, async (cluster) => {
  const deaf = cluster.avg();
  const others = cluster.others(deaf);
  cluster.net.cut(others.map(({ i }) => [i, deaf.i]));
  await logs(deaf, /may be in a minority/);
  cluster.net.heal();
  await agreed(cluster);
  for (const other of others) assert.doesNotMatch(other.agentLog(), /majority again/);
});

clusterTest('doctor names a drain file and the cause of a failing check; undrain says what happens next', { n: 2, patch(config) {
  config.groups[0].checks.push({ name: 'flag', file: `${config.state_dir}.drain`, drain: true, interval_ms: 100 });
} }, async ({ hosts: [host, other] }) => {
  const { file } = other.config.groups[0].checks[1];
  writeFileSync(file, '');
  assert.equal(host.ctl('drain', 'web').status, 0);
  await host.bff.end();
  host.bff = new Process(host.argv(['node', '-e', 'http.createServer((_, r) => r.writeHead(401).end()).listen(3000)']), { log: host.log('bff') });
  await doctorSays(host, /the check health is down \(401 .*needs a login/);
  assert.match(host.ctl('undrain', 'web').stdout, /the drain is cleared; this gateway gets traffic as soon as its checks pass/);
  await doctorSays(other, new RegExp(`draining because the file ${file} exists`));
  assert.ok((await codes(other)).includes('file_present'));
  assert.doesNotMatch((await other.status()).warnings.join(), /drain/);
});
