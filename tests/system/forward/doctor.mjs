// What doctor finds at the site's ports: firewalls, listeners at the wrong addresses, and programs in front of nginx.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { GLBPCTL, Host } from '../../support/addresses/host.mjs';
import { ipv4 } from '../../support/addresses/site.mjs';
import { readPage } from '../../support/markdown.mjs';
import { nginxTempPaths } from '../../support/nginx.mjs';
import { eventually, until } from '../../support/wait.mjs';
import { forwardingHosts, gatewayIs, onAll, warned } from './steps.mjs';

/** The inline code of the manual's steps for a new `listen` line: move the options, look for other listeners, test, and recover from a failed start. */
const LISTEN_STEPS = ['reuseport', 'sudo ss -ltnp', 'sudo nginx -t', 'sudo systemctl start nginx'];

/** nginx serves port 443 without TLS, which doctor never starts. The service `front` is a second nginx. */
class ProxyHost extends Host {
  services = ['app', 'nginx', 'forwarder', 'agent'];
  listen = { nginx: ['443'], front: ['443'] };
  /** The `listen` lines of another site, which gets the users of an address that the first no longer lists. */
  neighbour = [];
  /** The nginx whose PID file the handover gets. */
  reloaded = 'nginx';

  nginx(name) {
    const file = join(this.dir, `${name}.conf`);
    const server = (addresses, rest) => addresses.length === 0 ? '' : `server { ${addresses.map((address) => `listen ${address};`).join(' ')} ${rest} }`;
    writeFileSync(file, `daemon off; pid ${this.dir}/${name}.pid; events {} http { access_log off; ${nginxTempPaths(this.dir)}
      ${server(this.listen[name], 'return 200;')} ${server(this.neighbour, 'server_name other; return 404;')} }`);
    return ['nginx', '-e', 'stderr', '-c', file];
  }

  haproxy() {
    const file = join(this.dir, 'haproxy.cfg');
    writeFileSync(file, 'global\nmaxconn 100\nlisten site\nmode http\nbind :443\nserver nginx 127.0.0.1:8443\n');
    return ['haproxy', '-db', '-f', file];
  }

  command(service) {
    if (service in this.listen) return this.nginx(service);
    if (service === 'haproxy') return this.haproxy();
    if (service === 'handover') return [GLBPCTL, '-s', this.control, 'handover', '--pid-file', join(this.dir, `${this.reloaded}.pid`)];
    if (service === 'udp') return [process.execPath, '-e', 'process.title = "quic"; dgram.createSocket("udp6").bind(443)'];
    return super.command(service);
  }

  /** These two end by the signal. */
  async stop(service, signal) {
    const code = await super.stop(service, signal);
    return ['haproxy', 'udp'].includes(service) ? 0 : code;
  }

  async listenAt(...addresses) {
    this.listen.nginx = addresses;
    await this.restart('nginx');
    await this.listens('--tcp', parseInt(addresses[0].split(':').at(-1), 10));
  }

  /** Follows doctor's advice on `listen` lines, and the section to which it refers. */
  addListen(advice) {
    const [, added] = /keep the listen lines, and add "listen (\S+)", followed by ssl and http2 if they have those\. Take all the steps of modes\/setup\.md#listen-on-all-addresses/.exec(advice);
    const { spans } = readPage('docs/modes/setup.md').section('Listen on all addresses');
    assert.deepEqual(spans.filter((span) => LISTEN_STEPS.includes(span)), LISTEN_STEPS);
    const moved = this.listen.nginx.filter((line) => line.endsWith(':443 reuseport')).map(() => ' reuseport').join('');
    return this.listenAt(added + moved, ...this.listen.nginx.map((line) => line.replace(':443 reuseport', ':443')));
  }

  listens(protocol, port) {
    return until(`port ${port} is open`, () => this.net.run('ss', '-Hln', protocol, `sport = :${port}`));
  }

  /** Replaces the firewall's rules for packets from outside. */
  firewall(...rules) {
    return this.net.run('nft', `table inet wall; delete table inet wall; table inet wall {
      chain input { type filter hook input priority 0; ${['iif lo accept', ...rules].join('; ')}; }; }`);
  }

  /** The lines about the site's ports, or those that match `about`. */
  async doctor({ about = /\bport (80|443)\b/, prefix = [] } = {}) {
    const { code, output } = await this.attempt(...prefix, GLBPCTL, 'doctor');
    assert.ok(code <= 1 && output.includes('relay path'), output);
    return output.split('\n').filter((line) => about.test(line));
  }
}

const assertQuiet = async (host, options) => assert.deepEqual(await host.doctor(options), []);

const allQuiet = (site) => onAll(site, (host) => assertQuiet(host));

/** A problem begins with its subject, and anything else with "note:". */
async function assertSays(host, pattern, options) {
  const lines = await host.doctor(options);
  assert.equal(lines.length, 1, lines.join('\n'));
  assert.match(lines[0], pattern);
  return lines[0];
}

const fetchAddress = (site, address = site.addresses[0]) =>
  site.network.client.attempt('curl', '-sSf', '--noproxy', '*', '-m', '5', `http://${address}:443/`);

/** The site responds at the host's own address. */
const assertServes = async (host) => assert.deepEqual(await fetchAddress(host.site, `10.0.0.${host.number}`), { code: 0, output: '' });

/** No host uses port 80. */
const SITE = { HostClass: ProxyHost, addresses: ipv4(1), clients: [], group: { ports: [80, 443] } };
const DROP = 'tcp dport { 80, 443 } drop';

export const cases = [
  {
    ...SITE,
    name: "doctor names the host whose firewall blocks the site's port, unless it is out of rotation or all hosts do",
    async run(site) {
      const [first, second, third] = site.hosts;
      await allQuiet(site);
      await third.firewall(DROP);
      await Promise.all([first, second].map((host) => assertSays(host, /^bff-3: does not accept .* port 443 \(Connection timed out\), .* its firewall/)));
      for (const reject of ['reject', 'reject with icmpx admin-prohibited']) {
        await third.firewall(`tcp dport { 80, 443 } ${reject}`);
        await assertSays(first, /^bff-3: does not accept .* port 443/);
      }

      await third.setDrained(true);
      await gatewayIs(first, third, 'draining');
      await assertQuiet(first);
      third.setHealth(503);
      await third.setDrained(false);
      await gatewayIs(first, third, 'down');
      await assertQuiet(first);
      third.setHealth(200);
      await site.settled();

      await onAll(site, (host) => host.firewall('ip saddr 10.9.0.1 accept', DROP)); // the client is the CDN
      await allQuiet(site);
      assert.equal((await fetchAddress(site)).code, 0);
    },
  },
  {
    ...SITE,
    name: 'with two hosts, doctor notes a blocked port, unless both have always admitted only a CDN',
    hosts: 2,
    services: [],
    async run(site) {
      const [first, second] = site.hosts;
      await onAll(site, (host) => host.firewall(DROP));
      for (const host of site.hosts) host.start(...host.services);
      await site.settled();
      await allQuiet(site);
      await first.firewall();
      await until('the path test has passed', async () => (await forwardingHosts(first)).find(({ local }) => local).path === 'works');
      const [note] = await Promise.all([assertSays(first, /^note: bff-2: does not accept .* port 443 .* Unless .* CDN/), assertQuiet(second)]);
      await second.firewall(`tcp dport ${/TCP port (\d+)/.exec(note)[1]} accept`, DROP);
      await assertQuiet(first);
      await onAll(site, assertServes);
    },
  },
  {
    ...SITE,
    name: 'doctor reports an nginx that does not listen at the virtual address, once, and its remedy works',
    hosts: 2,
    addresses: ['10.0.0.101', 'fd00::101'],
    services: [],
    async run(site) {
      const [first, second] = site.hosts;
      for (const host of site.hosts) {
        host.listen.nginx = [`10.0.0.${host.number}:443 reuseport`, '127.0.0.1:443', '[::]:443', '127.0.0.1:80'];
        host.neighbour = [`10.0.0.${host.number}:443`];
        host.start(...host.services);
      }
      await site.settled();
      assert.match((await fetchAddress(site)).output, /^curl: \(7\)/);
      const [advice] = await onAll(site, (host) => assertSays(host, /^this host: 10.0.0.101 refuses connections on port 443, .* one host at a time, .*"listen 443"/));

      await first.addListen(advice);
      await onAll(site, (host) => warned(host, /bff-2 refuses/));
      await onAll(site, (host) => assertSays(host, /bff-2 refuses connections to 10.0.0.101 port 443, which other hosts accept/));
      await second.addListen(advice);
      await eventually(() => allQuiet(site), 30_000);
      assert.equal((await fetchAddress(site)).code, 0);
      await onAll(site, assertServes);

      await onAll(site, (host) => host.listenAt('443'));
      await eventually(() => assertSays(first, /^this host: fd00::101 refuses .*"listen \[::\]:443"/), 30_000);
    },
  },
  {
    ...SITE,
    name: 'doctor notes a proxy in front of the reloaded nginx, and a UDP listener, until their remedies are applied',
    hosts: 1,
    services: [],
    async run({ hosts: [host] }) {
      const reloads = (service) => until('the agent knows the master', async () => (await host.status()).handover?.master_pid === host.processes[service].pid);
      host.start(...host.services, 'handover');
      await eventually(async () => assert.equal((await host.status()).groups[0].forwarder, true));
      await reloads('nginx');
      await assertQuiet(host);

      host.start('udp');
      await host.listens('--udp', 443);
      await assertSays(host, /^note: web: quic listens on UDP port 443\. If that is HTTP\/3, turn it off/);
      await host.stop('udp');
      await assertServes(host);

      await host.listenAt('127.0.0.1:8443');
      await reloads('nginx');
      host.start('front');
      await host.listens('--tcp', 443);
      await assertSays(host, /^note: web: one nginx \(PID \d+\) has TCP port 443, but glbpd-handover reloads another .* HANDOVER="--pid-file PATH"/);
      host.reloaded = 'front';
      await host.restart('handover');
      await reloads('front');
      await assertQuiet(host);
      await assertServes(host);

      host.reloaded = 'nginx';
      await Promise.all([host.restart('handover'), host.stop('front')]);
      host.start('haproxy');
      await Promise.all([reloads('nginx'), host.listens('--tcp', 443)]);
      await assertSays(host, /^note: web: haproxy \(PID \d+\) has TCP port 443, .* systemctl disable --now glbpd-handover$/);
      await host.stop('handover');
      await assertServes(host);

      // Without a program in front, this file would make doctor suggest the handover.
      const withPidFile = { about: /handover/, prefix: ['unshare', '--mount', 'sh', '-c', 'mount -t tmpfs run /run && touch /run/nginx.pid && exec "$@"', 'sh'] };
      await assertQuiet(host, withPidFile);
      await host.stop('haproxy');
      await assertSays(host, /enable --now glbpd-handover/, withPidFile);
    },
  },
];
