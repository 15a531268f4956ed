// Bad setups are refused before anything changes, and cleanup leaves the host as it was.
import assert from 'node:assert/strict';
import { GLBPCTL, withCapabilities } from '../../support/addresses/host.mjs';
import { ipv4, ipv6 } from '../../support/addresses/site.mjs';
import { eventually } from '../../support/wait.mjs';
import { logged, warned } from './steps.mjs';

const listing = (...addresses) => ({ groups: [{ name: 'web', addresses }] });

/** Everything that a forwarder might change. */
async function snapshot({ net }) {
  await eventually(async () => assert.match(await net.ip('route show table all'), /local fe80::ff:/));
  // In its full format, ip looks up the namespace of a link's peer, and prints an error if another test is just creating one.
  return Promise.all([net.ip('route show table all'), net.run('ip', '-oneline', 'address'), net.run('ip', '-brief', 'link'),
    net.run('nft', 'list ruleset'), net.run('sysctl', 'net.ipv4.conf')]);
}

const REFUSALS = [
  { prefix: withCapabilities('net_raw'), error: /missing capability CAP_NET_ADMIN/ },
  { prefix: withCapabilities('net_admin'), error: /missing capability CAP_NET_RAW/ },
  { prefix: ['PATH=/nonexistent'], error: /nft is not in PATH; install the package nftables/ },
  { prefix: ['RUNTIME_DIRECTORY=/nonexistent/run'], error: /cannot open \/nonexistent\/run/ },
  { config: listing('10.0.0.101', '10.0.1.101'), error: /10.0.1.101 is not a host address on the link of eth0/ },
  { config: listing('10.0.0.255'), error: /10.0.0.255 is not a host address/ },
  { config: listing('fd01::101'), error: /fd01::101 is not a host address/ },
  { config: listing('fd00::1'), error: /fd00::1 is already assigned to this host/ },
  { config: listing('10.0.0.101', '10.0.0.2'), error: /10.0.0.2 is in use by another machine \(02:00:00:00:00:02\)/ },
  { config: listing('fd00::2'), error: /fd00::2 is in use by another machine \(02:00:00:00:00:02\)/ },
  { config: { transport: { listen: '[fd00::1]:3222' } }, error: /is an IPv4 address, but the agent uses IPv6/ },
  { config: { transport: { listen: '127.0.0.1:3222' } }, error: /127.0.0.1 is not on an Ethernet interface/ },
  { config: { transport: { advertise: '10.0.0.77' } }, error: /10.0.0.77 is not on an Ethernet interface/ },
  { config: listing(), exitCode: 2, error: /no group has "addresses"/ },
  { config: listing('10.0.0.101/24'), exitCode: 2, error: /addresses\[0\]: "10.0.0.101\/24" is not an IP address/ },
  { config: { control: '' }, exitCode: 2, error: /needs the control socket/ },
];

export const cases = [
  {
    name: 'bad setups are refused, and change nothing',
    hosts: 2,
    services: [],
    async run({ hosts: [host] }) {
      const before = await snapshot(host);
      for (const { prefix = [], config, exitCode = 1, error } of REFUSALS) {
        host.configure(config);
        const { code, output } = await host.attempt(...prefix, GLBPCTL, 'forward', host.file);
        assert.match(output, error);
        assert.equal(code, exitCode, output);
        assert.deepEqual(await snapshot(host), before, output);
      }
    },
  },
  {
    name: 'cleanup restores the host, and keeps the routes and tables of others',
    hosts: 1,
    addresses: [...ipv4(2), ...ipv6(2)],
    services: ['app', 'agent'],
    async run(site) {
      const [host] = site.hosts;
      await host.net.sysctl('net.ipv4.conf.eth0.arp_announce=1');
      await host.net.ip('route add local 10.0.0.200 dev lo', 'route add 10.5.0.0/24 dev eth0 protocol 222');
      await host.net.run('nft', 'add table ip other');
      const before = await snapshot(host);
      host.start('forwarder');
      await site.oneHolderEach();
      assert.match(await host.get(8080, '/pool'), /"fwd"/);
      for (const argument of [host.file, '--cleanup'])
        assert.match((await host.attempt(GLBPCTL, 'forward', argument)).output, /a forwarder is already running/);
      await host.restart('forwarder');
      await logged(host, /stopped.*started/s);
      await host.stop('forwarder');
      assert.notDeepEqual(await snapshot(host), before);
      for (const time of ['first', 'second']) {
        assert.equal((await host.attempt(GLBPCTL, 'forward', '--cleanup')).code, 0, time);
        assert.deepEqual(await snapshot(host), before);
      }
      await eventually(async () => assert.doesNotMatch(await host.get(8080, '/pool'), /"fwd"/));
    },
  },
  {
    name: 'warnings: no keys, a list in another order, a machine that takes an address',
    services: [],
    async run({ hosts: [first, second, unrelated] }) {
      first.configure({ auth: { keys: [] } });
      second.configure({ auth: { keys: [] }, ...listing(...ipv4(3).reverse()) });
      for (const host of [first, second]) host.start(...host.services);
      await logged(first, /no keys are enforced/);
      await warned(first, /bff-2 has a different list of addresses/);
      await unrelated.net.ip('address add 10.0.0.102/24 dev eth0');
      await unrelated.net.run('arping', '-U', '-c', '1', '-I', 'eth0', '10.0.0.102');
      await warned(first, /10.0.0.102 is also in use by another machine \(02:00:00:00:00:03\)/);
    },
  },
];
