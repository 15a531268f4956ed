// Runs each case on a site of its own, several at a time. A case has a name, run(site, t), and options for Site.
import { describe, test } from 'node:test';
import { Site } from '../../support/addresses/site.mjs';
import { cases as conflicts } from './conflicts.mjs';
import { cases as faults } from './faults.mjs';
import { cases as health } from './health.mjs';
import { cases as hosts } from './hosts.mjs';
import { cases as limits } from './limits.mjs';
import { cases as operations } from './operations.mjs';
import { cases as paths } from './paths.mjs';
import { cases as setup } from './setup.mjs';
import { cases as steering } from './steering.mjs';
import { cases as takeover } from './takeover.mjs';

const only = new RegExp(process.env.GLBP_ONLY ?? '');

describe('virtual addresses', { concurrency: Number(process.env.GLBP_JOBS ?? 4) }, () => {
  for (const { name, slow, run, ...options } of [...faults, ...health, ...operations, ...conflicts, ...hosts, ...limits, ...steering, ...paths, ...takeover, ...setup]) {
    if (!only.test(name) || (slow && !process.env.GLBP_SLOW)) continue;
    test(name, { timeout: 300000 }, async (t) => {
      const attempt = () => Site.with(options, (site) => run(site, t));
      // A busy machine may miss a time limit once. A lost request is never retried.
      await attempt().catch((error) => {
        if (!error.missedTimeLimit) throw error;
        t.diagnostic(`retried: ${name}: ${error.message.replace(/\s+/g, ' ')}`);
        return attempt();
      });
    });
  }
});
