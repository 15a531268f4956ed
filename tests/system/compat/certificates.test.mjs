// An expired certificate in a cluster with 0.9.0, which knows neither tls:// nor rule G19.
import { execFileSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { consumerTest } from '../../support/cluster/consumers.mjs';
import { doctorSays, EXPIRED, nothingIsWrong, OPTIONS, present, startWith, weightsAre } from '../../support/cluster/site-certificates.mjs';

const HERE = fileURLToPath(new URL('.', import.meta.url));
const RELEASE = '6423773b';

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

if (spawnSync('git', ['cat-file', '-e', RELEASE], { cwd: HERE }).status === 0) {
  const program = execFileSync(join(HERE, 'build-release'), [RELEASE], { encoding: 'utf8', stdio: 'pipe' }).trim();
  mixedTest('0.9.0 serves the weight 0 of an expired gateway', program, 2, [100, 0, 100]);
  mixedTest('while 0.9.0 leads, an expired gateway keeps its weight, and doctor names it', program, 0, [100, 100, 100]);
} else {
  test('an expired certificate in a cluster with 0.9.0', { skip: `${RELEASE} is not in this checkout's history` });
}
