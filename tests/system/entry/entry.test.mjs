// glbpctl apply with real agents and the installed recipes. Only the provider's API is a mock.
import assert from 'node:assert/strict';
import { chmodSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, test } from 'node:test';
import { GLBPCTL } from '../../support/addresses/host.mjs';
import { Process } from '../../support/cluster/process.mjs';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { ADDRESS, allRight, heldBy, recipe, ROUTER, withEntrySite } from '../../support/entry/site.mjs';
import { codeBlock } from '../../support/manual.mjs';
import { eventually } from '../../support/wait.mjs';

const warns = (host, pattern) => eventually(async () => assert.match((await host.status()).warnings.join('\n'), pattern));
const sees = (host, state) => eventually(async () =>
  assert.equal((await host.status()).groups[0].gateways.find(({ node }) => node === host.name).state, state));

/** A block of docs/modes/entry.md, with each of `replacements` made. */
function fromPage(block, replacements) {
  let code = block;
  for (const [from, to] of Object.entries(replacements)) {
    assert.ok(code.includes(from), from);
    code = code.replaceAll(from, to);
  }
  return code;
}

function write(dir, name, text, mode = 0o644) {
  writeFileSync(join(dir, name), text, { mode });
  return join(dir, name);
}

async function failover(site, provider) {
  const [first, ...others] = site.hosts;
  for (const host of site.hosts) host.applyFloatingIp();
  await allRight(site.hosts);
  await Promise.all(site.hosts.map((host) => host.restart('agent')));
  await allRight(site.hosts);
  assert.equal((await provider.ask({})).writes, 0);

  await first.cutPower();
  const { holder, writes } = await heldBy(provider, others);
  assert.equal(writes, 1);
  assert.equal(await site.network.client.run('curl', '-sSf', '--noproxy', '*', `http://${ADDRESS}:3000/`), String(holder - 100));
  const story = new RegExp(`-5-ENTRY: the entry is wrong: it is ${first.server}, not ${holder};[^]*-5-ENTRY: set ${holder}$`, 'm');
  await eventually(() => assert.match(others.map((host) => host.log('ip')).join(''), story));
  await provider.ask({ holder: first.server });
  await heldBy(provider, others);

  // A runner that was stopped is no longer listed. One that died would be, with a warning.
  assert.equal(await others[0].stop('ip'), 0);
  await eventually(async () => assert.deepEqual(await others[0].entries(), []));
}

async function drain(site, provider) {
  const [first, second] = site.hosts;
  for (const host of site.hosts) host.applyFloatingIp('--ttl', '3');
  await allRight(site.hosts);
  await provider.ask({ status: 500 });
  await first.ctl('drain', 'web');
  await warns(first, /entry ip: get failed: exit code 22: HTTP 500: .*down for maintenance/);
  const { code, output } = await first.attempt(GLBPCTL, 'drain', 'web', '--wait=2');
  assert.equal(code, 1);
  assert.match(output, /TTL of 3 s[^]*entry ip may still lead to this host.*stop its runner/);
  assert.match((await first.attempt(GLBPCTL, 'doctor')).output, /entry ip: get failed/);

  await provider.ask({ status: 200, delayMs: 4000 });
  await first.ctl('drain', 'web', '--wait');
  assert.equal((await provider.ask({})).holder, second.server);
  assert.match(await first.ctl('status'), /Entry ip is right, last read as 102/);
}

/** Both scripts use the recipe's function api. One has the lines of modes/entry.md, and the other pipes it into jq. */
async function refusal({ hosts: [host], dir }, provider) {
  const head = readFileSync(recipe('floating-ip'), 'utf8').split('\ncase $1 in')[0];
  const scripts = { page: codeBlock('floating-ip-script'), pipe: 'api "$URL" | jq .floating_ip.server\n' };
  for (const [name, body] of Object.entries(scripts))
    host.apply(name, ['--one', 'server', '--turn', '1', '--every', '1', write(dir, name, `${head}\n${body}`, 0o755)], host.providerEnv);
  await allRight([host], 2);
  await provider.ask({ status: 500 });
  await warns(host, /entry page: get failed: exit code 22: HTTP 500: .*down for maintenance/);
  await warns(host, /entry pipe: get failed: it printed nothing, .* only for a free address \(exit code 0: HTTP 500: .*down for maintenance/);
  assert.deepEqual((await host.entries()).map(({ writes }) => writes), [0, 0]);
}

/** Each host's health check notices the database's hiccup at another time. */
async function hiccup(site, provider) {
  const [first, second] = site.hosts;
  for (const host of site.hosts) {
    const route = write(host.dir, 'route', 'in\n');
    host.applyFloatingIp();
    host.apply('route', ['--self', write(host.dir, 'route.sh', `#!/bin/sh\n[ "$1" = get ] && exec cat ${route}\necho "$2" >${route}\n`, 0o755)]);
  }
  await allRight(site.hosts, 2);
  for (const [host, status] of [[first, 503], [second, 503], [second, 200], [first, 200]]) {
    host.setHealth(status);
    await sees(host, status === 200 ? 'active' : 'down');
  }
  await allRight(site.hosts, 2);
  for (const host of site.hosts) assert.deepEqual((await host.entries()).map(({ writes }) => writes), [0, 0]);

  first.setHealth(503);
  await heldBy(provider, [second]);
  await eventually(() => assert.equal(readFileSync(join(first.dir, 'route'), 'utf8'), 'out\n'));
  assert.match(second.log('ip'), /the failing gateway gets a few seconds to recover/);
}

async function flapping(site, provider) {
  const [first, second] = site.hosts;
  for (const host of site.hosts) host.applyFloatingIp();
  await allRight(site.hosts);
  for (const [status, state] of [[503, 'wrong'], [200, 'right']]) {
    first.setHealth(status);
    await eventually(async () => assert.equal((await second.entries())[0].state, state));
  }
  assert.equal((await provider.ask({})).writes, 0);
  first.setHealth(503);
  assert.equal((await heldBy(provider, [second])).writes, 1);
  assert.match(second.log('ip'), /it is 101, not 102; its gateway failed twice within a minute/);
}

async function rehearsal(site, provider) {
  for (const host of site.hosts) host.applyFloatingIp('--turn', '2');
  await provider.ask({ readOnly: '10.0.0.2' });
  await allRight(site.hosts);
  // Stands in for `ssh HOST sudo`.
  const ssh = `ssh() { dir=${site.dir}/$1; shift 2; GLBPD_CONTROL=$dir/control.sock PATH=${dirname(GLBPCTL)} "$@"; }`;
  const script = fromPage(codeBlock('entry-rehearsal'), { ' bff-3"': '"', 'https://shop.example.com/': `http://${ADDRESS}:3000/` });
  const shell = new Process(site.network.client.argv('env', 'no_proxy=*', 'sh', '-ec', `${ssh}\n${script}`), { log: join(site.dir, 'rehearsal.log') });
  const { code } = await shell.exited;
  const output = shell.text();
  assert.equal(code, 0, output);
  assert.deepEqual(output.match(/\S+(?= serves the site)/g), ['bff-1', 'bff-2', 'bff-1']);
  assert.match(output, /^bff-1: entry ip is right, last read as 101; writes [1-9]\d*, failed calls 0$/m);
  assert.match(output, /^bff-2: entry ip is right, last read as 101; writes ([1-9]\d*), failed calls \1$/m);
  assert.match(site.hosts[1].log('ip'), /set failed: exit code 22: HTTP 403: .*the token is read-only/);
  for (const host of site.hosts) await sees(host, 'active');
}

async function missingProgram({ hosts: [host], dir }) {
  host.apply('late', ['--self', '--turn', '1', join(dir, 'late')]);
  await warns(host, /entry late: get failed: \S+\/late cannot be started: No such file or directory/);
  assert.match((await host.attempt(GLBPCTL, 'doctor')).output, /late cannot be started/);
  await eventually(async () => assert.match(await host.get(8081, '/metrics'), /^glbp_entry_ok\{group="web",entry="late"\} 0$/m));
  const program = write(dir, 'late', '#!/bin/sh\necho in\n');
  await warns(host, /late cannot be started: it is not executable: chmod \+x/);
  chmodSync(program, 0o755);
  await allRight([host]);
  assert.doesNotMatch((await host.status()).warnings.join(), /entry/);

  host.commands.nohup = ['nohup', ...host.commands.late];
  host.start('nohup');
  await allRight([host], 2);
  host.processes.nohup.kill('SIGHUP');
  host.processes.late.kill('SIGHUP');
  assert.equal((await host.processes.late.exited).code, 0);
  writeFileSync(program, '#!/bin/sh\nexit 9\n');
  await warns(host, /get failed: exit code 9/);
  assert.equal((await host.entries()).length, 1);
}

async function badPrograms({ hosts: [host], dir }) {
  const written = join(dir, 'written');
  const script = (name, get) => write(dir, name, `#!/bin/sh\n[ "$1" = set ] && exec touch ${written}\n${get}\n`, 0o755);
  const typo = await host.attempt(GLBPCTL, 'apply', 'wbe', '--self', script('out', 'echo out'));
  assert.equal(typo.code, 1);
  assert.match(typo.output, /this agent has no group wbe/);

  host.apply('label', ['--one', 'absent', script('null', 'echo null')]);
  host.apply('hangs', ['--self', '--turn', '1', script('hangs', 'echo out; sleep 60')]);
  host.apply('garbage', ['--all', 'ip', script('garbage', 'echo "<html>"')]);
  host.apply('silent', ['--one', 'server', script('silent', 'true')]);
  host.apply('floods', ['--all', 'ip', script('floods', 'yes')]);
  host.apply('dies', ['--self', script('dies', '[ "$1 $2" = "--json get" ] && echo in; echo noise >&2'), '--json']);
  await warns(host, /entry label needs the label absent/);
  await warns(host, /entry hangs: get failed: killed: timed out/);
  await warns(host, /entry garbage: get failed: it printed '<html>'/);
  await warns(host, /entry silent: get failed: it printed nothing, but must print the holder's value; none is only for a free address/);
  await warns(host, /entry floods: get failed: killed: too much output/);
  await eventually(async () => assert.match(await host.get(8081, '/metrics'), /^glbp_entry_ok\{group="web",entry="garbage"\} 0$/m));

  await host.stop('dies', 'SIGKILL');
  await warns(host, /the runner of entry dies has died/);
  host.start('dies');
  for (const name of ['label', 'hangs', 'garbage', 'silent', 'floods']) assert.equal(await host.stop(name), 0);
  await allRight([host]);
  assert.doesNotMatch((await host.status()).warnings.join(), /entry/);
  assert.ok(!existsSync(written));
}

async function remedies({ hosts, dir }) {
  const [host, other] = hosts;
  const holder = write(dir, 'holder', '101\n');
  const program = write(dir, 'forgets', `#!/bin/sh\n[ "$1" = set ] || cat ${holder}\n`, 0o755);
  const recovers = () => eventually(async () => {
    for (const each of hosts) assert.doesNotMatch((await each.status()).warnings.join(), /entry/);
  });
  host.apply('ip', ['--one', 'server', '--turn', '1', program]);
  await allRight([host]);

  for (const apply of [(each) => each.ctl('reload'), (each) => each.restart('agent')]) {
    for (const [each, labels, warning] of [[host, {}, /needs the label server/], [other, { server: '101' }, /both have the value 101/]]) {
      each.configure(labels);
      await eventually(() => each.ctl('reload'));
      await warns(host, warning);
      each.configure();
      await apply(each);
      await allRight([host]);
      await recovers();
    }
  }

  write(dir, 'holder', 'none\n');
  await warns(host, /has been wrong for three turns/);
  write(dir, 'holder', '101\n');
  await recovers();

  await host.stop('ip', 'SIGKILL');
  await warns(host, /the runner of entry ip has died/);
  await host.restart('agent');
  await recovers();
}

function startNameServers(site) {
  const { dir } = site;
  const secret = Buffer.alloc(32, 1).toString('base64');
  write(dir, 'shop.test.zone', '@ 1 SOA ns hostmaster 1 60 60 60 1\n@ 1 NS ns\nns 1 A 10.0.0.254\nwww 3600 A 10.0.0.1\nwww 3600 A 10.0.0.2\n'
    + 'alias 1 CNAME www\nchain 1 CNAME alias\ncdn 1 CNAME shop.cdn.test.\ndangling 1 CNAME gone\n');
  site.startOnRouter('knotd', '-c', write(dir, 'knot.conf', [
    'server:', `  rundir: ${dir}`, `  listen: ${ROUTER}@53`, 'log:', '  - target: stderr', '    any: info', 'database:', `  storage: ${dir}`,
    'key:', '  - id: entry', '    algorithm: hmac-sha256', `    secret: ${secret}`,
    'acl:', '  - id: update', '    key: entry', '    action: update',
    'zone:', '  - domain: shop.test', `    storage: ${dir}`, '    acl: update', ''].join('\n')));
  site.startOnRouter('unbound', '-d', '-c', write(dir, 'unbound.conf', [
    'server:', 'interface: 10.9.0.254', 'access-control: 10.9.0.0/24 allow', 'username: ""', 'chroot: ""', 'pidfile: ""', 'use-syslog: no',
    `directory: "${dir}"`, 'module-config: "iterator"', 'local-zone: "test." nodefault',
    'stub-zone:', 'name: "shop.test"', `stub-addr: ${ROUTER}`, 'forward-zone:', 'name: "."', `forward-addr: ${ROUTER}`, ''].join('\n')));
  return [`SERVER=${ROUTER}`, 'ZONE=shop.test', 'NAME=www.shop.test', `KEY=${write(dir, 'tsig', `hmac-sha256:entry:${secret}\n`)}`];
}

async function dns(site) {
  const env = startNameServers(site);
  const resolves = (type, expected) => eventually(async () => {
    const output = await site.network.client.run('kdig', '+short', '@10.9.0.254', 'www.shop.test', type);
    assert.deepEqual(output.trim().split('\n').sort(), expected);
  });
  const [first] = site.hosts;
  const lowerTtl = fromPage(codeBlock('dns-lower-ttl'), {
    '/etc/glbpd/apply-dns.conf': write(site.dir, 'apply-dns.conf', `${env.join('\n')}\n`),
    '/usr/local/share/glbpd/recipes/dns-records': recipe('dns-records'),
    'GLBP_TTL=30': 'GLBP_TTL=1',
  });
  const records = async () => (await first.net.run('kdig', '+noall', '+answer', `@${ROUTER}`, 'www.shop.test')).match(/\d+(?=\s+IN\s+A\s)/g);
  await eventually(async () => assert.deepEqual(await records(), ['3600', '3600']));
  await first.net.run('sh', '-c', lowerTtl);
  assert.deepEqual(await records(), ['1', '1']);

  for (const host of site.hosts) {
    host.apply('a', ['--all', 'ip', '--ttl', '1', recipe('dns-records')], env);
    host.apply('aaaa', ['--all', 'ip6', '--ttl', '1', recipe('dns-records'), 'AAAA'], env);
  }
  await allRight(site.hosts, 2);
  await resolves('A', ['10.0.0.1', '10.0.0.2']);
  await resolves('AAAA', ['fd00::1', 'fd00::2']);
  await site.hosts[0].stop('app', 'SIGKILL');
  await resolves('A', ['10.0.0.2']);
  await resolves('AAAA', ['fd00::2']);
  const refused = await site.hosts[1].attempt('env', ...env, 'NAME=www.other.test', recipe('dns-records'), 'get');
  assert.equal(refused.code, 1);
  assert.match(refused.output, /^.*REFUSED/);

  write(site.dir, 'tsig', `hmac-sha256:entry:${Buffer.alloc(32, 2).toString('base64')}\n`);
  site.hosts[1].apply('key', ['--all', 'ip', recipe('dns-records')], env);
  await warns(site.hosts[1], /entry key: get failed: .*TSIG/);
}

async function alias(site) {
  const [host] = site.hosts;
  const env = startNameServers(site);
  const get = (name, type = 'A') => host.attempt('env', ...env, `NAME=${name}.shop.test`, recipe('dns-records'), type, 'get');
  await eventually(async () => assert.match((await get('www')).output, /^10\.0\.0\.1$/m));
  assert.equal((await get('new')).code, 0);
  const targets = { alias: 'www.shop.test', chain: 'www.shop.test', cdn: 'shop.cdn.test', dangling: 'gone.shop.test' };
  for (const [name, target] of Object.entries(targets)) {
    for (const type of ['A', 'AAAA']) {
      const { code, output } = await get(name, type);
      assert.equal(code, 1, `${name} ${type}`);
      assert.ok(output.includes(`set NAME to its target, ${target},`), output);
    }
  }
  host.apply('dns', ['--all', 'ip', recipe('dns-records')], [...env, 'NAME=alias.shop.test']);
  await warns(host, /entry dns: get failed: .*alias\.shop\.test is an alias \(CNAME\): set NAME to its target, www\.shop\.test, and ZONE to its zone/);
  assert.equal((await host.entries())[0].writes, 0);
}

async function bgp(site) {
  const bird = (dir, config) => ['bird', '-f', '-s', join(dir, 'bird.ctl'), '-c', write(dir, 'bird.conf', `protocol device {}\n${config}\n`)];
  const session = (local, neighbour, policy) => `protocol bgp { local as ${local}; neighbor ${neighbour}; connect delay time 1; ipv4 { ${policy} }; }`;
  const routes = (expected) => eventually(async () =>
    assert.deepEqual((await site.network.router.ip(`route show ${ADDRESS}`)).match(/10\.0\.0\.\d/g), expected));
  await site.network.router.ip(`route delete ${ADDRESS}`);
  site.startOnRouter(...bird(site.dir, `router id ${ROUTER}; protocol kernel { merge paths on; ipv4 { export all; }; }
    ${site.hosts.map(({ number }) => session(65000, `10.0.0.${number} as 65001`, 'import all; export none;')).join('\n')}`));
  for (const host of site.hosts) {
    host.commands.bird = bird(host.dir, `router id 10.0.0.${host.number}; protocol static entry { ipv4;
      include "${host.dir}/routes*/*.conf";
      }
      ${session(65001, `${ROUTER} as 65000`, 'import none; export all;')}`);
    host.start('bird');
    await eventually(() => assert.ok(existsSync(join(host.dir, 'bird.ctl'))));
    mkdirSync(join(host.dir, 'routes'));
    host.apply('bgp', ['--self', recipe('bgp-anycast')],
      [`PREFIX=${ADDRESS}/32`, `RUNTIME_DIRECTORY=${host.dir}/routes`, `BIRD_SOCKET=${host.dir}/bird.ctl`]);
  }
  await routes(['10.0.0.1', '10.0.0.2']);
  await site.hosts[0].stop('app', 'SIGKILL');
  await routes(['10.0.0.2']);
  site.hosts[0].start('app');
  await routes(['10.0.0.1', '10.0.0.2']);
  for (const host of site.hosts) assert.deepEqual((await host.entries()).map(({ failures }) => failures), [0]);
}

describe('the entry point', SIDE_BY_SIDE, () => {
  for (const [name, hosts, run, group] of [
    ['a floating IP stays through restarts of the agents, and leaves a dead host with one write', 3, failover],
    ['drain --wait fails while the API does, and then waits until the address has moved', 2, drain],
    ["the provider's refusal reaches the warning, from the lines of modes/entry.md and through a pipe", 2, refusal],
    ['a brief 503 on all hosts moves nothing, and a lasting one on the holder does', 2, hiccup],
    ['a holder that fails twice within a minute loses the address', 2, flapping],
    ['the rehearsal in modes/entry.md makes every host write, and shows a read-only token', 2, rehearsal, { refresh_ms: 200 }],
    ['a missing program causes a warning until it is there, and SIGHUP stops a runner unless it is ignored', 2, missingProgram],
    ['a missing label, and programs that hang or print garbage, cause warnings and no write', 2, badPrograms],
    ['each warning ends after its remedy', 2, remedies],
    ['A and AAAA records at Knot follow the pool, as unbound sees them, and a wrong key causes a warning', 2, dns],
    ['a name that is a CNAME causes a warning that names its target', 2, alias],
    ['BIRD announces a route only while the gateway is in rotation', 2, bgp],
  ]) test(name, { timeout: 180000 }, () => withEntrySite({ hosts, group }, run));
});
