// What goes wrong after glbpd-setup has run, on one host or on all: doctor must notice it, and a remedy that concerns nginx,
// a firewall or a unit must do no harm. healthy.test.mjs has the controls.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { followListenSection, openPort, printed, renewCertificate, runCommand, withNeighbour } from './remedies.mjs';
import { shareCluster } from './shared-trial.mjs';
import {
  doctorPrints, fails, firewall, inConfig, inSiteFile, isRepaired, RELOAD, setUp, setUpAtOnce, STOP_NGINX, trial, untilDiagnosed, useCertificate,
} from './trial.mjs';

const ONE = [3];
const TWO = [2, 3];
const ALL = [1, 2, 3];

const HEALTH_FILE = '/etc/nginx/conf.d/glbpd-health.conf';
const reconfigure = (script) => `${inConfig(script)}; systemctl restart glbpd`;
const listenOn = (address) => `${STOP_NGINX}; ${inSiteFile(`s/listen 443/listen ${address}:443/`)}; nginx`;
const replaceCertificate = (name) => `${useCertificate(name)}; ${RELOAD}`;
const inHealthFile = (script) => `sed -i '${script}' ${HEALTH_FILE}; ${RELOAD}`;
const DROP_ADDRESSES = `systemctl disable --now glbpd-forward glbpd-handover; ${reconfigure('/"addresses":/d; /"ports":/d')}`;

// ---- What must happen. Each function returns a judge of the hosts, which resolves with what doctor printed. ----

const doctorSays = (...patterns) => (hosts) => doctorPrints(hosts[0], 1, ...patterns);

/** Whichever hosts are the leader and the standby. */
const everyDoctorSays = (...patterns) => (hosts) => Promise.all(hosts.map((host) => doctorPrints(host, 1, ...patterns)));

/** doctor on bff-1 names bff-3, where doctor prints the pattern. */
const doctorRefers = (pattern) => (hosts) => Promise.all([
  doctorPrints(hosts[0], 1, /bff-3.*run glbpctl doctor on that host/), doctorPrints(hosts[2], 1, pattern),
]);

/** For what may be intended, or is no fault. */
const doctorNotes = (pattern) => (hosts) => doctorPrints(hosts[0], 0, pattern);

const NO_HEALTH_FILE = /connection refused\): nothing listens on port 8008, which nginx opens for the setup's glbpd-health\.conf/;
const NOT_ON_LOOPBACK = /127\.0\.0\.1:443 .* nothing listens on port 443 of that address; .* listen on all addresses/;
const UNRESOLVED = /the name bff-9 in transport\.peers does not resolve: add it to DNS/;
const UNKNOWN_NAME = /the URL of bff-3 is http:\/\/web-3:8008, but that name does not resolve here: add it to DNS/;
const NO_BFF = /is down \(502.*start the gateway; if it runs/;
const NO_ROUTE = /is down \(404.*no such path/;
const GETS_PAGE = /gets an HTML page, so it may pass while the gateway is down/;
const PORT_8080 = /127\.0\.0\.1:8080: Address already in use; .* choose another port/;
const OTHER_NAME = /gets a certificate that does not cover shop\.example\.com: install/;
const closed = (number) => new RegExp(`cannot reach bff-${number} at http://10.0.0.${number}:8008, .*: open TCP port 8008 between the hosts`);
const noForwarder = (node) => new RegExp(`${node} runs no forwarder, .*: run systemctl .* glbpd-forward there`);

async function takePort8080(host) {
  await host.root.run('systemctl stop glbpd');
  await host.startGateway(8080);
  await host.root.run('systemctl start glbpd');
}

// ---- The remedies ----

/** @type {import('./remedies.mjs').Remedy} */
const restoreHealthFile = ({ root }, output) => root.run(`cp /run/health.conf ${printed(output, /such as (\S+), and reload/)}/glbpd-health.conf; ${RELOAD}`);

/** @type {import('./remedies.mjs').Remedy} */
function restoreAddresses({ root }, output) {
  const values = { addresses: '[ "10.0.0.101" ]', ports: '[ 80, 443 ]' };
  const settings = printed(output, /set the same groups\[\]\.(.*?)(?: there)?, restart glbpd/).split(' and ').map((name) => `"${name}": ${values[name]},`);
  return root.run(`${reconfigure(`s/"name": "web",/& ${settings.join(' ')}/`)}; ${printed(output, /restart glbpd, and run (.*)/)}`);
}

const routeToHealth = ({ root }) => root.run(inHealthFile('s|proxy_pass [^;]*|proxy_pass http://127.0.0.1:3000/health|'));

/**
 * [name, script or function of a host, then pairs of hosts and judge]. The mistake spreads: each pair adds hosts to those before.
 * A function at the end is the remedy, which is then followed on those hosts.
 */
const MISTAKES = [
  // ---- The network ----
  ['UDP port 3222 is closed, and the agent restarts', `systemctl stop glbpd; ${firewall('udp dport 3222')}; systemctl start glbpd`,
    [ONE, doctorSays(/the agent of bff-3 has shut down.*; if the agent runs again, open UDP port 3222/)],
    // bff-1 hears the goodbye of bff-2 only if that agent stops first.
    [ALL, doctorSays(/the agent of bff-2 (is silent|has shut down).*open UDP port 3222/)],
    openPort('udp', /open UDP port (\d+)/)],
  ['TCP port 8008 is closed', firewall('tcp dport 8008'),
    [ONE, doctorSays(/http:\/\/10\.0\.0\.3:8008 has stopped responding to the other hosts: on that host, check the firewall/)],
    openPort('tcp', /:(\d+) has stopped responding/)],
  ['TCP port 443 is closed', firewall('tcp dport 443'),
    [ONE, doctorSays(/bff-3: does not accept connections on TCP port 443 .*: open that port in its firewall/)], openPort('tcp', /on TCP port (\d+)/)],

  // ---- nginx and the BFF ----
  ["nginx listens only on the host's address", (host) => host.root.run(`${STOP_NGINX}; ${withNeighbour(host, 443)}; nginx`),
    [ONE, doctorRefers(NOT_ON_LOOPBACK)], [ALL, doctorSays(NOT_ON_LOOPBACK)], followListenSection],
  ['nginx listens only on loopback', listenOn('127.0.0.1'),
    [ONE, doctorSays(/bff-3 refuses connections to 10\.0\.0\.101 port 443.* on the wildcard address/)],
    ({ root }) => root.run(`${STOP_NGINX}; ${inSiteFile('s/listen 80;/& listen 443 ssl;/')}; nginx`)],
  ['the certificate has expired', replaceCertificate('expired'),
    [ONE, doctorSays(/the certificate of bff-3 has expired, so it gets no new traffic: on that host, renew it/)],
    [ALL, doctorSays(/certificate for shop\.example\.com expired on 2020-04-01.*renew it/)], renewCertificate],
  ['the certificate is for another name', replaceCertificate('other-name'), [ONE, doctorRefers(OTHER_NAME)], [ALL, doctorSays(OTHER_NAME)],
    renewCertificate],
  ['the BFF does not run', (host) => host.stopGateway(), [ONE, doctorRefers(NO_BFF)], [ALL, doctorSays(NO_BFF)]],
  ['the health file is deleted', `mv ${HEALTH_FILE} /run/health.conf; ${RELOAD}`,
    [ONE, doctorRefers(NO_HEALTH_FILE)], [ALL, doctorSays(NO_HEALTH_FILE)], restoreHealthFile],
  ['the health file names a route that the BFF lacks', inHealthFile('s|3000/health|3000/healthz|'),
    [ONE, doctorRefers(NO_ROUTE)], [ALL, doctorSays(NO_ROUTE)]],
  ["the health file leads to the site's page", inHealthFile('s|3000/health|80/health|'),
    [ONE, doctorRefers(GETS_PAGE)], [ALL, doctorSays(GETS_PAGE)], routeToHealth],

  // ---- The agent ----
  ['a name in transport.peers does not resolve', reconfigure('s/"peers": \\[/& "bff-9",/'), [ONE, doctorRefers(UNRESOLVED)], [ALL, doctorSays(UNRESOLVED)]],
  ['the URL has a name that the others do not know', reconfigure('s|"port": 8008|"url": "http://web-3:8008"|'), [ONE, doctorSays(UNKNOWN_NAME)]],
  ['the key is replaced', 'openssl rand -hex 32 >/etc/glbpd/key; systemctl restart glbpd',
    [ONE, doctorSays(/10\.0\.0\.3 .*key 1 is not the same there and here: copy/)]],
  ['another service takes port 8080', takePort8080, [ONE, doctorRefers(PORT_8080)], [ALL, doctorSays(PORT_8080)]],

  // ---- The address ----
  ['the forwarder is disabled', 'systemctl disable --now glbpd-forward; systemctl restart glbpd',
    [ONE, doctorSays(noForwarder('bff-3'))], [TWO, doctorSays(noForwarder('bff-2'), noForwarder('bff-3'))],
    [ALL, doctorSays(/no forwarder is running .*: run systemctl enable glbpd-forward/, noForwarder('bff-2'))],
    runCommand(/run (systemctl [^;]*) there/)],
  ['the group is renamed while the forwarder runs', reconfigure('s/"name": "web"/"name": "shop"/'),
    [ALL, doctorSays(/no forwarder is running/)], runCommand(/no forwarder is running .*: run (systemctl [^;]*);/)],
  ['the group gets another ID while the forwarder runs', reconfigure('s/"name": "web",/& "id": 7,/'),
    [ALL, doctorSays(/nftables rules of group web are missing/)], runCommand(/changed the group's id, run (.*)/)],
  ['the handover is disabled', 'systemctl disable --now glbpd-handover',
    [ONE, doctorNotes(/note: web: glbpd-handover does not run on bff-3\. .* enable --now glbpd-handover/)],
    [ALL, doctorNotes(/note: web: glbpd-handover does not run on bff-1, bff-2, bff-3\./)], runCommand(/run (systemctl .*) there/)],
  ['the address is removed', DROP_ADDRESSES,
    [ONE, doctorNotes(/note: web: the virtual addresses send no connections to bff-3\. .* systemctl restart glbpd-forward/)],
    [TWO, everyDoctorSays(/only bff-1 serves its virtual addresses, so they cannot fail over: on bff-\d, bff-\d, set the same groups\[\]\.addresses/)],
    restoreAddresses],
];

const sharedTrial = shareCluster({}, setUpAtOnce);

describe('a mistake after the setup is not silent', SIDE_BY_SIDE, () => {
  for (const [name, action, ...stages] of MISTAKES) {
    const remedy = typeof stages.at(-1) === 'function' && stages.pop();
    sharedTrial(name, async (hosts, site) => {
      await doctorPrints(hosts[0], 0, /the relay path through 3 hosts works/);
      let affected = [];
      const outputs = [];
      for (const [numbers, judge] of stages) {
        const added = hosts.filter(({ number }) => numbers.includes(number) && !affected.includes(number));
        await Promise.all(added.map((host) => typeof action === 'string' ? host.root.run(action) : action(host)));
        outputs.push(await judge(hosts));
        affected = numbers;
      }
      if (!remedy) return;
      for (const number of affected) await remedy(hosts[number - 1], outputs.flat().join(''));
      await isRepaired(site);
    });
  }

  trial('TCP port 8008 is closed on all hosts, and the agents restart', { options: { address: 'none' } }, async (hosts, site) => {
    await setUpAtOnce(site);
    await site.each(({ root }) => root.run(`systemctl stop glbpd; ${firewall('tcp dport 8008')}`));
    await site.each(({ root }) => root.run('systemctl start glbpd'));
    const [output] = await everyDoctorSays(closed(1), closed(2), closed(3))(hosts);
    await site.each((host) => openPort('tcp', /open TCP port (\d+)/)(host, output));
    await isRepaired(site);
  });

  trial('the last host gets another address', {}, async ([bff1, bff2, bff3]) => {
    await setUp([bff1, bff2]);
    await fails(bff3, { address: '10.0.0.102' }, /different list of addresses; use the same list/, /this host is set up, but doctor finds a problem/);
    await doctorPrints(bff1, 1, /bff-3 has a different list of addresses; use the same list/);
  });

  trial('a clone has the name of its original', { options: { address: 'none' } }, async (hosts) => {
    await setUp(hosts.slice(0, 2));
    await hosts[1].root.run(`tar -cPf /run/logs/disk /etc/glbpd ${HEALTH_FILE}`);
    await hosts[2].root.run(`tar -xPf /run/logs/disk; hostname bff-2; ${RELOAD}; systemctl start glbpd`);
    // Which host sees the duplicate depends on which one leads. A host that does not see it refers to another.
    await doctorPrints(hosts[0], 1, /two hosts use the node name bff-2|run glbpctl doctor (there|on that host)/);
    await untilDiagnosed(async () => {
      const results = await Promise.all(hosts.map(({ root }) => root.attempt('glbpctl doctor')));
      assert.match(results.map(({ output }) => output).join(''), /(duplicate|two hosts use the) node name bff-2, .* new host name/);
    });
  });

  // bff-1 runs `glbpctl apply --all`, with a file as the entry.
  trial('the handover is disabled beside DNS records', { options: { address: 'none' } }, async ([host], site) => {
    await setUpAtOnce(site);
    await site.each(({ root }) => root.run(`systemctl disable --now glbpd-handover
      ${inConfig('s/"name": "web",/& "labels": { "ip": "${HOSTNAME}" },/')}; glbpctl reload`));
    await host.root.save('#!/bin/sh\nif [ $1 = get ]; then cat /run/records; else shift; echo "$@" >/run/records; fi\n', '/usr/local/bin/records');
    await host.root.run('chmod +x /usr/local/bin/records; echo bff-1 >/run/records');
    host.root.start('runner', 'exec glbpctl apply web --all ip /usr/local/bin/records');
    await doctorPrints(host, 0, /note: web: glbpd-handover does not run on bff-1, bff-2, bff-3\./);
  });
});
