// A second run of glbpd-setup changes nothing, or completes a run that failed or was killed.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { eventually } from '../../support/wait.mjs';
import { openPort, runCommand } from './remedies.mjs';
import {
  changesNothing, doctorPrints, fails, firewall, inConfig, interrupt, refuses, RELOAD, restores, servesAtOldAddresses, setUp,
  setUpAtOnce, STOP_NGINX, succeeds, trial,
} from './trial.mjs';

const HEALTH_FILE = '/etc/nginx/conf.d/glbpd-health.conf';
const UNDONE = /^glbpd-setup: the changes of this run were undone\n$/m;
const NOT_HEARD = /10\.0\.0\.1 is set up, but its agent is not heard\. .*UDP port 3222 .* --key and --site are the same/;
const WORKS = /^nothing is wrong$/m;

const repeats = (host, options, ...patterns) => changesNothing(host, () => succeeds(host, options, /^This host is set up already/, ...patterns));

async function isUndone(host, options, ...patterns) {
  const output = await restores(host, () => fails(host, options, ...patterns, UNDONE));
  assert.equal(await host.root.run('ss -Hltn sport = :8008; nft list tables | grep glbp || true'), '');
  return output;
}

/** The handover reloads nginx once the check has failed, which would replace the worker that the command is looking at. */
const untilHandedOver = ({ root }) =>
  eventually(async () => assert.equal(JSON.parse(await root.run('glbpctl status --json')).groups[0].handover_pending, false));

/** Where a run can end: [program, arguments]. Each comes after the one before. */
const MOMENTS = [
  ['mv', '*glbpd-health.conf'], ['nginx', '*reload'], ['mv', '*/key'], ['mv', '*gateway.json'], ['systemctl', "'start glbpd'"],
  ['systemctl', "'start glbpd-handover'"], ['systemctl', "'start glbpd-forward'"], ['systemctl', "*' enable '*"],
];

describe('a second run', SIDE_BY_SIDE, () => {
  trial('changes nothing on a host that is healthy, drained, or edited by hand', { hosts: 2 }, async (hosts, site) => {
    const [host] = hosts;
    await setUp(hosts);
    await repeats(host, {}, WORKS);
    await repeats(host, { key: null, hosts: 'bff-2', site: 'https://shop.example.com:443/', unit: 'bff.service' }, WORKS);

    await host.root.run('glbpctl drain all --wait');
    await repeats(host, {}, /this gateway was drained manually/);
    await host.root.run('glbpctl undrain all --wait');

    await host.stopGateway();
    await host.startGateway(3001, '/up');
    await host.root.run(`sed -i 's|3000/health|3001/up|' ${HEALTH_FILE}; ${RELOAD}
      ${inConfig('s/"name": "web",/& "labels": { "rack": "a" },/')}; glbpctl reload; systemctl disable --now glbpd-handover`);
    const output = await repeats(host, {}, /^note: glbpd-handover is not running\. To use it, run: systemctl enable --now glbpd-handover$/m, WORKS);
    await host.startGateway(); // for the site's own location
    await runCommand(/To use it, run: (.*)/)(host, output);
    await servesAtOldAddresses(site);
  });

  trial('excuses a drain, but no other problem beside it', {}, async ([host, other], site) => {
    const DRAINED = /this gateway was drained manually/;
    const FAILS = /this host is set up, but doctor finds a problem/;
    await setUpAtOnce(site);
    // These add remarks to doctor's output, which are no problems.
    await host.root.run("echo 'flush ruleset' >/etc/nftables.conf; glbpctl drain all --wait");
    await other.root.run('systemctl stop glbpd-handover');
    await doctorPrints(host, 1, DRAINED, /^note: /m);
    await repeats(host, {}, DRAINED, /^note: /m, /in case you load this file/);

    await host.root.run('cp /etc/glbpd/gateway.json /run/good.json; echo } >>/etc/glbpd/gateway.json');
    await refuses(host, {}, /gateway\.json:\d+:\d+: .* Correct \/etc\/glbpd\/gateway\.json first/);
    await host.root.run('cp /run/good.json /etc/glbpd/gateway.json');

    await other.root.run(`${inConfig('s/"peers": \\[/& "bff-9",/')}; systemctl restart glbpd`);
    await eventually(async () => assert.match(await host.root.run('glbpctl members --json'), /"warns": true/));
    await fails(host, {}, DRAINED, /^bff-2: its agent reports a problem: run glbpctl doctor on that host$/m, FAILS);
  });

  trial('writes the nginx file again only if the agent still uses it', { hosts: 2 }, async (hosts, site) => {
    const [host] = hosts;
    await setUp(hosts);
    await restores(host, async () => {
      await host.root.run(`rm ${HEALTH_FILE}; ${RELOAD}`);
      await untilHandedOver(host);
      await succeeds(host, {}, /^wrote .*glbpd-health\.conf$/m, WORKS);
    });
    await site.each(({ root }) => root.run(`${inConfig('s/8008/3000/')}; glbpctl reload; rm ${HEALTH_FILE}; ${RELOAD}`));
    await repeats(host, {}, WORKS);
  });

  trial('is not stopped by a host that is down, unlike --check', { hosts: 2 }, async ([host, other]) => {
    await succeeds(host);
    await other.root.run(STOP_NGINX);
    await repeats(host, {}, /Run the same command on: 10\.0\.0\.2$/m);
    await refuses(host, { check: true }, /10\.0\.0\.2 does not serve/);
  });

  trial('refuses an argument that contradicts a file', { hosts: 2 }, async ([host]) => {
    await succeeds(host);
    const inNginxFile = (option, given, found) => new RegExp(`${option} gives ${given}, but ${HEALTH_FILE} has ${found}: correct the argument, or edit the file`);
    await host.root.run('openssl rand -hex 32 >/run/other-key');
    await refuses(host, { key: '/run/other-key' }, /--key differs from \/etc\/glbpd\/key: leave out --key/);
    await refuses(host, { port: '8009' }, inNginxFile('--port', 8009, 8008));
    await refuses(host, { health: 'http://127.0.0.1:3000/up' }, inNginxFile('--health', '.*/up', '.*/health'));
    await refuses(host, { site: 'http://shop.example.com' }, inNginxFile('--site', 'http', 'https'));
    await refuses(host, { site: 'http://www.example.com' }, inNginxFile('--site', 'www.example.com', 'shop.example.com'), /gives http,/);
  });

  trial('completes a run that was killed at any step', { hosts: 2 }, async ([first, host]) => {
    await succeeds(first);
    for (const moment of MOMENTS) {
      const { code, output } = await interrupt(host, 'KILL', ...moment);
      assert.equal(code, 137, output);
    }
    await succeeds(host, {}, WORKS);
    await host.root.run(`for unit in glbpd glbpd-{forward,handover,drain@bff}; do systemctl is-enabled $unit; systemctl is-active $unit; done
      test -z "$(find /etc/glbpd /etc/nginx -name '*.new')"`);
  });

  // ---- A failure is undone, and the next run works ----

  trial('works after a failure: the key is another, so the forwarder never starts', { hosts: 2 }, async ([first, host]) => {
    await succeeds(first);
    await host.root.run('openssl rand -hex 32 >/run/other-key');
    await isUndone(host, { key: '/run/other-key' }, NOT_HEARD, /key 1 is not the same there and here/);
    await host.root.run('test ! -e /run/glbpd-forward');
    await succeeds(host, {}, WORKS);
  });

  trial('works after a failure: UDP port 3222 is closed', { hosts: 2 }, async ([first, host], site) => {
    await succeeds(first);
    await host.root.run(firewall('udp dport 3222'));
    await openPort('udp', /that UDP port (\d+) is open/)(host, await isUndone(host, {}, NOT_HEARD));
    await succeeds(host, {}, WORKS);
    await servesAtOldAddresses(site);
  });

  trial('works after a failure: the host has the name of another', { hosts: 2 }, async ([first, host]) => {
    await succeeds(first);
    await host.root.run('hostname bff-1');
    await isUndone(host, {}, /duplicate node name bff-1, .* new host name/);
    await host.root.run('hostname bff-2');
    await succeeds(host, {}, WORKS);
  });

  trial('works after a failure: nginx refuses the new file', { hosts: 2, before: 'echo \'limit_req_zone $uri zone=glbpd_health_rate:1m rate=1r/s;\' >/etc/nginx/conf.d/a.conf' }, async ([host]) => {
    await isUndone(host, {}, /nginx refuses .*glbpd-health\.conf: .*already bound/);
    await host.root.run(`rm /etc/nginx/conf.d/a.conf; ${RELOAD}`);
    await succeeds(host);
  });

  trial('works after a failure: the forwarder refuses an address at which another machine serves the site', {}, async ([host, , other]) => {
    await isUndone(host, { hosts: '10.0.0.2', address: '10.0.0.3' }, /in use by another machine/, /glbpd-forward did not start/);
    await succeeds(host, { hosts: other.name });
    await doctorPrints(host, 1, /peer 10\.0\.0\.3 port 3222 has (not|never) responded.*run glbpd there/);
  });

  trial('works after a failure: the operator interrupts it, on a host whose agent ran with the sample', { hosts: 2 }, async ([host]) => {
    await host.root.run('install -o glbpd -m 400 /run/logs/key /etc/glbpd && systemctl start glbpd');
    await restores(host, async () => assert.match((await interrupt(host, 'TERM', 'systemctl', "'start glbpd-forward'")).output, UNDONE));
    await succeeds(host, {}, /^wrote \/etc\/glbpd\/gateway\.json\nstarted glbpd$/m);
  });
});
