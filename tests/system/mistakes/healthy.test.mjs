// The controls of mistakes.test.mjs: doctor stays quiet about healthy clusters, however unusual.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { dirname } from 'node:path';
import { describe } from 'node:test';
import { run } from '../../support/cluster/sh.mjs';
import { readPage } from '../../support/markdown.mjs';
import { eventually } from '../../support/wait.mjs';
import { check, doctorPrints, trial } from './trial.mjs';

const RELEASE = '6423773b';
const skip = spawnSync('git', ['cat-file', '-e', RELEASE]).status !== 0 && `${RELEASE} is not in this checkout's history`;

/** The agent and the units are those of 0.9.0, with that version's setup. `glbpctl doctor` is the current one. */
const VERSION_0_9 = {
  skip,
  before(host) {
    const programs = dirname(run('tests/system/compat/build-release', [RELEASE]).trim());
    return host.root.run(`mkdir /run/old; cp '${programs}'/{glbpd,glbpctl} /run/old; ln -sf /run/old/glbpd /usr/local/bin`);
  },
  typo: 's|{ "url": "tls:.* }|"tcp://127.0.0.1:443"|; s/ glbpd-handover//; s|^apt |sed -i "s,@[A-Z_]*@,/run/old," /run/units/*; &|',
};

/** It is not repeated, so a false problem fails the test even if it would pass. */
async function assertDoctorIsQuiet(host) {
  assert.doesNotMatch(await host.root.run('glbpctl doctor'), /^note:/m);
}

async function isQuiet(site, failure) {
  assert.equal(failure, null, failure?.output);
  await site.each(assertDoctorIsQuiet);
}

async function passesStep5(site, failure) {
  await isQuiet(site, failure);
  const [expected] = readPage('docs/setup.md').section(/^5\. /).codes('text');
  await eventually(async () => {
    const { code, output } = await check(site);
    assert.equal(code, 0, output);
    assert.ok(output.includes(expected.replace('3 hosts', `${site.hosts.length} hosts`)), output);
  });
}

async function staysQuietDuringRestarts(site, failure) {
  await isQuiet(site, failure);
  const [bff1, , bff3] = site.hosts;
  const restart = (unit) => bff3.root.run(`systemctl stop ${unit}; sleep 1; systemctl start ${unit}`);
  await Promise.all([restart('glbpd-forward'), assertDoctorIsQuiet(bff1)]);

  const sampled = bff1.root.run('for _ in {1..60}; do glbpctl status --json; sleep 0.1; done');
  for (let restarts = 0; restarts < 3; restarts++) await restart('glbpd');
  assert.doesNotMatch(await sampled, /peer_no_forwarder|peer_unproven/);
}

/** As in 0.9.0, the hosts that probe warn that they cannot verify the URLs. Nothing is added to that. */
async function addsNothing(site, failure) {
  assert.equal(failure, null, failure?.output);
  await site.each(async (host) => {
    const { state } = await eventually(async () => {
      const [group] = JSON.parse(await host.root.run('glbpctl status --json')).groups;
      assert.deepEqual(group.gateways.map(({ probe }) => probe), Array(3).fill('unreachable'));
      return group;
    });
    await doctorPrints(host, ...state === 'Listen' ? [0, /^nothing is wrong\n$/] : [1, /^(.* does not respond as expected, .*\n)+$/]);
  });
}

describe('a healthy cluster is quiet', { concurrency: 3 }, () => {
  trial('three hosts', {}, passesStep5);
  trial('two hosts', { hosts: 2, edit: (script) => script.replace(', "bff-3"', '') }, passesStep5);
  trial('steps 3 and 4 are repeated', { edit: (script) => script.includes('genkey') ? script : script + script }, passesStep5);
  trial('a forwarder restarts, and then an agent', {}, staysQuietDuringRestarts);
  trial("no handover, and no sign of nginx's master process", { typo: 's/ glbpd-handover//', after: 'rm /run/nginx.pid' }, isQuiet);
  trial("a host's own name in transport.peers does not resolve there", {
    on: [1], typo: 's/\\[ "bff-1"/[ "bff-1.internal"/',
  }, isQuiet);
  trial('a cloud, where step 4 does not apply', { omit: [4] }, isQuiet);
  trial('a NAT, whose public addresses the hosts cannot reach', {
    omit: [4],
    typo: 's/}:8008/}.example.com:8008/',
    before: `sed -i -E 's/^10.0.0.([0-9]) (\\S+)/203.0.113.\\1 \\2\\n10.0.0.\\1/' /etc/hosts
      nft 'table inet nat { chain out { type filter hook output priority 0; ip daddr 203.0.113.0/24 drop; }; }'`,
  }, addsNothing);
  trial('a cluster of 0.9.0', VERSION_0_9, passesStep5);
  trial('two hosts of 0.9.0 beside a current one', { ...VERSION_0_9, on: [2, 3] }, passesStep5);
});
