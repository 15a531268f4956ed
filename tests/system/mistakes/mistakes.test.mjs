// Omits or spoils each step and each prerequisite of docs/setup.md, on one host and on all. No mistake may be silent.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { eventually } from '../../support/wait.mjs';
import { blocksOf, pasteAndSucceed } from '../recipes/first-page.mjs';
import { check, doctorPrints, trial } from './trial.mjs';

const ONE = [3];

const firewall = (match) => `nft 'table inet firewall { chain input { type filter hook input priority 0; iifname eth0 ${match} drop; }; }'`;
const inSiteFile = (script) => `sed -i '${script}' /etc/nginx/conf.d/shop.conf`;
const useCertificate = (name) => `cp /run/logs/${name}.pem /etc/nginx/site.pem`;

// ---- What must happen. Each function returns the judge of a trial. ----

/** That step fails where it is typed. */
const stepFails = (step, pattern) => (site, failure) => {
  assert.equal(failure?.step, step, failure?.output);
  assert.match(failure.output, pattern);
};

/** The steps pass, and `judge` applies. */
const afterSteps = (judge) => (site, failure) => {
  assert.equal(failure, null, failure?.output);
  return judge(site);
};

const doctorSays = (...patterns) => afterSteps(({ hosts }) => doctorPrints(hosts[0], 1, ...patterns));

/** Whichever hosts are the leader and the standby. */
const everyDoctorSays = (...patterns) => afterSteps((site) => site.each((host) => doctorPrints(host, 1, ...patterns)));

/** doctor on bff-1 names bff-3, where doctor prints the pattern. */
const doctorRefers = (pattern) => afterSteps(({ hosts }) => Promise.all([
  doctorPrints(hosts[0], 1, /bff-3.*run glbpctl doctor on that host/), doctorPrints(hosts[2], 1, pattern),
]));

/** For what may be intended, or is no fault. */
const doctorNotes = (pattern) => afterSteps(({ hosts }) => doctorPrints(hosts[0], 0, pattern));

/** doctor cannot know, but the request of step 5 fails. */
const requestFails = (pattern) => afterSteps(async (site) => {
  const { code, output } = await check(site);
  assert.equal(code, 1, output);
  assert.match(output, pattern);
});

/** Step 4 fails too, and advises to run doctor, if another forwarder has taken the address by then. */
const clusterIsSplit = (pattern) => (site, failure) => {
  if (failure) stepFails(4, /in use by another cluster .* run glbpctl doctor if that host should be in this pool/)(site, failure);
  return doctorPrints(site.hosts[0], 1, pattern);
};

/** Step 3 has installed nothing, and works with another port, also when it is repeated. */
async function portIsTaken(site, failure) {
  stepFails(3, /Port 8008 is taken on bff-\d\. Replace 8008 in glbpd-health\.conf, in gateway\.json/)(site, failure);
  await site.each((host) => host.root.run('test ! -e /etc/nginx/conf.d/glbpd-health.conf'));
  const install = blocksOf(3).at(-1).replaceAll('8008', '8009');
  await pasteAndSucceed(site, `sed -i s/8008/8009/ glbpd-health.conf gateway.json\n${install}${install}`);
  await eventually(() => site.hosts[0].untilWeights([100, 100, 100]));
  await doctorPrints(site.hosts[0], 0);
}

const NO_HEALTH_FILE = /connection refused\): nothing listens on port 8008, which nginx opens for the setup's glbpd-health\.conf/;
const NOT_ON_LOOPBACK = /127\.0\.0\.1:443 .* nothing listens on port 443 of that address; .* listen on all addresses/;
const UNRESOLVED = /the name bff-2 in transport\.peers does not resolve: add it to DNS/;
const UNKNOWN_NAME = /the URL of web-3 is http:\/\/web-3:8008, but that name does not resolve here: add it to DNS/;
const NO_BFF = /is down \(502.*start the gateway; if it runs/;
const NO_ROUTE = /is down \(404.*no such path/;
const GETS_PAGE = /gets an HTML page, so it may pass while the gateway is down/;
const PORT_8080 = /127\.0\.0\.1:8080: Address already in use; .* choose another port/;
const OTHER_NAME = /gets a certificate that does not cover shop\.example\.com: install/;
const closed = (node) => new RegExp(`cannot reach ${node} at http://${node}:8008, .*: open TCP port 8008 between the hosts`);
const noForwarder = (node) => new RegExp(`${node} runs no forwarder, .*: run systemctl enable --now glbpd-forward there`);

/** Each applies to bff-3, and then to all hosts: [name, variation, judge for one, judge for all]. */
const MISTAKES = [
  // ---- The prerequisites ----
  ['the name of a host does not resolve', { before: "sed -i '/^10.0.0.2 /d' /etc/hosts" },
    doctorRefers(UNRESOLVED), doctorSays(UNRESOLVED)],
  ['the host name is not the one that the others know', { before: 'hostname web-$(hostname | tr -dc 0-9)' },
    doctorSays(UNKNOWN_NAME), doctorSays(UNKNOWN_NAME)],
  ['UDP port 3222 is closed', { before: firewall('udp dport 3222') }, clusterIsSplit(/10\.0\.0\.3 cannot join, .*: let its firewall accept UDP port 3222/), clusterIsSplit(/allow UDP/)],
  ['TCP port 8008 is closed', { before: firewall('tcp dport 8008') },
    everyDoctorSays(closed('bff-3')), everyDoctorSays(closed('bff-1'), closed('bff-2'), closed('bff-3'))],
  ['TCP port 443 is closed', { before: firewall('tcp dport 443') }, requestFails(/curl: \(28\)/), requestFails(/curl: \(28\)/)],
  ["nginx listens only on the host's address", { before: (host) => host.root.run(inSiteFile(`s/listen 443/listen 10.0.0.${host.number}:443/`)) },
    doctorRefers(NOT_ON_LOOPBACK), doctorSays(NOT_ON_LOOPBACK)],
  ['nginx listens only on loopback', { before: inSiteFile('s/listen 443/listen 127.0.0.1:443/') },
    doctorSays(/bff-3 refuses connections to 10\.0\.0\.101 port 443.* on the wildcard address/), requestFails(/curl: \(7\)/)],
  ['the certificate has expired', { before: useCertificate('expired') },
    doctorSays(/the certificate of bff-3 has expired, so it gets no new traffic: on that host, renew it/),
    doctorSays(/certificate for shop\.example\.com expired on 2020-04-01.*renew it/)],
  ['the certificate is for another name', { before: useCertificate('other-name') }, doctorRefers(OTHER_NAME), doctorSays(OTHER_NAME)],
  ['the BFF does not run', { before: (host) => host.stopGateway() }, doctorRefers(NO_BFF), doctorSays(NO_BFF)],

  // ---- Steps 1 and 2 ----
  ['step 1 is omitted', { omit: [1] }, stepFails(2, /\/etc\/glbpd\/key.*No such file/), stepFails(2, /\/etc\/glbpd.*No such file/)],
  ['step 2 is omitted', { omit: [2] }, stepFails(3, /\/etc\/glbpd\/key/), stepFails(3, /\/etc\/glbpd\/key/)],
  ['a key is generated instead of copied', { typo: 's|^install .*/dev/stdin|glbpctl genkey|' },
    clusterIsSplit(/10\.0\.0\.3 .*key 1 is not the same there and here: copy/), clusterIsSplit(/key 1 is not the same there and here: copy/)],

  // ---- Step 3 ----
  ['step 3 is omitted', { omit: [3] }, doctorRefers(NO_HEALTH_FILE), stepFails(4, /gateway\.json: No such file/)],
  ['nginx does not include conf.d', { before: "sed -i 's|conf.d/[*]|conf.d/shop|' /etc/nginx/nginx.conf" },
    doctorRefers(NO_HEALTH_FILE), doctorSays(NO_HEALTH_FILE)],
  ['the health file names a route that the BFF lacks', { typo: 's|3000/health|3000/healthz|' }, doctorRefers(NO_ROUTE), doctorSays(NO_ROUTE)],
  ["the health file leads to the site's page", { typo: 's|3000/health|80/health|' }, doctorRefers(GETS_PAGE), doctorSays(GETS_PAGE)],
  ['another service has port 8008, and serves /health', { before: (host) => host.startGateway(8008) }, portIsTaken, portIsTaken],
  ['another service has port 8080', { before: (host) => host.startGateway(8080) }, doctorRefers(PORT_8080), doctorSays(PORT_8080)],

  // ---- Step 4 ----
  ['step 4 is omitted', { omit: [4] },
    doctorNotes(/note: web: the virtual addresses send no connections to bff-3\. .* enable --now glbpd-forward/), requestFails(/curl: \(7\)/)],
  ['the forwarder is not enabled', { typo: 's/ glbpd-forward//' },
    doctorSays(noForwarder('bff-3')), doctorSays(/no forwarder is running .*: run systemctl enable --now glbpd-forward/, noForwarder('bff-2'))],
  ['the handover is not enabled', { typo: 's/ glbpd-handover//' },
    doctorNotes(/note: web: glbpd-handover does not run on bff-3\. .* enable --now glbpd-handover/),
    doctorNotes(/note: web: glbpd-handover does not run on bff-1, bff-2, bff-3\./)],
  ['nftables could not be installed', { before: 'mount --bind /dev/null /usr/sbin/nft' }, stepFails(4, /nft/), stepFails(4, /nft/)],
  ['the address is outside the subnet', { typo: 's/10.0.0.101/10.0.1.101/' }, stepFails(4, /10\.0\.1\.101/), stepFails(4, /10\.0\.1\.101/)],
  ['another machine has the address', { typo: 's/10.0.0.101/10.0.0.254/' }, stepFails(4, /in use by another machine/), stepFails(4, /in use by another machine/)],
];

/** In place of step 4, bff-1 runs `glbpctl apply --all`, with a file as the entry. */
const WITH_DNS_RECORDS = {
  omit: [4],
  typo: 's/"name": "web",/& "labels": { "ip": "${HOSTNAME}" },/',
  async after({ root, number }) {
    if (number !== 1) return;
    await root.save('#!/bin/sh\nif [ $1 = get ]; then cat /run/records; else shift; echo "$@" >/run/records; fi\n', '/usr/local/bin/records');
    await root.run('chmod +x /usr/local/bin/records; echo bff-1 >/run/records');
    root.start('runner', 'exec glbpctl apply web --all ip /usr/local/bin/records');
  },
};

/** [name, variation, judge] */
const SINGLE_MISTAKES = [
  // Its forwarder would never report that it is ready, so step 4 would fail, but only at systemd's time limit.
  ['one host has the name of another', { on: ONE, before: 'hostname bff-2', omit: [4] }, afterSteps(async ({ hosts }) => {
    const referral = /peer 10\.0\.0\.(\d) .*run glbpctl doctor there/;
    const [, number] = referral.exec(await doctorPrints(hosts[0], 1, referral));
    await doctorPrints(hosts[number - 1], 1, /duplicate node name bff-2, .* new host name/);
  })],
  ['two of three hosts never enable the forwarder', { on: [2, 3], typo: 's/ glbpd-forward//' }, doctorSays(noForwarder('bff-2'), noForwarder('bff-3'))],
  ['two of three hosts omit step 4', { on: [2, 3], omit: [4] },
    everyDoctorSays(/only bff-1 serves its virtual addresses, so they cannot fail over: on bff-\d, bff-\d, set the same groups\[\]\.addresses/)],
  ['one host omits steps 3 and 4', { on: ONE, omit: [3, 4] }, doctorSays(/peer 10\.0\.0\.3 port 3222 has (not|never) responded.*run glbpd there/)],
  ['one host has another address', { on: ONE, typo: 's/10.0.0.101/10.0.0.102/' }, doctorSays(/bff-3 has a different list of addresses; use the same list/)],
  ['TCP port 8008 is closed on bff-1', { on: [1], before: firewall('tcp dport 8008') }, everyDoctorSays(closed('bff-1'))],
  ['UDP port 3222 is closed on a host whose agent then restarts',
    { on: ONE, after: `until [ "$(glbpctl pool | grep -cw active)" = 3 ]; do sleep 0.1; done; systemctl stop glbpd; ${firewall('udp dport 3222')}; systemctl start glbpd` },
    doctorSays(/the agent of bff-3 has shut down.*; if the agent runs again, open UDP port 3222/)],
  ['the handover is not enabled beside DNS records', WITH_DNS_RECORDS, doctorNotes(/note: web: glbpd-handover does not run on bff-1, bff-2, bff-3\./)],
  ['the site has a server block on port 8008', { on: ONE, before: inSiteFile('s/listen 80;/& listen 8008;/') }, portIsTaken],
  ['ss is missing, so the port cannot be checked', { on: ONE, typo: 's/^ss /no-ss /' }, stepFails(3, /no-ss: command not found/)],
  ['nginx is not running', { on: ONE, typo: 's/^nginx -s reload/nginx -s stop; while [ -e \\/run\\/nginx.pid ]; do sleep 0.1; done; &/' }, stepFails(3, /nginx\.pid/)],
];

describe('a mistake in the setup is not silent', { concurrency: 5 }, () => {
  for (const mistake of SINGLE_MISTAKES) trial(...mistake);
  for (const [name, variation, one, all] of MISTAKES) {
    trial(`${name}, on one host`, { ...variation, on: ONE }, one);
    trial(`${name}, on all hosts`, variation, all);
  }
});
