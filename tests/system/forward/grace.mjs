// The grace period grows with the time that the main check needs to pass again (rule V9), and when the gateway hangs (rule V16).
import assert from 'node:assert/strict';
import { now, sleep } from '../../support/cluster/sh.mjs';
import { within } from '../../support/cluster/testing.mjs';
import {
  assertUsable, connectionsReset, failHealth, forwardingHosts, hang, keepUsing, leftRing, onAll, open, outOfRotation, prepare, recover,
  STEERED,
} from './steps.mjs';

/** The check of the recipe "Check every 5 s, and fail after three tries". It needs 10 s to pass again. */
const PATIENT = { url: '/health', interval_ms: 5000, fast_interval_ms: 5000, timeout_ms: 2000, fall: 3 };
const DEFAULT_GRACE_MS = 7000;
const PATIENT_GRACE_MS = 15750;
/** Between the two, with a margin for a busy machine. */
const BETWEEN_MS = 11000;
const HANG_GRACE_MS = 75000;
/** hang_grace_ms counts from the end of the handover's wait. */
const RELOAD_WAIT_MS = 1500;

const withChecks = (...checks) => ({ ...STEERED.group, checks });

const reloadGroup = (site, settings) => onAll(site, (host) => {
  host.configure({ groups: [{ ...site.group, ...settings }] });
  return host.ctl('reload');
});

const isInRing = async (observer, host) => (await forwardingHosts(observer)).find(({ node }) => node === host.name).in_ring;

export const cases = [
  {
    name: 'a 503 that just takes a patient check down breaks no connection',
    group: withChecks(PATIENT),
    async run(site) {
      const host = await prepare(site);
      await failHealth(site, [host], 503);
      await Promise.all([recover(site), keepUsing(site, BETWEEN_MS)]);
      await assertUsable(site);
    },
  },
  {
    name: 'after a reload to a patient check, a lasting 503 resets connections later, even if an agent restarts',
    async run(site, t) {
      const host = await prepare(site);
      await reloadGroup(site, { checks: [{ url: 'tcp://127.0.0.1:3000' }, PATIENT] });
      await failHealth(site, [host], 503);
      const verdict = now();
      await keepUsing(site, DEFAULT_GRACE_MS + 1000);
      await Promise.all([site.others(host)[0].restart('agent'), keepUsing(site, verdict + BETWEEN_MS - now())]);
      await leftRing(site, host);
      within(t, 'the host leaves the ring', now() - verdict, PATIENT_GRACE_MS + 1000);
      within(t, 'waiting clients are reset', await connectionsReset(site, host) - verdict, PATIENT_GRACE_MS + 3000);
    },
  },
  {
    name: 'a slow check that is not the main one adds nothing',
    group: withChecks({ url: 'tcp://127.0.0.1:3000', interval_ms: 20000, rise: 1 }, { url: '/health' }),
    slow: true,
    async run(site, t) {
      const host = await prepare(site);
      await failHealth(site, [host], 503);
      const verdict = now();
      await leftRing(site, host);
      t.diagnostic(`the host leaves the ring after ${Math.round(now() - verdict)} ms`);
      assert.ok(now() - verdict < PATIENT_GRACE_MS, 'the TCP check lengthened the grace period to 20 s');
    },
  },
  {
    name: 'a stall beyond the grace period breaks no connection, even if the gateway wakes up with a 503',
    async run(site) {
      const host = await prepare(site);
      const verdict = await hang(site, host);
      await outOfRotation(site, host);
      assert.ok((await open(site, 10)).every((connection) => connection.host !== host.number));
      await sleep(verdict + DEFAULT_GRACE_MS - now());
      host.setHealth(503);
      host.processes.app.kill('SIGCONT');
      await keepUsing(site, 3000);
      await recover(site);
      await assertUsable(site);
    },
  },
  {
    name: 'a hang ends with a reset after hang_grace_ms, which a reload changes',
    async run(site, t) {
      const host = await prepare(site);
      const verdict = await hang(site, host);
      await reloadGroup(site, { hang_grace_ms: BETWEEN_MS });
      await leftRing(site, host);
      assert.ok(now() - verdict > DEFAULT_GRACE_MS + 1000);
      within(t, 'waiting clients are reset', await connectionsReset(site, host) - verdict, RELOAD_WAIT_MS + BETWEEN_MS + 3000);
    },
  },
  {
    name: 'a hang keeps connections for 75 s, even if the agents restart',
    slow: true,
    async run(site, t) {
      const host = await prepare(site);
      const verdict = await hang(site, host);
      for (const each of site.hosts) {
        await sleep(BETWEEN_MS);
        await each.restart('agent');
      }
      await sleep(verdict + HANG_GRACE_MS - 5000 - now());
      assert.deepEqual(await onAll(site, (observer) => isInRing(observer, host)), [true, true, true]);
      await leftRing(site, host);
      within(t, 'waiting clients are reset', await connectionsReset(site, host) - verdict, RELOAD_WAIT_MS + HANG_GRACE_MS + 5000);
    },
  },
  ...[['crashes', (host) => host.stop('app', 'SIGKILL')], ['loses power', (host) => host.cutPower()]].map(([fault, inject]) => ({
    name: `a hang ends at once if the gateway ${fault}`,
    slow: true,
    async run(site, t) {
      const host = await prepare(site);
      await hang(site, host);
      await inject(host);
      const start = now();
      await leftRing(site, host);
      within(t, 'the host leaves the ring', now() - start, 3000);
    },
  })),
].map((options) => ({ ...STEERED, ...options, name: `grace: ${options.name}` }));
