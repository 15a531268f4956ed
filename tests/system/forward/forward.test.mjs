// Runs each case on a site of its own. A case has a name, run(site, t), and options for Site.
import { basename } from 'node:path';
import { describe, test } from 'node:test';
import { Site } from '../../support/addresses/site.mjs';
import { retryIfSlow } from '../../support/cluster/testing.mjs';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { cases as certificates } from './certificates.mjs';
import { cases as conflicts } from './conflicts.mjs';
import { cases as deploys } from './deploys.mjs';
import { cases as doctor } from './doctor.mjs';
import { cases as faults } from './faults.mjs';
import { cases as grace } from './grace.mjs';
import { cases as health } from './health.mjs';
import { cases as hosts } from './hosts.mjs';
import { cases as limits } from './limits.mjs';
import { cases as operations } from './operations.mjs';
import { cases as paths } from './paths.mjs';
import { cases as removal } from './removal.mjs';
import { cases as restarts } from './restarts.mjs';
import { cases as setup } from './setup.mjs';
import { cases as steering } from './steering.mjs';
import { cases as takeover } from './takeover.mjs';
import { cases as window } from './window.mjs';

const FILES = { faults, grace, health, operations, deploys, conflicts, hosts, limits, steering, paths, takeover, window, setup, removal,
  restarts, certificates, doctor };
const { GLBP_CASES, GLBP_SLOW, TEST_ONLY = '' } = process.env;
const cases = (GLBP_CASES ? FILES[basename(GLBP_CASES, '.mjs')] : Object.values(FILES).flat())
  .map((each) => each.slow ? { ...each, name: `${each.name} [slow]` } : each);

const isSelected = (name) => [name, 'tests/system/forward/forward.test.mjs'].some((text) => text.includes(TEST_ONLY));
if (!GLBP_SLOW && cases.some(({ name, slow }) => slow && isSelected(name)))
  console.log('# skipped: some cases are slow: run tests/run long/forward');

describe('virtual addresses', SIDE_BY_SIDE, () => {
  for (const { name, slow, run, ...options } of cases) {
    if (slow && !GLBP_SLOW) continue;
    test(name, { timeout: 300000 }, (t) => retryIfSlow(t, () => Site.with(options, (site) => run(site, t))));
  }
});
