// A failed health check moves new connections at once, and open ones only on evidence (rule V9).
import assert from 'node:assert/strict';
import { now, sleep } from '../../support/cluster/sh.mjs';
import { within } from '../../support/cluster/testing.mjs';
import { until } from '../../support/wait.mjs';
import {
  assertUsable, connectionsReset, failHealth, gatewayIs, keepUsing, leftRing, logged, open, outOfRotation, prepare, recover,
  STEERED, withAndWithoutPorts,
} from './steps.mjs';

/** Longer than a failing gateway keeps its connections with the default check. */
const BEYOND_GRACE_MS = 8000;

const checkFails = (host) => until(`the check of ${host.name} to fail`, async () => (await host.status()).groups[0].checks[0].up === false);

async function oneReturns503(site, host, ms) {
  await failHealth(site, [host], 503);
  await outOfRotation(site, host);
  assert.ok((await open(site, 10)).every((connection) => connection.host !== host.number));
  await keepUsing(site, ms);
  await recover(site);
  await assertUsable(site);
}

async function allReturn503(site) {
  await Promise.all([failHealth(site, site.hosts, 503), keepUsing(site, 3000)]);
  await assertUsable(site);
  await Promise.all([recover(site), keepUsing(site, 2000)]);
}

/** Requests wait meanwhile. The stall lasts for 6 s, or until the checks have noticed it. */
async function stall(site, hosts, moreMs = 0) {
  for (const host of hosts) host.processes.app.kill('SIGSTOP');
  await Promise.all([sleep(6000), ...hosts.map((host) => gatewayIs(host, host, 'down'))]);
  await sleep(moreMs);
  for (const host of hosts) host.processes.app.kill('SIGCONT');
}

const pushesOff = (fail) => async (site, t) => {
  const host = await prepare(site);
  fail(host);
  await gatewayIs(host, host, 'down');
  const verdict = now();
  await leftRing(site, host);
  within(t, 'the host leaves the ring', now() - verdict, 1000);
  await outOfRotation(site, host);
  await site.connections('use');
  await connectionsReset(site, host);
};

export const cases = [
  ...withAndWithoutPorts({
    name: 'a brief 503 on all hosts, or on one, breaks no connection',
    async run(site) {
      await prepare(site);
      await allReturn503(site);
      await oneReturns503(site, site.holderOf(site.addresses[0]), 1000);
    },
  }),
  ...withAndWithoutPorts({
    name: 'a lasting 503 on one host resets its connections',
    async run(site, t) {
      const host = await prepare(site);
      const start = now();
      await failHealth(site, [host], 503);
      await assertUsable(site);
      await leftRing(site, host);
      within(t, 'waiting clients are reset', await connectionsReset(site, host) - start, 15000);
      assert.ok((await open(site, 10)).every((connection) => connection.host !== host.number));
    },
  }),
  {
    name: 'a lasting 503 on all hosts breaks no connection, even while an agent restarts',
    async run(site) {
      const host = await prepare(site);
      await failHealth(site, site.hosts, 503);
      await Promise.all([host.restart('agent'), keepUsing(site, BEYOND_GRACE_MS)]);
      await Promise.all([recover(site), keepUsing(site, 2000)]);
    },
  },
  {
    name: 'a lasting 503 breaks no connection of a host that is drained or has weight 0',
    slow: true,
    async run(site) {
      await prepare(site);
      const [drained, weightless] = site.hosts;
      await Promise.all([drained.setDrained(true), weightless.ctl('weight', 'web', '0')]);
      for (const host of [drained, weightless]) host.setHealth(503);
      await Promise.all([drained, weightless].map(checkFails));
      await keepUsing(site, 2 * BEYOND_GRACE_MS);
    },
  },
  {
    name: 'repeated 503s of 5 s break no connection, on one host or on each in turn',
    slow: true,
    async run(site) {
      const holder = await prepare(site);
      const hiccup = async (host, delayMs) => {
        await sleep(delayMs);
        host.setHealth(503);
        await Promise.all([checkFails(host), sleep(5000)]);
        host.setHealth(200);
      };
      for (const hosts of [[holder], [holder], [holder], site.hosts, site.hosts])
        await Promise.all([...hosts.map((host, i) => hiccup(host, 1500 * i)), keepUsing(site, 8000)]);
    },
  },
  {
    name: 'a brief 503 breaks no connection, even while the agent restarts',
    slow: true,
    async run(site) {
      const host = await prepare(site);
      await failHealth(site, [host], 503);
      await Promise.all([host.restart('agent'), keepUsing(site, 2000)]);
      await recover(site);
      await assertUsable(site);
    },
  },
  {
    name: 'with hang_grace_ms 0, a stall of 6 s breaks no connection, and a lasting hang resets the waiting clients after 7 s',
    group: { ...STEERED.group, hang_grace_ms: 0 },
    async run(site, t) {
      const host = await prepare(site);
      await Promise.all([stall(site, [host]), keepUsing(site, 8000)]);
      await site.settled();
      await assertUsable(site);
      host.processes.app.kill('SIGSTOP');
      const start = now();
      await leftRing(site, host);
      within(t, 'waiting clients are reset', await connectionsReset(site, host) - start, 15000);
      await logged(site.others(host)[0], new RegExp(`${host.name} left the ring, so its connections are reset`));
    },
  },
  {
    name: 'a long stall of all gateways breaks no connection',
    slow: true,
    async run(site) {
      await prepare(site);
      await stall(site, site.hosts, BEYOND_GRACE_MS);
      await Promise.all([site.settled(), keepUsing(site, 3000)]);
    },
  },
  {
    name: 'downloads finish while a gateway fails its check and then closes its listener',
    async run(site) {
      const host = await prepare(site);
      await Promise.all([assertUsable(site, '/download'), failHealth(site, [host], 503).then(() => host.processes.app.kill('SIGUSR2'))]);
    },
  },
  { name: 'a 502 pushes clients off at once', run: pushesOff((host) => host.setHealth(502)) },
  { name: 'a refused connection pushes clients off at once', slow: true, run: pushesOff((host) => host.processes.app.kill('SIGUSR2')) },
  {
    name: 'nobody is pushed off the last gateway',
    hosts: 2,
    slow: true,
    async run(site) {
      await prepare(site);
      await failHealth(site, [site.hosts[0]], 503);
      await failHealth(site, [site.hosts[1]], 502);
      await keepUsing(site, 2000);
    },
  },
].map((options) => ({ ...STEERED, ...options, name: `health: ${options.name}` }));
