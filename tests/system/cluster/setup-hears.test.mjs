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
 * @returns {boolean}
 */
function hears(host, ip) {
  const { status, stderr } = spawnSync('sh', ['-euc', `for part in lists reader verify; do . deploy/install/setup/$part.sh; done
    work=$(mktemp -d); trap 'rm -r "$work"' EXIT
    glbpctl() { "$PROGRAM" "$@"; }
    hears ${ip}`], { encoding: 'utf8', env: { ...process.env, PROGRAM: GLBPCTL, GLBPD_CONTROL: host.config.control } });
  assert.equal(stderr, '');
  return status === 0;
}

clusterTest('the setup hears only the live agent at exactly that address', { n: 3 }, async ({ hosts: [host, live, lost] }) => {
  await eventually(() => assert.ok(hears(host, ip4(live.i)) && hears(host, ip4(lost.i))));
  for (const ip of [ip4(host.i), `${ip4(live.i)}0`, ip4(live.i).slice(1)]) assert.equal(hears(host, ip), false, ip);

  lost.crash();
  await eventually(() => assert.deepEqual([live, lost].map(({ i }) => hears(host, ip4(i))), [true, false]));

  host.crash();
  await host.agent.exited;
  assert.equal(hears(host, ip4(live.i)), false);
});
