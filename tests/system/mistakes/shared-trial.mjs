// Trials that take turns on the same hosts. After each, the hosts get their files back, and nginx and glbpd's units start anew,
// so that no warning, outage or log line of one trial reaches the next.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { shareSite } from '../../support/shared-site.mjs';
import { Site } from '../recipes/site.mjs';
import { assertSavedState, reset, saveState } from './reset.mjs';
import { doctorPrints, startSite, TIMEOUT_MS } from './trial.mjs';

/** @typedef {Parameters<typeof import('./trial.mjs').trial>[1]} Variation */
/** @typedef {(name: string, story: (hosts: Site['hosts'], site: Site) => Promise<unknown>) => void} SharedTrial */
/** @typedef {(site: Site) => Promise<unknown>} Step */

/** @type {(host: Site['hosts'][number]) => Promise<void>} */
async function startNginx({ root, number, name }) {
  assert.equal(await root.run(`nginx; curl -sS -m 5 --connect-to ::10.0.0.${number}: https://shop.example.com/api/host`), name);
}

/** @type {(variation: Variation, steps?: { setUp: Step, resume: Step }) => SharedTrial} */
function share(variation, steps) {
  const onSite = shareSite({
    create: () => Object.assign(new Site(), { options: variation.options }),
    async start(site) {
      await startSite(site, variation);
      await steps?.setUp(site);
      await site.each(saveState);
    },
    async restore(site) {
      await site.each(reset);
      await site.each(startNginx);
      await steps?.resume(site);
      await site.each(assertSavedState);
    },
    async remove(site, error) {
      if (error) error.message += `\n${site.logs()}`;
      await site.remove();
    },
  });
  return (name, story) => test(name, { timeout: TIMEOUT_MS }, () => onSite((site) => story(site.hosts, site)));
}

/**
 * Returns a function like `trial()`, for hosts on which glbpd-setup has not run.
 * @type {(variation: Variation) => SharedTrial}
 */
export const shareHosts = (variation) => share(variation);

/**
 * Starts the units in the order of glbpd-setup. doctor then has neither a problem nor a note on any host.
 * @type {Step}
 */
async function startUnits(site) {
  await site.each(({ root }) => root.run('systemctl start glbpd'));
  await site.each((host) => host.untilWeights(site.hosts.map(() => 100)));
  await site.each(({ root }) => root.run('systemctl start glbpd-handover glbpd-drain@bff glbpd-forward'));
  const quiet = new RegExp(`^(10\\.0\\.0\\.101 held by .*\n)?web: the relay path through ${site.hosts.length} hosts works\nnothing is wrong\n$`);
  await site.each((host) => doctorPrints(host, 0, quiet));
}

/**
 * Returns a function like `trial()`, for hosts to which `setUp` has given the virtual address.
 * @type {(variation: Variation, setUp: Step) => SharedTrial}
 */
export const shareCluster = (variation, setUp) => share(variation, { setUp, resume: startUnits });
