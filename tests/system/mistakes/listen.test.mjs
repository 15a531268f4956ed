// glbpd-setup refuses a site that the virtual address would not reach. For each layout, nginx itself shows whether it would.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { run } from '../../support/cluster/sh.mjs';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { byHand, hostsBehindAddress, inSiteFile, meetsPrerequisites, refuses, RELOAD, setUp, STOP_NGINX, succeeds, trial } from './trial.mjs';

const HTTP = 'http://shop.example.com';
const HTTPS = 'https://shop.example.com';
const FILE = '/etc/nginx/conf.d/shop.conf';
const TLS = 'ssl_certificate site.pem; ssl_certificate_key site.pem;';

const server = (text, directives) => `server {\n${directives} ${TLS} return 200 "${text}"; }\n`;
const shop = (listens, name = 'shop.example.com') => server('shop', `${listens} server_name ${name};`);
const other = (listens) => server('other', `${listens} server_name other.example.com;`);
const WELCOME = server('Welcome to nginx!',
  'listen 80 default_server; listen [::]:80 default_server; listen 443 ssl default_server; listen 8000; server_name _;');

const literally = (text) => text.replace(/[.*[\]()]/g, '\\$&');
const quoting = (line, place = `${FILE}:2`, step = 'remove the address') =>
  byHand(`because of ${literally(`"${line}" (${place})`)}: make sure that the site's block has \\S+ in its server_name\\. In that block only, ${step}`);

/** [site, its file beside the default site, problem, the URL that does not reach it] */
const BROKEN = [
  [HTTP, shop('listen 10.0.0.1:80;'), quoting('listen 10.0.0.1:80')],
  [HTTP, shop('listen 10.0.0.1;'), quoting('listen 10.0.0.1')],
  [HTTP, shop('listen bff-1.example.com:80;'), quoting('listen bff-1.example.com:80')],
  [HTTP, shop('listen localhost:80;'), quoting('listen localhost:80')],
  [HTTP, shop('listen [::]:80;'), quoting('listen [::]:80')],
  [HTTP, shop('listen [2001:db8::1];'), quoting('listen [2001:db8::1]')],
  [HTTP, shop('listen\t"10.0.0.1:80"; # listen 80;\n'), quoting('listen 10.0.0.1:80')],
  [HTTP, shop('include listen*.inc;'), quoting('listen 10.0.0.1:80', '/etc/nginx/listen.inc:1')],
  [HTTP, shop('listen 10.0.0.1:80;', '_'), quoting('listen 10.0.0.1:80')],
  [HTTP, shop('listen 10.0.0.1:80;', '~^shop'), quoting('listen 10.0.0.1:80')],
  [HTTP, shop('listen [::]:80;', '*.Example.com'), quoting('listen [::]:80')],
  [HTTP, other('listen 10.0.0.101:80;') + shop('listen 80; listen [::]:80;'), quoting('listen 10.0.0.101:80', `${FILE}:2`, 'add "listen 10.0.0.101:80"')],
  [HTTP, shop('listen 10.0.0.1:80;') + server('other', 'listen 80; server_name *.example.com;'), quoting('listen 10.0.0.1:80')],
  [`${HTTP}:8000`, shop('listen 80; listen 10.0.0.1:8000;'), quoting('listen 10.0.0.1:8000')],
  [HTTPS, shop('listen 80; listen 10.0.0.1:443 ssl;'), quoting('listen 10.0.0.1:443 ssl')],
  [HTTPS, shop('listen 10.0.0.1:80;') + shop('listen 443 ssl;'), quoting('listen 10.0.0.1:80'), HTTP],
];

/** [site, its file beside the default site] */
const HEALTHY = [
  [HTTP, shop('listen 80; listen [::]:80;')],
  [HTTP, shop('listen *:80;')],
  [HTTP, shop('listen 0.0.0.0;')],
  [HTTP, shop('')],
  [HTTP, shop('listen 10.0.0.1:80; listen 80;')],
  [HTTP, shop('listen 10.0.0.1:80; listen 10.0.0.101:80;')],
  [HTTP, shop('listen 80; listen 10.0.0.1:8000; listen 10.0.0.1:8080; # listen 10.0.0.1:80;\n')],
  [HTTP, shop('set $a "} listen 10.0.0.1:80; #"; set $b ${a}x; location /a { } listen 80;', '.example.com') + other('listen 10.0.0.1:80;')],
  [HTTP, shop('listen 80;', '~^shop') + other('listen 127.0.0.1:80; listen [::1]:80;')],
  [HTTP, shop('listen 80;', '~^shop') + other('listen 10.0.0.1:80;')],
  [HTTP, shop('listen 80;', '*.example.com') + other('listen 10.0.0.1:80;') + shop('listen 10.0.0.1:8000;')],
  [HTTP, other('listen 10.0.0.101:80;') + shop('listen 80; listen 10.0.0.101:80;')],
  [HTTPS, shop('listen 443 ssl; listen 127.0.0.1:80;')],
];

/** [site, its file], without the default site */
const HEALTHY_ALONE = [
  [HTTP, shop('listen [::]:80 ipv6only=off;')],
  [HTTP, shop('listen 80 default_server;', '_') + other('listen 10.0.0.1:80;')],
  ['http://10.0.0.101', shop('listen 80;') + other('listen 10.0.0.1:80;')],
];

async function install({ root }, text) {
  await root.save(text, FILE);
  await root.run(`${STOP_NGINX}; nginx`);
}

/** What nginx serves at the virtual address, which the host has for that one request. */
const servedAtAddress = ({ root }, url) =>
  root.run(`ip address add 10.0.0.101/32 dev lo; curl -s --connect-to ::10.0.0.101: ${url}; ip address del 10.0.0.101/32 dev lo`);

async function isAccepted(host, [site, text]) {
  await install(host, text);
  assert.equal(await servedAtAddress(host, site), 'shop', text);
  await meetsPrerequisites(host, { site });
}

async function addDefaultSite({ root, number }) {
  await root.save(WELCOME, '/etc/nginx/conf.d/default.conf');
  await root.run(`echo 'listen 10.0.0.1:80;' >/etc/nginx/listen.inc; ip address add 2001:db8::${number}/128 dev lo`);
}

describe('the site beside a default site', SIDE_BY_SIDE, () => {
  trial('a listen line that hides the site from the address is quoted', { hosts: 2, before: addDefaultSite }, async ([host]) => {
    for (const [site, text, problem, url = site] of BROKEN) {
      await install(host, text);
      assert.match(await servedAtAddress(host, url), /^(Welcome to nginx!|other)$/, text);
      await refuses(host, { site }, problem);
    }
  });

  trial('other listen lines are no problem', { hosts: 2, before: addDefaultSite }, async ([host]) => {
    for (const layout of HEALTHY) await isAccepted(host, layout);
    await host.root.run('rm /etc/nginx/conf.d/default.conf');
    for (const layout of HEALTHY_ALONE) await isAccepted(host, layout);
  });

  trial('without a virtual address it is a note, and with the remedy every host serves the site', {
    hosts: 2,
    options: { site: HTTP },
    async before(host) {
      await addDefaultSite(host);
      await host.root.run(inSiteFile(`s/listen 80/listen 10.0.0.${host.number}:80/`));
    },
  }, async (hosts, site) => {
    await succeeds(hosts[0], { address: 'none', check: true }, /^note: a floating IP may lead to another server block .*"listen 10\.0\.0\.1:80"/);
    await refuses(hosts[0], {}, /because of "listen 10\.0\.0\.1:80"/);
    await site.each(({ root }) => root.run(`${inSiteFile('s/listen [0-9.]*:/listen /')}; ${RELOAD}`));
    await setUp(hosts);
    assert.deepEqual(await hostsBehindAddress(site, HTTP), ['bff-1', 'bff-2']);
  });
});

// The suite's nginx has no QUIC, so this gives the rule the text that "nginx -T" would print.
test('a listen line for QUIC does not count, because it has no TCP port', (t) => {
  const work = mkdtempSync(join(tmpdir(), 'glbpd-listen-'));
  t.after(() => rmSync(work, { recursive: true }));
  function quotedLines(listens) {
    writeFileSync(join(work, 'nginx'), `# configuration file ${FILE}:\nhttp { ${shop(listens)}${WELCOME} }\n`);
    return run('sh', ['-euc', `work=$0 address=10.0.0.101 site_name=shop.example.com site_port=443
      . deploy/install/setup/nginx-servers.sh; narrow_listens 443`, work]);
  }
  assert.equal(quotedLines('listen 10.0.0.1:443 ssl; listen 443 quic;'), `"listen 10.0.0.1:443 ssl" (${FILE}:2)`);
  assert.equal(quotedLines('listen 443 ssl; listen 10.0.0.101:443 quic reuseport;'), '');
});
