// An expired certificate in a cluster with 0.9.0, which knows neither tls:// nor rule G19.
import { test } from 'node:test';
import { consumerTest } from '../../support/cluster/consumers.mjs';
import { doctorSays, EXPIRED, nothingIsWrong, OPTIONS, present, startWith, weightsAre } from '../../support/cluster/site-certificates.mjs';
import { buildRelease, lacks } from '../../support/releases.mjs';

const RELEASE = '0.9.0';

const mixedTest = (name, program, oldIndex, weights) => consumerTest(name, OPTIONS, async (cluster, tools) => {
  const [old, expired] = [cluster.hosts[oldIndex], cluster.hosts[1]];
  old.program = program;
  old.config.groups[0].checks[1] = { url: 'tcp://127.0.0.1:443' };
  await startWith(cluster, tools, [{}, EXPIRED, {}]);
  await doctorSays(cluster.others(old, expired)[0], 1, /the certificate of bff-2 has expired/);
  await weightsAre(cluster, weights);
  await present(tools, expired);
  await weightsAre(cluster, [100, 100, 100]);
  await nothingIsWrong(cluster);
});

const skip = lacks(RELEASE);
if (!skip) {
  const program = await buildRelease(RELEASE);
  mixedTest('0.9.0 serves the weight 0 of an expired gateway', program, 2, [100, 0, 100]);
  mixedTest('while 0.9.0 leads, an expired gateway keeps its weight, and doctor names it', program, 0, [100, 100, 100]);
} else {
  test('an expired certificate in a cluster with 0.9.0', { skip });
}
