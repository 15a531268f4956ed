// A removed forwarder leaves the ring (rule V17), in the order in which the packages remove it.
import assert from 'node:assert/strict';
import { GLBPCTL } from '../../support/addresses/host.mjs';
import { now } from '../../support/cluster/sh.mjs';
import { within } from '../../support/cluster/testing.mjs';
import { eventually } from '../../support/wait.mjs';
import { connectionsReset, forwardingHosts, monitored, open, outOfRotation, STEERED } from './steps.mjs';

async function drainWithConnections(site, host) {
  await monitored(site);
  await open(site, 30);
  await host.setDrained(true);
  await outOfRotation(site, host);
}

/** Resolves with the output. */
async function cleanUp(host) {
  const { code, output } = await host.attempt(GLBPCTL, 'forward', '--cleanup');
  assert.equal(code, 0, output);
  return output;
}

/** Its idle clients are reset, and the others' connections still work, although some were relayed through it. */
async function assertLeft(site, t, host) {
  const removed = now();
  await eventually(async () => {
    for (const other of site.others(host))
      assert.deepEqual((await forwardingHosts(other)).filter(({ node, in_ring: inRing }) => node === host.name && inRing), []);
  });
  within(t, 'waiting clients are reset', await connectionsReset(site, host) - removed, 3000);
  await site.connections('use');
  await connectionsReset(site, host);
}

async function remove(site, t, host) {
  await drainWithConnections(site, host);
  await host.stop('forwarder');
  assert.doesNotMatch(await cleanUp(host), /warning/);
  await host.stop('agent');
  await assertLeft(site, t, host);
}

export const cases = [
  {
    ...STEERED,
    name: 'removal: a drained leader leaves the ring',
    run: async (site, t) => remove(site, t, await site.leader()),
  },
  {
    ...STEERED,
    name: 'removal: a drained follower leaves the ring',
    run: async (site, t) => remove(site, t, site.others(await site.leader())[0]),
  },
  {
    ...STEERED,
    name: 'removal: without an agent, the cleanup names the remedy',
    async run(site, t) {
      const leader = await site.leader();
      const [host] = site.others(leader);
      await drainWithConnections(site, host);
      await Promise.all([host.stop('agent'), host.stop('forwarder')]);
      assert.match(await cleanUp(host), /warning: the other hosts may still relay .*glbpctl evict/s);
      await leader.ctl('evict', host.name);
      await assertLeft(site, t, host);
    },
  },
];
