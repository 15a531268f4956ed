// glbpd-setup sets an unusual host up, or refuses it with the real cause.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { ask, clientTrial, OWN, READY } from './client-site.mjs';
import { changesNothing, fails, inConfig, meetsPrerequisites, refuses, RELOAD, setUp, succeeds, trial } from './trial.mjs';

/** The host's address moves to loopback. Its two uplinks get others, over which the other host reaches it. */
const moveToLoopback = ({ root, number }) => root.run(`ip address add 10.0.1.${number}/24 dev eth0; ip address add 10.0.2.${number}/24 dev eth0
  ip address delete 10.0.0.${number}/24 dev eth0; ip address add 10.0.0.${number}/32 dev lo
  ip route add 10.0.0.${3 - number} nexthop via 10.0.1.${3 - number} nexthop via 10.0.2.${3 - number}
  sed -i 's/^127.0.1.1/10.0.0.${number}/' /etc/hosts`);

/** Includes that double the files ten times, of which the last has 2,048 directives. */
const MULTIPLY_INCLUDES = `cd /etc/nginx; yes 'index a;' | head -n 2048 >level0
  for n in $(seq 10); do echo "include level$((n - 1)); include level$((n - 1));" >level$n; done
  echo 'server { listen 81; include level10; }' >conf.d/large.conf`;

describe('glbpd-setup', SIDE_BY_SIDE, () => {
  clientTrial('finds the agent\'s port however gateway.json spells it', {}, async ([host]) => {
    await succeeds(host);
    await host.root.run('cp /etc/glbpd/gateway.json /run/gateway.json; echo AGENT_PORT=9091 >/etc/default/glbpd');
    const useListen = (value) => host.root.run(`cp /run/gateway.json /etc/glbpd; ${inConfig(`s|"127.0.0.1:8080"|${value}|`)}`);

    for (const value of ['9090', '"127.0.0.1:${AGENT_PORT}"', '/* "127.0.0.1:1" */ "10.0.0.1:9092"']) {
      await useListen(value);
      await host.root.run('systemctl restart glbpd');
      await succeeds(host);
      assert.match(await ask(host, `${OWN}/pool/web`), /^HTTP\/1\.1 200 [^]*"gateways"/, value);
    }
    await useListen('"127.0.0.1:${NO_PORT}"');
    await refuses(host, {}, /gateway\.json:\d+:\d+: http\.listen: environment variable NO_PORT is not set/);
  });

  clientTrial('installs the key for a gateway.json that was copied from another host', {}, async ([host, other], site) => {
    await succeeds(host);
    const config = await host.root.run('cat /etc/glbpd/gateway.json');
    await other.root.run(`cp ${site.share('copy.json', config.replace('10.0.0.2', '10.0.0.1').replace('"127.0.0.1:8080"', '9090'))} /etc/glbpd/gateway.json`);
    await succeeds(other, {}, /^wrote \/etc\/glbpd\/key$/m, READY);
  });

  clientTrial('advertises the address of a host that has it on loopback, and two uplinks', { before: moveToLoopback }, async (hosts) => {
    assert.match(await setUp(hosts), READY);
    assert.match(await hosts[0].root.run('cat /etc/glbpd/gateway.json'), /"advertise": "10\.0\.0\.1"/);
  });

  trial('advertises that address without the client too', { hosts: 2, before: moveToLoopback, options: { address: 'none' } }, async (hosts) => {
    assert.match(await setUp(hosts), /^nothing is wrong$/m);
  });

  clientTrial('names an international name', {}, async ([host]) => {
    for (const options of [{ site: 'https://bücher.example.com' }, { page: 'https://bücher.example.com' }, { hosts: 'bff-1,\u00A0bff-2' }])
      await refuses(host, options, new RegExp(`--${Object.keys(options)[0]} has a character that is not ASCII .* xn--`));
  });

  clientTrial('takes a space after the last host', {}, async ([host]) => {
    for (const hosts of ['bff-1,bff-2 ', ' bff-1\tbff-2,\r\n']) await meetsPrerequisites(host, { hosts });
  });

  clientTrial('names a full /run', {}, async ([host]) => {
    await host.root.run(`seq 200000 | sed 's/^/# /' >/etc/nginx/conf.d/comments.conf; ${RELOAD}`);
    for (const freeKb of [0, 512]) {
      await host.root.run(`mount -o remount,size=$(($(df -k --output=used /run | tail -n 1) + ${freeKb}))k /run`);
      await changesNothing(host, () => fails(host, {}, /^glbpd-setup: \/run is full, .*\n$/));
    }
  });

  clientTrial('refuses a configuration beyond its limits', {}, async ([host]) => {
    await host.root.run(MULTIPLY_INCLUDES);
    await refuses(host, {}, /nginx's configuration has more than a million directives, .* follow "The files by hand"/);
  });
});
