// glbpd-setup lists each unmet prerequisite with its remedy, and changes nothing. The remedies that concern nginx or a firewall
// are followed, and the site must still serve. healthy.test.mjs has the controls.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { eventually } from '../../support/wait.mjs';
import { followListenRemedy, openPort, printed, renewCertificate, withNeighbour } from './remedies.mjs';
import { shareHosts } from './shared-trial.mjs';
import {
  byHand, changesNothing, commandOf, firewall, inSiteFile, meetsPrerequisites, refuses, RELOAD, servesAtOldAddresses, STOP_NGINX, succeeds, trial,
  useCertificate,
} from './trial.mjs';

const pending = (path) => new RegExp(`nginx has not loaded your changes to ${path}, and a reload would apply them: .*reload nginx yourself`);

/** Hides each program of that name in PATH. */
const hide = (program) => `for file in $(which -a ${program}); do mount --bind /dev/null "$(readlink -f "$file")"; done`;

/** A second nginx in PATH, as on a machine that has Debian's package. */
const COPY_NGINX = 'install -D -t /run/second /usr/local/bin/nginx; mount -t overlay -o lowerdir=/run/second:/usr/sbin overlay /usr/sbin';

/** @type {import('./remedies.mjs').Remedy} */
const addInclude = (host, output) =>
  host.root.run(`sed -i 's|http {|& ${printed(output, /add "(include .*;)" to its http block/)}|' /etc/nginx/nginx.conf; ${RELOAD}`);

/** Starts a program other than nginx, which listens on that port. */
const listen = (protocol, port) => async ({ root }) => {
  const code = protocol === 'tcp' ? `net.createServer((socket) => socket.end()).listen(${port})` : `dgram.createSocket('udp4').bind(${port})`;
  root.start(`${protocol}-${port}`, `exec node -e "process.title = 'other'; ${code}"`);
  await eventually(() => root.run(`ss -Hln --${protocol} sport = :${port} | grep .`));
};

/** [options, problem…] */
const BAD_OPTIONS = [
  [{ site: 'shop.example.com' }, /--site needs a URL without a path, such as https:.*, not "shop\.example\.com"/],
  [{ site: 'https://shop.example.com/app' }, /--site needs a URL without a path/],
  [{ site: 'https://shop.example.com\nhttps://b' }, /--site needs/],
  ...['https://[2001:db8::1]', 'https://[2001:db8::1]:8443', 'http://[::1]:8000/', 'https://2001:db8::1']
    .map((site) => [{ site }, byHand('--site needs .*, not the IPv6 address in')]),
  [{ site: 'https://shop.example.com:80:80/app' }, /--site needs a URL without a path, .*, not "https:.*"$/m],
  [{ site: 'https://10.0.0.101:65536' }, /--site needs .*, not "https:.*"$/m],
  [{ hosts: '10.0.0.1,2001:db8::2' }, byHand('--hosts needs .*, not the IPv6 address in')],
  [{ address: '2001:db8::101' }, byHand('--address needs .*, not the IPv6 address in')],
  ...['https://127.0.0.1:3000/health', 'http://172.17.0.2:3000/health', 'http://[::1]:3000/health', 'http://unix:/run/bff.sock:/health']
    .map((health) => [{ health }, byHand('--health needs a URL on this host')]),
  [{ hosts: '10.0.0.1;10.0.0.2' }, /--hosts needs a list/],
  [{ address: '10.0.0.101/24' }, /--address needs an unused IPv4 address such as 10\.0\.0\.101, or none/],
  [{ address: '10.0.0.256' }, /--address needs/],
  [{ port: '65536' }, /--port needs a number from 1 to 65535/],
  [{ health: 'http://127.0.0.1:3000/a; deny all' }, /--health needs a URL on this host/],
  [{ unit: '$(touch /etc/glbpd/x)' }, /--unit needs .*, not "\$\(touch \/etc\/glbpd\/x\)"/],
  [{ site: null, address: null, unit: null }, /--site needs/, /--address needs/, /--unit needs/],
  [{ key: null }, /--key is missing: pass a copy of another host's \/etc\/glbpd\/key, or .* openssl rand -hex 32/],
  [{ key: '/no/key' }, /--key: .*\/no\/key.*No such file/],
  [{ key: '/etc/hosts' }, /--key needs a file with 64 hex digits/],
  [{ hosts: '10.0.0.1' }, /--hosts names no other host/],
  [{ hosts: 'bff-1,bff-9' }, byHand('bff-9 does not resolve to an IPv4 address: write its address')],
  [{ hosts: '10.0.0.2,10.0.0.9' }, /10\.0\.0\.9 does not serve https:\/\/shop\.example\.com to this host: check its address/],
  [{ address: '10.0.1.101' }, byHand('10\\.0\\.1\\.101 is not in the subnet of eth0, .* in a cloud, pass --address none')],
  [{ address: '10.0.0.254' }, /another machine has 10\.0\.0\.254: --address needs an unused address/],
  [{ address: '10.0.0.2' }, /10\.0\.0\.2 is the address of a host/],
  [{ address: '10.0.0.1', hosts: '10.0.0.2' }, /this host has 10\.0\.0\.1 already/],
  [{ unit: 'shop' }, /shop\.service is not running: pass the unit that runs the BFF/],
  [{ health: 'http://127.0.0.1:3000/healthz' }, /\/healthz returns 404: pass a route that returns 200 as --health/],
  [{ health: 'http://127.0.0.1:80/health' }, /returns the same HTML page as any other path/],
  [{ port: '3000' }, /has TCP port 3000: choose a free port/],
  [{ site: 'https://www.example.org' }, /certificate of this host does not cover www\.example\.org/, /certificate of 10\.0\.0\.2 does not cover/],
  [{ unit: 'shop', key: null, address: '10.0.1.101' }, /shop\.service/, /--key is missing/, /not in the subnet/],
];

/** [name, script or function for this host, problem…, and the remedy if it concerns nginx] */
const ON_THIS_HOST = [
  ['curl and ss are missing', `${hide('curl')}; ${hide('ss')}`, /curl is missing: install the package curl/, /ss is missing: install the package iproute2/],
  ['nftables is missing', hide('nft'), /nft is missing, .*: install the package nftables/],
  ['the BFF does not run', (host) => host.stopGateway(), /3000\/health does not respond: start the BFF/, /bff\.service is not running/],
  ['another service has port 8008', (host) => host.startGateway(8008), /has TCP port 8008: .* pass it as --port on all hosts/],
  ['the site has a server block on port 8008', `${inSiteFile('s/listen 80;/& listen 8008;/')}; ${RELOAD}`, /nginx has TCP port 8008/],
  ['nginx is not running', STOP_NGINX, /nothing listens on port 443: start nginx/, /this host does not serve https:.* at 10\.0\.0\.1/,
    ({ root }) => root.run('nginx')],
  ["nginx listens only on the host's address", (host) => host.root.run(`${STOP_NGINX}; ${withNeighbour(host, 443)}; nginx`),
    byHand('nginx listens on port 443 of some addresses only, because of "listen 10\\.0\\.0\\.1:443 ssl" .* restart nginx'), followListenRemedy],
  ['nginx does not include conf.d', `sed -i 's|conf.d/[*]|conf.d/shop|' /etc/nginx/nginx.conf; ${RELOAD}`,
    byHand('nginx would not read .*: add "include /etc/nginx/conf\\.d/glbpd\\*\\.conf;" to its http block'), addInclude],
  ["nginx's files are invalid", 'echo nonsense\\; >/etc/nginx/conf.d/new.conf', /nginx -t fails, .*unknown directive "nonsense"/,
    ({ root }, output) => root.run(`rm ${printed(output, /"nonsense" in (\S+):1/)}; ${RELOAD}`)],

  // ---- Layouts that it does not serve ----
  ['there is no systemd', hide('systemctl'), byHand('no systemd')],
  ['another program has UDP port 3222', listen('udp', 3222), byHand('other has UDP port 3222')],
  ["another program has the site's port", async (host) => {
    await host.root.run(STOP_NGINX);
    await listen('tcp', 443)(host);
  }, byHand("other has port 443, instead of this host's nginx"), /this host does not serve/],
  ["nginx runs in a container on the host's network", `${STOP_NGINX}; unshare --mount sh -c 'mount -t tmpfs tmpfs /run; mkdir /run/nginx /run/logs; nginx'`,
    byHand('the nginx on port 443 has no /run/nginx\\.pid, as with OpenResty, a control panel or a container')],
  ['nginx has another PID file, as OpenResty does', `${STOP_NGINX}; sed -i 's|/run/nginx.pid|/run/nginx/own.pid|' /etc/nginx/nginx.conf; nginx`,
    byHand('the nginx on port 443 has no /run/nginx\\.pid, as with OpenResty')],
  ['the PID file belongs to another process', 'cp /run/bff.pid /run/nginx.pid',
    byHand('the nginx on port 443 is not the one in /run/nginx\\.pid; it may belong to OpenResty')],
  ['nginx is only in a container', `${COPY_NGINX}; ${hide('nginx')}`,
    byHand('this host has no command nginx, as with OpenResty, a control panel or a container')],
];

/** [name, script or function for bff-2, problem…, and the remedy there] */
const ON_ANOTHER_HOST = [
  ['its firewall drops port 443', firewall('tcp dport 443'), /10\.0\.0\.2 does not serve .* port 443 in its firewall/, openPort('tcp', /port (\d+) in its firewall/)],
  ['its firewall drops port 8008', firewall('tcp dport 8008'), /10\.0\.0\.2 does not respond on TCP port 8008: open it and UDP port 3222/,
    openPort('tcp', /TCP port (\d+): open it/)],
  ['its firewall rejects port 8008, as firewalld does', firewall('tcp dport 8008').replace('drop', 'reject with icmpx admin-prohibited'),
    /10\.0\.0\.2 does not respond on TCP port 8008/, openPort('tcp', /TCP port (\d+): open it/)],
  ['another service has port 8008 there', `${inSiteFile('s/listen 80;/& listen 8008;/')}; ${RELOAD}`, /another service has TCP port 8008 on 10\.0\.0\.2/],
  ['it serves another site', `${inSiteFile('s/return 200/return 403/')}; ${RELOAD}`, /returns 403 on 10\.0\.0\.2, but 200 on this host/,
    ({ root }) => root.run(`${inSiteFile('s/return 403/return 200/')}; ${RELOAD}`)],
  ['its certificate has expired', `${useCertificate('expired')}; ${RELOAD}`, /the certificate of 10\.0\.0\.2 has expired: renew it/, renewCertificate],
  ['its certificate is for another name', `${useCertificate('other-name')}; ${RELOAD}`, /the certificate of 10\.0\.0\.2 does not cover shop\.example\.com/,
    renewCertificate],
  ['its certificate is self-signed', `openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=shop.example.com \
    -keyout - -out - >/etc/nginx/site.pem; ${RELOAD}`, /only one of the certificates of 10\.0\.0\.2 and this host is trusted/, renewCertificate],
];

/** [edit, the path that is named] */
const PENDING_EDITS = [
  [inSiteFile('s/shop</sale</'), '/etc/nginx/conf.d /etc/nginx/conf.d/shop.conf'],
  ['echo >>/etc/nginx/nginx.conf', '/etc/nginx/nginx.conf'],
  ['ln -s /etc/nginx/old /etc/nginx/conf.d/old.conf', '/etc/nginx/conf.d'],
  ['rm /etc/nginx/conf.d/old.conf', '/etc/nginx/conf.d'],
];

/** Precedes an edit, which counts as loaded if it is older than nginx's workers. A busy nginx starts those late. */
const AGE_WORKERS = 'sleep 3';

/** Makes date start 5 s late, and record that in /run/late. */
const SLOW_DATE = `real=$(readlink -f "$(which date)"); cp "$real" /etc/real-date
  printf '#!/bin/sh\\necho >>/run/late\\nsleep 5\\nexec /etc/real-date "$@"\\n' >/etc/slow-date
  chmod +x /etc/slow-date; mount --bind /etc/slow-date "$real"`;

const apply = (host, action) => typeof action === 'string' ? host.root.run(action) : action(host);

/** Runs a row of the tables above. The fault is on `culprit`, and the command runs on the first host. */
async function tryRow(site, culprit, [action, ...expected]) {
  const [host] = site.hosts;
  const remedy = expected.find((item) => typeof item === 'function');
  await apply(culprit, action);
  const output = await refuses(host, {}, ...expected.filter((item) => item !== remedy));
  if (!remedy) return;
  await remedy(culprit, output);
  await servesAtOldAddresses(site);
  await meetsPrerequisites(host);
}

const sharedTrial = shareHosts({ hosts: 2 });

describe('the command refuses, and changes nothing', SIDE_BY_SIDE, () => {
  sharedTrial('wrong arguments', async ([host]) => {
    await meetsPrerequisites(host);
    for (const [options, ...problems] of BAD_OPTIONS) await refuses(host, options, ...problems);
  });

  trial('a wrong command line, another user, or another run', { hosts: 2 }, ([host]) => changesNothing(host, async () => {
    for (const [shell, command, message] of [
      [host.root, 'glbpd-setup', /are needed; see glbpd-setup --help/],
      [host.root, `${commandOf(host)} --force`, /unknown argument '--force'/],
      [host.root, 'glbpd-setup --site --hosts bff-2', /--site needs a value/],
      [host.root, `script -qec "${commandOf(host).replace(/<.*/, '')}" /dev/null`, /--key - reads standard input: add <FILE/],
      [host.root, `flock /run/glbpd-setup.lock ${commandOf(host)}`, /another glbpd-setup is running/],
      [host.shell('dev'), commandOf(host).replace(/<.*/, '</dev/null'), /run this as root, for example with sudo/],
    ]) {
      const { code, output } = await shell.attempt(command);
      assert.equal(code, 1, output);
      assert.match(output, message);
    }
    assert.match(await host.shell('dev').run('glbpd-setup --help'), /^Sets this host up.*--check .*man glbpd-setup/s);
    assert.match(await host.root.run(`${commandOf(host).replace('--unit ', '--unit=')} --check`), /prerequisites are met/);
  }));

  trial('an edit that nginx has not loaded', { hosts: 2, before: 'touch /etc/nginx/old' }, async ([host], site) => {
    for (const [edit, path] of PENDING_EDITS) {
      await host.root.run(`${AGE_WORKERS}; ${edit}`);
      await refuses(host, { address: 'none' }, pending(path));
      await host.root.run(RELOAD);
      await servesAtOldAddresses(site);
      await meetsPrerequisites(host, { address: 'none' });
    }
  });

  trial('a worker that has crashed since the edit does not hide it', { hosts: 2, before: "printf '\\nworker_processes 2;' >>/etc/nginx/nginx.conf" }, async ([host]) => {
    await host.root.run(`${AGE_WORKERS}; echo >>/etc/nginx/nginx.conf; sleep 0.2; kill -KILL $(pgrep --newest --parent $(cat /run/nginx.pid))`);
    await eventually(() => host.root.run('test $(pgrep --count --full --parent $(cat /run/nginx.pid) "worker process") = 2'));
    await refuses(host, {}, pending('/etc/nginx/nginx.conf'));
  });

  trial('a program that starts late, as on a busy host, hides no edit and invents none', { hosts: 2 }, async ([host]) => {
    await host.root.run(`${SLOW_DATE}; ${RELOAD}; ${AGE_WORKERS}; echo >>/etc/nginx/nginx.conf`);
    await refuses(host, { address: 'none' }, pending('/etc/nginx/nginx.conf'));
    await host.root.run(`echo >>/etc/nginx/nginx.conf; ${RELOAD}`);
    await meetsPrerequisites(host, { address: 'none' });
    await host.root.run('test -s /run/late');
  });

  sharedTrial("another host's closed port 80 gets a note", async ([host, other], site) => {
    await other.root.run(firewall('tcp dport 80'));
    const output = await succeeds(host, { check: true }, /^note: 10\.0\.0\.2 does not respond on port 80\. .* open that port in its firewall/);
    await openPort('tcp', /on port (\d+)/)(other, output);
    await servesAtOldAddresses(site);
  });

  for (const [name, ...row] of ON_THIS_HOST) sharedTrial(name, ([host], site) => tryRow(site, host, row));

  for (const [name, ...row] of ON_ANOTHER_HOST) sharedTrial(`another host: ${name}`, ([, other], site) => tryRow(site, other, row));

  sharedTrial('an include of conf.d is found however it is spelled, and one of its parent is not', async ([host], site) => {
    const include = (pattern) => host.root.run(`sed -i 's|include [^;]*|include ${pattern}|' /etc/nginx/nginx.conf; ${RELOAD}`);
    await host.root.run('ln -s conf.d /etc/nginx/sites');
    for (const pattern of ['conf.d/[^.]*.conf', '../nginx/conf.d//*', 'sites/*.conf', '"/etc/nginx/conf*/*.conf"', './conf.d/*.conf']) {
      await include(pattern);
      await meetsPrerequisites(host);
    }
    await include('conf.d/shop.conf; include /etc/nginx/*-health.conf');
    await addInclude(host, await refuses(host, {}, /nginx would not read/));
    await succeeds(host, {}, /^wrote .*glbpd-health\.conf$/m);
    await servesAtOldAddresses(site);
  });

  trial('localhost in proxy_pass gets a note, and with its remedy one failed request fails no other', { hosts: 2 }, async ([host]) => {
    const afterDroppedRequest = () => host.root.run(`for path in drop host; do
      curl -s -o /dev/null -w '%{http_code} ' http://127.0.0.1/api/$path; done`);
    const api = host.root.start('api', `exec node -e "http.createServer((request, response) =>
      request.url === '/api/drop' ? response.destroy() : response.end()).listen(4000)"`);
    await eventually(() => host.root.run('curl -fs http://127.0.0.1:4000'));
    await host.root.run(`printf '127.0.0.1 localhost\\n::1 localhost\\n' >>/etc/hosts; ${inSiteFile('s/127.0.0.1:3000/localhost:4000/')}; ${RELOAD}`);
    assert.equal(await afterDroppedRequest(), '502 502 ');

    const output = await changesNothing(host, () => succeeds(host, { check: true },
      /^note: nginx uses the name localhost in "proxy_pass http:\/\/localhost:4000" \(\/etc\/nginx\/conf\.d\/shop\.conf:\d+\)\. /));
    await host.root.run(`${inSiteFile(`s/localhost/${/Write (\S+) instead/.exec(output)[1]}/`)}; ${RELOAD}`);
    assert.equal(await afterDroppedRequest(), '502 200 ');
    await meetsPrerequisites(host);
    await api.end();
  });

  sharedTrial('a UDP listener on the site\'s port gets a note, and is no problem', async ([host]) => {
    await listen('udp', 443)(host);
    await changesNothing(host, () => succeeds(host, { check: true }, /^note: other listens on UDP port 443, .*Turn HTTP\/3 off: .*POST twice/));
    await meetsPrerequisites(host, { site: 'http://shop.example.com' });
  });
});
