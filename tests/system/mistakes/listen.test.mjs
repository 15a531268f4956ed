// glbpd-setup refuses a site that the virtual address would not reach. For each layout, nginx itself shows whether it would,
// and that the remedy leaves every site at its old address.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { nginxTempPaths } from '../../support/nginx.mjs';
import { eventually } from '../../support/wait.mjs';
import { followListenRemedy, withNeighbour } from './remedies.mjs';
import {
  byHand, hostsBehindAddress, meetsPrerequisites, refuses, servesAtOldAddresses, setUp, STOP_NGINX, succeeds, trial,
} from './trial.mjs';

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
const quoting = (line, place = `${FILE}:2`) => byHand(`because of ${literally(`"${line}" (${place})`)}: `);

/** It ends with a quoted brace. */
const JSON_LOG = `log_format json escape=json '{' '"status": "$status"' '}'; `;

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
  [HTTP, other('listen 10.0.0.101:80;') + shop('listen 80; listen [::]:80;'), quoting('listen 10.0.0.101:80')],
  [HTTP, other('listen 10.0.0.101:80;') + shop(''), quoting('listen 10.0.0.101:80')],
  [HTTP, shop('listen 10.0.0.1:80;') + other('listen 10.0.0.1:80;'), quoting('listen 10.0.0.1:80')],
  [HTTP, JSON_LOG + shop('listen 10.0.0.1:80;'), quoting('listen 10.0.0.1:80')],
  [HTTP, shop('listen 10.0.0.1:80;') + server('other', 'listen 80; server_name *.example.com;'), quoting('listen 10.0.0.1:80')],
  [`${HTTP}:8000`, shop('listen 80; listen 10.0.0.1:8000;'), quoting('listen 10.0.0.1:8000')],
  [HTTPS, shop('listen 80; listen 10.0.0.1:443 ssl;'), quoting('listen 10.0.0.1:443 ssl')],
  [HTTPS, shop('listen 10.0.0.1:80;') + shop('listen 443 ssl;'), quoting('listen 10.0.0.1:80'), HTTP],
  [HTTPS, shop('listen 10.0.0.1:443 ssl http2;') + other('listen 10.0.0.1:443 ssl http2;'), quoting('listen 10.0.0.1:443 ssl http2')],
];

/** [site, its file, problem], without the default site. nginx then has no socket for all addresses. */
const BROKEN_ALONE = [
  [HTTPS, shop('listen 10.0.0.1:443 ssl;') + other('listen 10.0.0.1:443 ssl default_server;'), /and has "listen 443 ssl;" beside .* blocks\. Then run/],
  [HTTPS, shop('listen 10.0.0.1:443 ssl http2 reuseport;') + other('listen 10.0.0.1:443 ssl http2;'), /"listen 443 ssl http2;" .* Move "reuseport" /],
  [HTTP, shop('listen 10.0.0.1;') + other('listen 10.0.0.1 deferred backlog=4096;'), /Move "deferred" \S+:4\), "backlog=4096" /],
  [HTTP, shop('listen 10.0.0.1:80; listen [::]:80 reuseport; listen 10.0.0.1:8000 reuseport;'), /blocks\. Then run/],
  [HTTP, shop('listen 10.0.0.1:80;') + other('listen 10.0.0.101:80 reuseport;'), /"listen 10\.0\.0\.101:80;" .* Move "reuseport" \S+ to the line "listen 80;"/],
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
  [HTTP, JSON_LOG + shop('listen 80;') + other('listen 10.0.0.1:80;')],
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

/** The names and addresses at which nginx serves the block of that name, with the version of HTTP. */
async function sitesAtOldAddresses({ root }, url) {
  const output = await root.run(`for name in shop other; do for address in 10.0.0.1 127.0.0.1 127.0.1.1 '[2001:db8::1]'; do
    curl -sk -w " %{http_version} $name $address\\n" --connect-to "::$address:" ${url.replace('shop', '$name')} || true; done; done`);
  return output.match(/^(shop|other) \S+ \1 .*/gm) ?? [];
}

/** The command refuses the layout, and its remedy takes nothing away. Resolves with its output. */
async function isHarmless(host, site, problem, url = site) {
  const before = await sitesAtOldAddresses(host, url);
  assert.match(before.join(), /shop/);
  const output = await refuses(host, { site }, problem);
  await followListenRemedy(host, output);
  const after = await sitesAtOldAddresses(host, url);
  assert.deepEqual(before.filter((served) => !after.includes(served)), [], output);
  return output;
}

/** The remedy also brings the site to the virtual address. */
async function isCorrected(host, site, problem, url = site) {
  const output = await isHarmless(host, site, problem, url);
  assert.equal(await servedAtAddress(host, url), 'shop', output);
  await meetsPrerequisites(host, { site });
}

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
      await isCorrected(host, site, problem, url);
    }
  });

  trial('nginx starts after the remedy for a port without a wildcard socket', { hosts: 2, before: addDefaultSite }, async ([host]) => {
    await host.root.run('rm /etc/nginx/conf.d/default.conf; sysctl -w net.ipv4.ip_nonlocal_bind=1');
    for (const [site, text, problem] of BROKEN_ALONE) {
      await install(host, text);
      await isCorrected(host, site, problem);
    }

    await install(host, shop('listen 10.0.0.1:80;'));
    const rival = host.root.start('rival', `exec node -e "process.title = 'varnishd'; net.createServer().listen(80, '127.0.0.2')"`);
    await eventually(() => host.root.run('ss -Hltn src 127.0.0.2:80 | grep .'));
    await refuses(host, { site: HTTP }, /: first move varnishd from 127\.0\.0\.2:80 to another port, or nginx will not start\. Next, make sure/);
    await rival.end();

    await host.root.save(`pid /run/second.pid; events {} http { access_log off; ${nginxTempPaths('/run')} server { listen 127.0.0.2:80; } }`, '/run/second.conf');
    const second = host.root.start('second', `exec nginx -c /run/second.conf -g 'daemon off;'`);
    await eventually(() => host.root.run('ss -Hltn src 127.0.0.2:80 | grep .'));
    await refuses(host, { site: HTTP }, /: first move nginx from 127\.0\.0\.2:80 to another port/);
    await second.end();
    await isCorrected(host, HTTP, /\): make sure/);
  });

  trial("the remedy changes neither a plain port's protocol nor its default block", { hosts: 2 }, async ([host]) => {
    await install(host, shop('listen 80;') + other('listen 10.0.0.101:80 http2;'));
    await isHarmless(host, HTTP, /has "listen 80;" and "listen 10\.0\.0\.101:80;" beside/);

    await install(host, shop('listen 10.0.0.1:80;') + server('other', 'listen 80; server_name _;'));
    await isCorrected(host, HTTP, quoting('listen 10.0.0.1:80'));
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
      await host.root.run(withNeighbour(host, 80));
    },
  }, async (hosts, site) => {
    await succeeds(hosts[0], { address: 'none', check: true }, /^note: a floating IP may lead to another server block .*"listen 10\.0\.0\.1:80"/);
    await refuses(hosts[0], {}, /because of "listen 10\.0\.0\.1:80"/);
    for (const host of hosts) await followListenRemedy(host, await succeeds(host, { address: 'none', check: true }));
    await setUp(hosts);
    await servesAtOldAddresses(site);
    assert.deepEqual(await hostsBehindAddress(site, HTTP), ['bff-1', 'bff-2']);
  });
});
