// The controls: glbpd-setup serves these clusters, and doctor stays quiet about them, however unusual they are.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { eventually } from '../../support/wait.mjs';
import { pasteAndSucceed, untilSettled } from '../recipes/first-page.mjs';
import { doctorPrints, inConfig, inSiteFile, setUp, setUpAtOnce, succeeds, trial } from './trial.mjs';

/** It is not repeated, so a false problem fails the test even if it would pass. */
async function assertDoctorIsQuiet(host) {
  assert.doesNotMatch(await host.root.run('glbpctl doctor'), /^note:/m);
}

async function isQuiet(site) {
  await untilSettled(site.hosts);
  await site.each(assertDoctorIsQuiet);
}

/** The last host's output ends with doctor and a request, which works from a user's machine. Every host serves the address. */
async function works(site, output) {
  assert.match(output, new RegExp(`^web: the relay path through ${site.hosts.length} hosts works\nnothing is wrong$`, 'm'));
  assert.doesNotMatch(output, /^note:/m);
  const [request] = /curl .*/.exec(output);
  await pasteAndSucceed(site, request);
  const names = await pasteAndSucceed(site, request.replace('-o /dev/null', '').replace('/?[1-30]', '/api/host#[1-60]'));
  for (const { name } of site.hosts) assert.ok(names.includes(name), names);
  await isQuiet(site);
}

const plainly = async (hosts, site) => works(site, await setUp(hosts));

async function assertUrls(host, urls) {
  assert.deepEqual((await host.pool()).gateways.map(({ url }) => url).sort(), urls);
}

describe('a healthy cluster is set up, and quiet', SIDE_BY_SIDE, () => {
  trial('three hosts, which stay quiet while a forwarder restarts, and then an agent', {}, async ([bff1, bff2, bff3], site) => {
    await succeeds(bff1, {}, /^This host is ready\. Run the same command on: 10\.0\.0\.2 10\.0\.0\.3\n$/m);
    await succeeds(bff2, {}, /^This host is ready\. Run the same command on: 10\.0\.0\.3\n$/m);
    await works(site, await succeeds(bff3));
    assert.equal(await bff1.root.run('stat -c "%U %a" /etc/glbpd/{key,gateway.json}'), 'glbpd 400\nroot 644\n');

    const restart = (unit) => bff3.root.run(`systemctl stop ${unit}; sleep 1; systemctl start ${unit}`);
    await Promise.all([restart('glbpd-forward'), assertDoctorIsQuiet(bff1)]);
    const sampled = bff1.root.run('for _ in {1..60}; do glbpctl status --json; sleep 0.1; done');
    for (let restarts = 0; restarts < 3; restarts++) await restart('glbpd');
    assert.doesNotMatch(await sampled, /peer_no_forwarder|peer_unproven/);
  });

  trial('two hosts on plain HTTP, known only by their addresses', {
    hosts: 2, options: { site: 'http://10.0.0.101' }, before: `${inSiteFile('/ssl/d')}; echo 127.0.0.1 localhost >/etc/hosts`,
  }, plainly);

  trial('HTTPS on another port, with a private CA', {
    hosts: 2, options: { site: 'https://shop.example.com:8443' }, before: `${inSiteFile('s/443/8443/')}; : >/etc/ssl/certs/ca-certificates.crt`,
  }, plainly);

  trial('other services have ports 8008, 8080 and 8081, and the BFF has another route', {
    hosts: 2,
    options: { port: '8009', health: 'http://localhost:8008/actuator/health' },
    before: (host) => Promise.all([8008, 8080, 8081].map((port) => host.startGateway(port, '/actuator/health'))),
  }, async (hosts, site) => {
    const moved = /^note: port 8080 is taken, .* has port 8180\..*\nnote: port 8081 is taken, .* has port 8181\..*\n/m;
    await succeeds(hosts[0], {}, moved);
    await works(site, (await succeeds(hosts[1])).replace(moved, ''));
    await hosts[0].root.run('curl -fs http://127.0.0.1:8180/pool/web http://127.0.0.1:8181/status');
  });

  trial('hosts with two interfaces, listed by name, whose default route leads elsewhere', {
    options: { hosts: 'bff-1,bff-2,bff-3' },
    before: ({ root, number }) => root.run(`ip link add public up type veth peer name uplink; ip link set uplink up
      ip address add 192.0.2.${number}/24 dev public; ip route replace default via 192.0.2.254; ip route add 10.9.0.0/24 via 10.0.0.254`),
  }, async (hosts, site) => {
    await plainly(hosts, site);
    await assertUrls(hosts[0], hosts.map(({ number }) => `http://10.0.0.${number}:8008`));
    const files = await hosts[1].root.run('cat /etc/glbpd/gateway.json /etc/nginx/conf.d/glbpd-health.conf; test ! -e /etc/default/glbpd');
    assert.match(files, /"peers": \[ "10\.0\.0\.1", "10\.0\.0\.3" \]/);
    assert.doesNotMatch(files, /10\.0\.0\.2|192\.0\.2|127\.0\.1\.1|bff-2/);
  });

  trial('a third host joins, and knows only one of the others', {}, async ([bff1, bff2, bff3], site) => {
    await setUp([bff1, bff2], { hosts: 'bff-1,bff-2' });
    await succeeds(bff1, { hosts: 'bff-3', key: null, check: true });
    await works(site, await succeeds(bff3, { hosts: 'bff-1' }));
  });

  trial('a cloud without nftables, where pm2 runs the BFF', {
    hosts: 2,
    options: { address: 'none', unit: 'pm2-dev' },
    async before(host) {
      await host.stopGateway();
      await host.shell('dev').run('pm2 start /run/tools/gateway.mjs');
      await host.root.run('cp /run/home/dev/.pm2/pm2.pid /run/pm2-dev.pid; mount --bind /dev/null /usr/sbin/nft');
      await eventually(() => host.root.run('curl -fs http://127.0.0.1:3000/health'));
    },
  }, async (hosts, site) => {
    assert.match(await setUp(hosts), /^started glbpd-drain@pm2-dev\nDeploy with: glbpctl drain all --wait .*\nnothing is wrong\nNext, .* floating IP/m);
    await hosts[0].root.run('! systemctl is-active glbpd-forward');
    await hosts[0].untilWeights([100, 100]);
    await isQuiet(site);
  });

  trial("no unit, no handover, and no sign of nginx's master process", { hosts: 2, options: { unit: 'none' } }, async (hosts, site) => {
    assert.doesNotMatch(await setUp(hosts), /glbpd-drain/);
    await site.each(({ root }) => root.run(`rm /run/nginx.pid; systemctl disable --now glbpd-handover; systemctl restart glbpd`));
    await isQuiet(site);
  });

  trial("a host's own name in transport.peers does not resolve there", { hosts: 2 }, async ([host], site) => {
    await setUpAtOnce(site);
    await host.root.run(`${inConfig('s/"peers": \\[/& "bff-1.internal",/')}; systemctl restart glbpd`);
    await isQuiet(site);
  });

  // The hosts that probe warn that they cannot verify the URLs. Nothing else is reported.
  trial('a NAT, whose public addresses the hosts cannot reach', { options: { address: 'none' } }, async (hosts, site) => {
    await setUpAtOnce(site);
    await site.each(({ root, name }) => root.run(`sed -i -E 's/^10.0.0.([0-9]) (\\S+)/203.0.113.\\1 \\2\\n10.0.0.\\1/' /etc/hosts
      nft 'table inet nat { chain out { type filter hook output priority 0; ip daddr 203.0.113.0/24 drop; }; }'
      ${inConfig(`s|"port": 8008|"url": "http://${name}.example.com:8008"|`)}; systemctl restart glbpd`));
    await site.each(async (host) => {
      const { state } = await eventually(async () => {
        const [group] = JSON.parse(await host.root.run('glbpctl status --json')).groups;
        assert.deepEqual(group.gateways.map(({ probe }) => probe), Array(3).fill('unreachable'));
        return group;
      });
      await doctorPrints(host, ...state === 'Listen' ? [0, /^nothing is wrong\n$/] : [1, /^(.* does not respond as expected, .*\n)+$/]);
    });
  });
});
