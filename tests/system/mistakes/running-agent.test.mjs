// glbpd-setup gives a virtual address to hosts whose agents run already.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { codeBlock } from '../../support/manual.mjs';
import { eventually } from '../../support/wait.mjs';
import { runCommand } from './remedies.mjs';
import {
  changesNothing, fails, hostsBehindAddress, inConfig, inSiteFile, refuses, RELOAD, restores, servesAtOldAddresses, setUp, STOP_NGINX, succeeds,
  trial,
} from './trial.mjs';

const SETTINGS = '"addresses": [ "10.0.0.101" ], "ports": [ 80, 443 ]';
const addToGroup = (settings) => inConfig(`s/"name": "web",/& ${settings},/`);
const agentPids = (site) => site.each(({ root }) => root.run('cat /run/glbpd.pid'));

/** Leaves what docs/tutorial.md leaves. */
async function startAgents(site) {
  const config = codeBlock('tutorial-config');
  await site.each(async (host) => {
    await host.install();
    await host.root.save(config, '/etc/glbpd/gateway.json');
    await host.root.run('systemctl enable --now glbpd');
  });
  await site.each((host) => host.untilWeights(site.hosts.map(() => 100)));
}

describe('a running agent gets the address', SIDE_BY_SIDE, () => {
  trial('a cluster of docs/tutorial.md needs no edit, and every host serves the address', {}, async ([bff1, bff2, bff3], site) => {
    await startAgents(site);
    const pids = await agentPids(site);
    await changesNothing(bff1, () => succeeds(bff1, { check: true }, /addresses: add "10\.0\.0\.101"/, /checks: add .*tls:/, /^would start glbpd-forward$/m));
    await succeeds(bff1, {}, /^This host is ready\. Run the same command on: 10\.0\.0\.2 10\.0\.0\.3$/m);
    await fails(bff1, {}, /^This host is set up already/, /only bff-1 serves its virtual addresses/);
    await succeeds(bff2, {}, /^This host is ready\. Run the same command on: 10\.0\.0\.3$/m);
    await succeeds(bff3, {}, /^web: the relay path through 3 hosts works\nnothing is wrong$/m);
    for (const origin of ['https://shop.example.com', 'http://shop.example.com'])
      assert.deepEqual(await hostsBehindAddress(site, origin), ['bff-1', 'bff-2', 'bff-3']);
    assert.deepEqual(await agentPids(site), pids);

    await bff3.root.run(STOP_NGINX);
    await eventually(async () => assert.deepEqual(await hostsBehindAddress(site), ['bff-1', 'bff-2']));
  });

  trial('a file that the agent does not load stops the command, and the pool stays', { hosts: 2 }, async ([host], site) => {
    await startAgents(site);
    await host.root.run('cp /etc/glbpd/gateway.json /run/original.json');
    const edit = (script) => host.root.run(`cp /run/original.json /etc/glbpd/gateway.json; ${script}`);

    await edit(addToGroup(`${SETTINGS}, "wieght": 50`));
    await refuses(host, {}, /wieght.*unknown setting/);
    await host.untilWeights([100, 100]);

    await edit(`${addToGroup(SETTINGS)}; ${inConfig('s/"web"/"shop"/')}`);
    const output = await restores(host, () => fails(host, {}, /^group web .*restart the agent/m, /the agent does not have 10\.0\.0\.101 after a reload/));
    await host.untilWeights([100, 100]);
    await runCommand(/run (systemctl restart glbpd);/)(host, output);
    await servesAtOldAddresses(site);

    await edit(`${addToGroup('"addresses": [ "10.0.0.101" ]')}; ${inConfig('s/"port": 3000,//')}`);
    await succeeds(host, { check: true }, /^note: .* has no "ports", so one host gets all connections .* "ports": \[ 80, 443 \]$/m);
    await edit(addToGroup('"addresses": [ "10.0.0.101" ], "ports": [ 80, 8443 ]'));
    await succeeds(host, { check: true }, /^ {2}groups\[0\]\.ports: add 443$/m);
  });

  trial('hosts that were set up without an address get one, even if the operator has written it into the file', { hosts: 2 }, async (hosts, site) => {
    await setUp(hosts, { address: 'none' });
    await succeeds(hosts[0], {}, /^started glbpd-forward\nThis host is ready\. Run the same command on: 10\.0\.0\.2$/m);
    await hosts[1].root.run(addToGroup(SETTINGS));
    await succeeds(hosts[1], {}, /^started glbpd-forward$/m, /^nothing is wrong$/m);
    await eventually(async () => assert.deepEqual(await hostsBehindAddress(site), ['bff-1', 'bff-2']));
    await site.each(({ root }) => root.run('systemctl is-enabled glbpd-forward'));
    assert.doesNotMatch(await succeeds(hosts[0], {}, /^nothing is wrong$/m), /^note:/m);

    await hosts[0].root.run('systemctl disable glbpd-forward');
    const output = await succeeds(hosts[0], {}, /^note: glbpd-forward is running, but is not enabled\..* systemctl enable glbpd-forward$/m);
    await runCommand(/after a reboot, run: (.*)/)(hosts[0], output);
    await hosts[0].root.run('systemctl is-enabled glbpd-forward');
    await servesAtOldAddresses(site);
  });

  trial('a host that was set up without an address checks the new one before it starts the forwarder', { hosts: 2 }, async ([host]) => {
    await succeeds(host, { address: 'none' });
    await refuses(host, { address: '10.0.9.101' }, /10\.0\.9\.101 is not in the subnet/);

    await host.root.save('server { listen 80 default_server; }\n', '/etc/nginx/conf.d/default.conf');
    await host.root.run(`${inSiteFile('s/listen 80/listen 10.0.0.1:80/')}; ${RELOAD}`);
    await refuses(host, {}, /because of "listen 10\.0\.0\.1:80"/);
  });

  trial('a cluster of docs/tutorial.md with the drain unit is set up like any other', {}, async (hosts, site) => {
    await startAgents(site);
    await site.each(({ root }) => root.run('systemctl enable --now glbpd-drain@bff'));
    await succeeds(hosts[0], {}, /^started glbpd-forward\nThis host is ready\. Run the same command on: 10\.0\.0\.2 10\.0\.0\.3$/m);
    assert.match(await setUp(hosts.slice(1)), /^nothing is wrong$/m);
    await site.each(({ root }) => root.run('systemctl is-enabled glbpd-handover && systemctl is-enabled glbpd-forward'));
    assert.deepEqual(await hostsBehindAddress(site), ['bff-1', 'bff-2', 'bff-3']);
  });

  trial('a second run asks doctor, although a peer runs no forwarder', { hosts: 2 }, async ([host], site) => {
    await startAgents(site);
    await succeeds(host, {}, /Run the same command on: 10\.0\.0\.2$/m);
    await fails(host, {}, /^This host is set up already/m, /only bff-1 serves its virtual addresses/, /doctor finds a problem/);
  });
});
