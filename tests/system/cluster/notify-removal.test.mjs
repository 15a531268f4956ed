// What glbpctl notify reports when a gateway is removed from the pool.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { GLBPCTL } from '../../support/cluster/cluster.mjs';
import { attempt } from '../../support/cluster/installed.mjs';
import { logs, sees } from '../../support/cluster/operator.mjs';
import { Process } from '../../support/cluster/process.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { until } from '../../support/wait.mjs';

const HOOK = 'echo "hook: $1 $3 $GLBP_GATEWAY_PREVIOUS_STATE>$GLBP_GATEWAY_STATE"';
const leads = async (host) => (await host.status()).groups[0].state === 'Active';

async function stopAgent(host) {
  host.kill('SIGTERM');
  await host.agent.exited;
}

function startHook(host) {
  host.hook = new Process(host.argv([GLBPCTL, '-s', host.config.control, 'notify', '--', '/bin/sh', '-c', HOOK, 'sh']),
    { log: host.log('notify') });
}

const callsOf = (host) => host.hook.text().match(/(?<=^hook: )(in|out) .*/gm) ?? [];

/** Swaps the roles of two hosts until both hooks have reported that, so they have handled every earlier event. */
async function syncHooks(pair) {
  const lengths = pair.map(({ hook }) => hook.text().length);
  await until('both hooks', async () => {
    if (pair.every(({ hook }, i) => /^hook: (leads|follows)/m.test(hook.text().slice(lengths[i])))) return true;
    const [leader, standby] = await leads(pair[0]) ? pair : [...pair].reverse();
    await until('the standby', async () => (await leader.status()).groups[0].standby === standby.name);
    await attempt(leader, 'resign', 'web');
    await until('the handover', () => leads(standby));
    return false;
  });
}

/** bff-1 and bff-2 have hooks and take turns as the leader. `body` gets them as leader and standby, and bff-3. */
function hookTest(name, settings, body) {
  const patch = (config, i) => Object.assign(config.groups[0], { priority: i === 3 ? 1 : 100 }, settings);
  clusterTest(name, { n: 3, period: 500, patch }, async ({ hosts: [first, second, host] }) => {
    const pair = [first, second];
    if (await leads(host)) await attempt(host, 'resign', 'web');
    await until('a leader with a hook', async () => await leads(first) || leads(second));
    pair.forEach(startHook);
    try {
      await syncHooks(pair);
      await body(...await leads(first) ? pair : [second, first], host);
    } finally {
      await Promise.all(pair.map(({ hook }) => hook.end()));
    }
  });
}

async function assertCalls(leader, standby, expected) {
  await syncHooks([leader, standby]);
  assert.deepEqual([callsOf(leader), callsOf(standby)], [expected, []]);
}

async function evict(host, by) {
  await stopAgent(host);
  await logs(by, /member bff-3 shut down/);
  await until('the eviction', async () => (await attempt(by, 'evict', host.name)).code === 0);
}

describe('notify', SIDE_BY_SIDE, () => {
  hookTest('the timeout sends out, before the in of the return', { timers: { timeout_ms: 2000 } }, async (leader, standby, host) => {
    await stopAgent(host);
    await sees(leader, host, 'none');
    host.startAgent();
    await sees(leader, host, 'active');
    await syncHooks([leader, standby]);
    assert.match(callsOf(leader).join(), /^out bff-3 suspect>down,in bff-3 (down)?>active$/);
    assert.deepEqual(callsOf(standby), []);
  });

  hookTest('evict on a follower makes the leader send out', {}, async (leader, standby, host) => {
    await evict(host, standby);
    await assertCalls(leader, standby, ['out bff-3 suspect>down']);
  });

  hookTest('a gateway that was out already gets no second out', {}, async (leader, standby, host) => {
    await attempt(host, 'drain', 'web');
    await sees(leader, host, 'draining');
    await evict(host, leader);
    await assertCalls(leader, standby, ['out bff-3 active>draining']);
  });

  hookTest('a gateway that was only renamed gets no out', {}, async (leader, standby, host) => {
    await stopAgent(host);
    host.rename('bff-9');
    host.startAgent();
    await logs(leader, /gateway bff-3 left the pool \(bff-9 has the same URL\)/);
    await syncHooks([leader, standby]);
    assert.match(callsOf(leader).join(), /^in bff-9 >\w+$/);
  });

  hookTest('leave_on_terminate sends out, and for the leader its successor does', { leave_on_terminate: true },
    async (leader, standby, host) => {
      await stopAgent(host);
      await until("the leader's call", () => callsOf(leader).length > 0);
      await stopAgent(leader);
      await until("the successor's call", () => callsOf(standby).length > 0);
      await leader.hook.exited;
      assert.deepEqual([callsOf(leader), callsOf(standby)], [['out bff-3 active>down'], [`out ${leader.name} active>down`]]);
    });
});
