// How glbpd-setup asks the running agent whether it hears another host. tests/system/mistakes runs the whole command.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { GLBPCTL } from '../../support/cluster/cluster.mjs';
import { ip4 } from '../../support/cluster/net.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { eventually } from '../../support/wait.mjs';

/**
 * @param {{ config: { control: string } }} host
 * @param {string} ip
 * @param {string} [rewording] a script for sed, which edits what glbpctl prints
 * @returns {boolean}
 */
function hears(host, ip, rewording = '') {
  const { status, stderr } = spawnSync('sh', ['-euc', `. deploy/install/setup/verify.sh
    glbpctl() { "$PROGRAM" --socket "$SOCKET" "$@" | sed "$REWORDING"; }
    hears ${ip}`], { encoding: 'utf8', env: { ...process.env, PROGRAM: GLBPCTL, SOCKET: host.config.control, REWORDING: rewording } });
  assert.equal(stderr, '');
  return status === 0;
}

clusterTest('the setup hears a peer however the table of members is worded', { n: 2 }, async ({ hosts: [host, peer] }) => {
  await eventually(() => assert.ok(hears(host, ip4(peer.i), 's/directly/at first hand/')));
});

clusterTest('the setup hears only the live agent at exactly that address', { n: 3 }, async ({ hosts: [host, live, lost] }) => {
  await eventually(() => assert.ok(hears(host, ip4(live.i)) && hears(host, ip4(lost.i))));
  for (const ip of [ip4(host.i), `${ip4(live.i)}0`, ip4(live.i).slice(1)]) assert.equal(hears(host, ip), false, ip);

  lost.crash();
  await eventually(() => assert.deepEqual([live, lost].map(({ i }) => hears(host, ip4(i))), [true, false]));

  host.crash();
  await host.agent.exited;
  assert.equal(hears(host, ip4(live.i)), false);
});
