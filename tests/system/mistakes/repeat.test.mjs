// A repeated glbpd-setup applies its arguments, and takes nothing away unless an option names it.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { eventually } from '../../support/wait.mjs';
import { ask, clientTrial, OWN, PAGE, READY, UNDONE } from './client-site.mjs';
import {
  changesNothing, doctorPrints, fails, firewall, hostsBehindAddress, inConfig, interrupt, refuses, restores, setUp, succeeds, trial,
} from './trial.mjs';

const CONFIG = '/etc/glbpd/gateway.json';
const ADDRESS = '10.0.0.101';
const APP = 'capacitor://localhost';
const WORKS = /^nothing is wrong$/m;
const ADDRESS_ONLY = { client: null, address: ADDRESS, hosts: '10.0.0.1,10.0.0.2' };

const configOf = ({ root }) => root.run(`cat ${CONFIG}`);
const peersOf = async (host) => JSON.parse(/"peers": (\[.*?\])/.exec(await configOf(host))[1]);
const readsPool = async (host, origin) => /^Access-Control-Allow-Origin: /m.test(await ask(host, `${OWN}/pool/web`, `-H 'Origin: ${origin}'`));

describe('a repeated command', SIDE_BY_SIDE, () => {
  clientTrial('adds a peer, shows that with --check, and keeps it when a stale list follows', { hosts: 3 }, async (hosts) => {
    const [host, , third] = hosts;
    await setUp(hosts.slice(0, 2), { hosts: 'bff-1,bff-2' });
    const change = /^ {2}transport\.peers: add "10\.0\.0\.3"$/m;
    await changesNothing(host, () => succeeds(host, { check: true }, /^would write the includes/m, /^would change .*gateway\.json:$/m, change));

    await third.root.run(firewall('tcp dport 443'));
    await refuses(host, {}, /bff-3\.shop\.example\.com does not serve/);
    await third.root.run('nft delete table inet firewall');
    await restores(host, () => succeeds(host, {}, change, /Run the same command on: bff-3$/m), 'cat /run/glbpd.pid');
    assert.match(await setUp(hosts.slice(1)), READY);
    assert.deepEqual(await peersOf(host), ['10.0.0.2', '10.0.0.3']);
    await changesNothing(host, () => succeeds(host, { hosts: 'bff-2,bff-1' }, /^note: these peers are not in --hosts, and stay: 10\.0\.0\.3\./m, READY));
  });

  clientTrial('keeps each half when its option is left out', { options: { address: ADDRESS } }, async (hosts, site) => {
    const [host] = hosts;
    assert.match(await setUp(hosts), READY);
    assert.deepEqual(await hostsBehindAddress(site), ['bff-1', 'bff-2']);
    assert.equal(await host.root.run('ss -Hltn sport = :8008'), '');
    for (const options of [{}, { address: null }, { address: 'none' }, ADDRESS_ONLY])
      await changesNothing(host, () => succeeds(host, options, WORKS));
  });

  clientTrial('gives the client the handover with --address none, and a load balancer its port', {}, async (hosts) => {
    const [host] = hosts;
    await setUp(hosts);
    assert.match(await setUp(hosts, { address: 'none', port: '8009' }), /^started glbpd-handover$[^]*^nothing is wrong$[^]*a floating IP/m);
    assert.match(await configOf(host), /"checks": \[ "\/health", \{ "url": "tls:/);
    assert.equal((await host.root.attempt('systemctl is-active glbpd-forward')).code, 1);
    await host.root.run('curl -sf http://10.0.0.2:8009/health');
  });

  clientTrial('undoes the client on a host with an address, and completes a run that was killed', {}, async (hosts, site) => {
    const [host, other] = hosts;
    await setUp(hosts, ADDRESS_ONLY);
    await restores(host, async () => assert.match((await interrupt(host, 'TERM', 'systemctl', "'restart glbpd'")).output, UNDONE));
    await doctorPrints(host, 0, WORKS);

    assert.equal((await interrupt(host, 'KILL', 'systemctl', "'restart glbpd'")).code, 137);
    await succeeds(host, {}, /^restarted glbpd$/m, /Run the same command on: bff-2$/m);
    await succeeds(other, {}, /^ {2}groups\[0\]\.port: replace it by "url"/m, READY);
    assert.deepEqual(await hostsBehindAddress(site), ['bff-1', 'bff-2']);
  });

  clientTrial('keeps the health route of the address, and names that of glbpGateway() beside it', {}, async ([host]) => {
    await host.stopGateway();
    await host.root.save(`http.createServer(({ url }, response) => response.writeHead(url === '/up' || (url === '/health' && fs.existsSync('/run/new')) ? 200 : 404,
      { 'Access-Control-Allow-Origin': '*' }).end()).listen(3000)`, '/run/bff.js');
    host.root.start('bff', 'echo $$ >/run/bff.pid; exec node -e "$(cat /run/bff.js)"');
    await eventually(() => host.root.run('curl -sf http://127.0.0.1:3000/up'));
    await succeeds(host, { ...ADDRESS_ONLY, health: 'http://127.0.0.1:3000/up' });
    assert.doesNotMatch(await succeeds(host, { check: true }), /note/);
    await host.root.run('touch /run/new');
    await succeeds(host, { check: true }, /^note: the agent checks \S+\/up, but the BFF also has the route \/health\..* --health http:\/\/127\.0\.0\.1:3000\/health/m);
  });

  clientTrial('undoes an address that the forwarder refuses', { hosts: 3, options: { hosts: 'bff-1,bff-2' } }, async ([host, other]) => {
    await setUp([host, other]);
    await restores(host, () => fails(host, { address: '10.0.0.3' }, /glbpd-forward did not start/, UNDONE));
    await doctorPrints(host, 0, WORKS);
  });

  clientTrial('undoes a new host that lacks the client of the others, or has it alone, and leaves no gateway behind', { hosts: 3 }, async (hosts) => {
    const [host, other, third] = hosts;
    const [old, all] = ['10.0.0.1,10.0.0.2', '10.0.0.1,10.0.0.2,10.0.0.3'];
    await setUp([host, other], { ...ADDRESS_ONLY, hosts: old });
    await restores(third, () => fails(third, { address: ADDRESS }, /run the command on the old hosts first/, UNDONE));
    await host.untilWeights([100, 100]);

    await setUp([host, other], { hosts: 'bff-1,bff-2' });
    for (const { root } of [host, other]) await root.run(`${inConfig('s|"transport"|"url_allow": "https://*.shop.example.com", &|')}; glbpctl reload`);
    await restores(third, () => fails(third, { ...ADDRESS_ONLY, hosts: all }, /do not accept this host's gateway\. If they have the client, add --client/, UNDONE));
    assert.match(await setUp(hosts, { address: ADDRESS }), READY);
  });

  trial('adds a second address, and keeps the first', { hosts: 2 }, async (hosts, site) => {
    await setUp(hosts);
    assert.match(await setUp(hosts, { address: '10.0.0.102' }), /^warning: .* gets 10\.0\.0\.102 too[^]*^ {2}groups\[0\]\.addresses: add "10\.0\.0\.102"$[^]*^restarted glbpd-forward$/m);
    await doctorPrints(hosts[0], 0, WORKS);
    assert.deepEqual(await hostsBehindAddress(site), ['bff-1', 'bff-2']);
    await site.network.client.run('curl', '-sf', '-m', '5', '--noproxy', '*', 'http://10.0.0.102/');
  });

  trial('adds a second address that the first host holds already, but not that of another machine', { hosts: 2 }, async (hosts, site) => {
    const [host, other] = hosts;
    const second = { address: '10.0.0.102' };
    await setUp(hosts);
    await succeeds(host, second);
    await eventually(async () => assert.match(await host.root.run('glbpctl status'), /10\.0\.0\.102 held by bff-1/));

    await refuses(other, { address: '10.0.0.254' }, /another machine has 10\.0\.0\.254/);
    // The holder relays half of the connections to the host that lacks the address, so a single check could pass by chance.
    for (let count = 0; count < 10; count++) await succeeds(other, { ...second, check: true });
    await succeeds(other, second);
    await doctorPrints(host, 0, WORKS);
    await site.network.client.run('curl', '-sf', '-m', '5', '--noproxy', '*', 'http://10.0.0.102/');
  });

  clientTrial('refuses peers on a second network card, until --hosts has them', { hosts: 3 }, async (hosts, site) => {
    const [host] = hosts;
    await site.each(({ root, number }) => root.run(`ip address add 192.168.7.${number}/24 dev eth0`));
    const listOf = (count) => hosts.slice(0, count).map(({ name, number }) => `${name}=192.168.7.${number}`).join();
    await setUp(hosts.slice(0, 2), { hosts: listOf(2) });
    await refuses(host, {}, /transport\.peers in \S+ has 192\.168\.7\.2, but bff-2\S+ is at 10\.0\.0\.2, in another network: .* --hosts bff-2=ADDRESS/);
    assert.match(await setUp(hosts, { hosts: listOf(3) }), READY);
    assert.deepEqual(await peersOf(host), ['192.168.7.2', '192.168.7.3']);
  });

  trial('knows peers by their names, follows a link, and leaves multicast and a variable alone', {}, async (hosts) => {
    const [host] = hosts;
    await setUp(hosts.slice(0, 2), { hosts: '10.0.0.1,10.0.0.2' });
    await host.root.run(`mkdir '/etc/glbpd/our files'; mv ${CONFIG} '/etc/glbpd/our files'; ln -s 'our files/gateway.json' ${CONFIG}; cp ${CONFIG} /run/first.json`);
    const useTransport = (text) => host.root.run(`sed 's/"peers": [^]]*]/${text}/' /run/first.json >${CONFIG}`);

    await useTransport('"peers": "${PEERS:-bff-2}"');
    await refuses(host, {}, /transport\.peers in \S+ comes from a variable, so this command cannot add "10\.0\.0\.3"/);
    await useTransport('"multicast": {}');
    await changesNothing(host, () => succeeds(host));
    await host.root.run("printf '10.0.0.%s agents\\n' 1 2 3 >>/etc/hosts; echo multi on >/etc/host.conf");
    await useTransport('"peers": "agents"');
    await changesNothing(host, () => succeeds(host));
    await useTransport('"peers": "fd00::2"');
    await changesNothing(host, () => succeeds(host, {}, /^note: no peer in \S+ has an IPv4 address/m));
    await useTransport('"peers": "bff-1, bff-2"');
    await succeeds(host);
    assert.deepEqual(await peersOf(host), ['bff-1', 'bff-2', '10.0.0.3']);
    await host.root.run(`test -L ${CONFIG}`);
  });

  clientTrial('lets only the page read the pool, even if nginx allows every origin', {
    layout: { server: 'add_header Access-Control-Allow-Origin * always; proxy_hide_header Access-Control-Allow-Origin;' },
  }, async (hosts) => {
    const [host] = hosts;
    const readers = () => Promise.all([PAGE, APP, 'http://localhost:5173', 'https://staging.shop.example.com'].map((origin) => readsPool(host, origin)));
    assert.doesNotMatch(await setUp(hosts), /any web page can read/);
    assert.deepEqual(await readers(), [true, false, false, false]);

    await succeeds(host, { page: APP }, /^ {2}http\.cors: add "capacitor:/m, /Run the same command on: bff-2$/m);
    await succeeds(hosts[1], { page: APP }, READY);
    await changesNothing(host, () => succeeds(host, { page: PAGE }, READY));
    assert.deepEqual(await readers(), [true, true, false, false]);
    await succeeds(host, { 'remove-page': APP }, /^ {2}http\.cors: remove "capacitor:/m);
    assert.deepEqual(await readers(), [true, false, false, false]);
    await succeeds(host, { check: true, page: 'http://localhost:5173' }, /^warning: http:\/\/localhost:5173 is a development server/m);
    await refuses(host, { 'remove-page': PAGE }, /--remove-page leaves no origin/);

    await host.root.run(`${inConfig('s/"cors": .*/"cors": []/')}; glbpctl reload`);
    await restores(host, () => succeeds(host, {}, /^note: any web page can read the pool/m), `cat ${CONFIG}`);
  });
});

describe('--remove-host', SIDE_BY_SIDE, () => {
  trial('needs a drain, waits for connections, and lets the host go first', {}, async (hosts, site) => {
    const [host, other, third] = hosts;
    const options = { 'remove-host': 'bff-3' };
    await setUp(hosts);
    await refuses(host, options, /the host at 10\.0\.0\.3 still has users: run "glbpctl drain all --wait" on it first/);
    await refuses(third, options, /this host still has users/);

    await changesNothing(host, () => succeeds(host, { 'remove-host': 'bff3' }, /^warning: bff3 is neither in --hosts nor a peer/m));

    await third.root.run('systemctl stop glbpd');
    await refuses(third, options, /glbpd is not running, so this host may still have users/);
    await refuses(host, options, /still has users, and its agent is not heard: start glbpd there/);
    await third.root.run('systemctl start glbpd; glbpctl drain all --wait');
    const idle = third.root.start('idle', `exec 3<>/dev/tcp/${ADDRESS}/80; echo GET / HTTP/1.1 >&3; echo open; exec sleep 300`);
    await eventually(() => assert.match(idle.text(), /open/));
    await changesNothing(third, () => fails(third, options, /still has connections at its virtual address/));
    await idle.end();

    await restores(third, () => succeeds(third, options, /^(?![^]*(warning|no agent))[^]*This host has left the cluster/), `cat ${CONFIG}`);
    await host.untilWeights([100, 100]);
    assert.equal(await third.root.run('ls /etc/systemd/system/*.wants; nft list tables; ip route show table local protocol 222'), '');
    await changesNothing(third, () => succeeds(third, options));
    await setUp([host, other], options);
    await doctorPrints(host, 0, WORKS);
    assert.deepEqual(await hostsBehindAddress(site), ['bff-1', 'bff-2']);
    await refuses(host, { 'remove-host': '10.0.0.2,10.0.0.3' }, /10\.0\.0\.2 still has users/, /names no other host/);
  });

  clientTrial('evicts a dead host, warns of the site\'s record, and spares a host that a wildcard names', { hosts: 3 }, async (hosts) => {
    const [host, other, third] = hosts;
    await setUp(hosts);
    third.halt();
    await host.untilWeights([100, 100, 0]);
    await host.root.run("printf '10.0.0.1 shop.example.com\\n10.0.0.3 shop.example.com\\n' >>/etc/hosts; echo multi on >/etc/host.conf");
    await succeeds(host, { 'remove-host': 'bff-3' }, /^warning: shop\.example\.com still leads to the removed host at 10\.0\.0\.3/m, /^bff-3 was removed from the pool/m);
    await succeeds(other, { 'remove-host': 'bff-3' }, /^ {2}transport\.peers: remove "10\.0\.0\.3"$/m);
    await doctorPrints(host, 0, WORKS);
    assert.doesNotMatch(await host.root.run('cat /etc/nginx/glbpd/*'), /bff-3/);

    for (const wildcard of ['10.0.0.1', '10.0.0.2']) {
      await host.root.run(`sed -i 's/^[0-9.]* bff-3/${wildcard} bff-3/' /etc/hosts`);
      await changesNothing(host, () => succeeds(host, { hosts: 'bff-1,bff-2', 'remove-host': 'bff-3' }));
    }
  });
});
