// The grace period grows with the time that the main check needs to pass again (rule V9), and when the gateway hangs (rule V16).
import assert from 'node:assert/strict';
import { now, sleep } from '../../support/cluster/sh.mjs';
import { within } from '../../support/cluster/testing.mjs';
import { buildRelease } from '../../support/releases.mjs';
import { eventually } from '../../support/wait.mjs';
import {
  assertUsable, connectionsReset, failHealth, forwardingHosts, hang, keepUsing, leftRing, onAll, open, outOfRotation, prepare, recover,
  startAll, STEERED,
} from './steps.mjs';

/** The check of the recipe "Check every 5 s, and fail after three tries". It needs 10 s to pass again. */
const PATIENT = { url: '/health', interval_ms: 5000, fast_interval_ms: 5000, timeout_ms: 2000, fall: 3 };
/** It has the same grace period, but goes down sooner, which shortens a test. */
const SLOW_TO_RISE = { url: '/health', fast_interval_ms: 1000, rise: 10 };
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

/** Resolves with the time at which the observer's forwarder has dropped the host from its ring. */
const droppedAt = (observer, host) => eventually(async () => {
  assert.equal(await isInRing(observer, host), false);
  return now();
}, 3 * PATIENT_GRACE_MS);

/** Runs one service of a host from another build. */
function replaceService(host, service, glbpd) {
  const { glbpd: current } = host;
  const command = host.command.bind(host);
  host.command = (name) => {
    host.glbpd = name === service ? glbpd : current;
    return command(name);
  };
}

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
    name: 'an agent or a forwarder of 0.5.0 keeps its host at 7 s, and only connections of the failing gateway break',
    group: withChecks(SLOW_TO_RISE),
    services: [],
    async run(site, t) {
      const glbpd = await buildRelease('0.5.0');
      const [oldAgent, oldForwarder, failing] = site.hosts;
      replaceService(oldAgent, 'agent', glbpd);
      replaceService(oldForwarder, 'forwarder', glbpd);
      await startAll(site);
      await prepare(site);
      await failHealth(site, [failing], 503);
      const verdict = now();
      await assertUsable(site);
      const graces = await onAll(site, async (observer) => Math.round(await droppedAt(observer, failing) - verdict));
      t.diagnostic(`grace periods with an old agent, an old forwarder and neither: ${graces.join(', ')} ms`);
      // Forwarders count ticks, so a busy machine stretches all three periods.
      assert.ok(graces[2] > BETWEEN_MS);
      assert.ok(graces[2] - Math.max(graces[0], graces[1]) > BETWEEN_MS - DEFAULT_GRACE_MS);
      await site.connections('use');
      await connectionsReset(site, failing);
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
  {
    name: 'a hang gets 7 s where an agent or a forwarder of 0.8.0 reports or judges it',
    services: [],
    slow: true,
    async run(site) {
      const glbpd = await buildRelease('0.8.0');
      const [oldAgent, oldForwarder, current] = site.hosts;
      replaceService(oldAgent, 'agent', glbpd);
      replaceService(oldForwarder, 'forwarder', glbpd);
      await startAll(site);
      await prepare(site);
      for (const [hung, observers] of [[current, [oldAgent, oldForwarder]], [oldAgent, [current]]]) {
        const verdict = await hang(site, hung);
        for (const at of await Promise.all(observers.map((observer) => droppedAt(observer, hung))))
          assert.ok(at - verdict > DEFAULT_GRACE_MS / 2);
        assert.equal(await isInRing(current, hung), hung === current);
        hung.processes.app.kill('SIGCONT');
        await site.settled();
      }
    },
  },
].map((options) => ({ ...STEERED, ...options, name: `grace: ${options.name}` }));
