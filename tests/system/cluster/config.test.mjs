// Config files with mistakes, and reloads.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { closeSync, constants, mkdirSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, GLBPD } from '../../support/cluster/cluster.mjs';
import { ip4 } from '../../support/cluster/net.mjs';
import { converged, moves, takeovers } from '../../support/cluster/predicates.mjs';
import { Process } from '../../support/cluster/process.mjs';
import { clusterTest, within } from '../../support/cluster/testing.mjs';
import { now, run, sleep } from '../../support/cluster/sh.mjs';
import { eventually, until } from '../../support/wait.mjs';

const DIGITS = 'c0ffee00'.repeat(8);

const urlIs = (host, url) => (world) => world.get(host.name).pool.json?.gateways
  .some((gateway) => gateway.url === url && gateway.state === 'active');
/** Sets `path` (array) in the config to `value`. */
const set = (path, value) => (config) => {
  const last = path.at(-1);
  path.slice(0, -1).reduce((object, key) => (object[key] ??= {}), config)[last] = value;
};
const replace = (from, to) => (_, text) => text.replace(from, to);
const keyFile = (content, mode) => (config, _, dir) => {
  const file = join(dir, 'key');
  if (content !== null) writeFileSync(file, content, { mode });
  config.auth = { mode: 'enforce', keys: [{ id: 1, file }] };
};

// [what, change of the config or of its text, what the line must say, text on the line at fault]
const MISTAKES = [
  ['a misspelt key', set(['groups', 0, 'timers', 'helo_ms'], 100), /helo_ms.*hello_ms/, 'helo_ms'],
  ['a misspelt key at the top', set(['nod'], 'x'), /nod.*node/, '"nod"'],
  ['a wrong type', set(['groups', 0, 'priority'], 'high'), /groups\[0\]\.priority/, '"high"'],
  ['a priority of 0', set(['groups', 0, 'priority'], 0), /priority.*1.*255/, '"priority"'],
  ['a priority of 256', set(['groups', 0, 'priority'], 256), /priority/, '"priority"'],
  ['hold below 3 hello', set(['groups', 0, 'timers', 'hold_ms'], 200),
    /hold_ms: must be at least 3 x hello_ms/, '"hold_ms"'],
  ['a threshold that is never crossed', set(['groups', 0, 'weighting'], { max: 100, upper: 200 }),
    /upper/, '"upper"'],
  ['a Windows path with single backslashes', replace(/"state_dir": "[^"]*"/,
    '"state_dir": "C:\\ASR\\config"'), /\\\\|backslash/i, 'C:\\ASR'],
  ['a Windows path that parses to a newline', replace(/"state_dir": "[^"]*"/,
    '"state_dir": "C:\\new"'), /\\\\|backslash/i, 'C:\\new'],
  ['a missing comma', replace(/"cluster": "test",/, '"cluster": "test"'), /./, null],
  ['a duplicate key', replace(/"cluster": "test",/, '"cluster": "test", "cluster": "x",'),
    /duplicate|twice/i, null],
  ['an array instead of an object', () => '[]', /object/, null],
  ['an empty file', () => '', /./, null],
  ['a node name with a blank', set(['node'], 'BFF 1'), /node/, '"BFF 1"'],
  ['no group', set(['groups'], []), /groups/, '"groups"'],
  ['two groups of one number', (config) => {
    config.groups.push({ ...config.groups[0], name: 'mobile' });
  }, /groups\[1\]\.id/, null],
  ['a url with a query', set(['groups', 0, 'url'], 'http://10.77.0.1/?a=1'), /groups\[0\]\.url/,
    '?a=1'],
  ['a url with a user', set(['groups', 0, 'url'], 'http://me:pw@10.77.0.1/'), /groups\[0\]\.url/,
    'me:pw'],
  ['an address that is none', set(['http', 'listen'], 'localhost:99999'), /http\.listen/, '99999'],
  ['a check of an unknown scheme', set(['groups', 0, 'checks', 0, 'url'], 'ftp://127.0.0.1/'),
    /checks\[0\]/, 'ftp:'],
  ['a program without its path', (config) => {
    config.groups[0].checks.push({ name: 'disk', exec: ['check_disk'] });
  }, /"check_disk" is not an absolute path/, '"check_disk"'],
  ['https without a certificate', set(['http', 'tls'], { key: '/k' }), /tls: has no "certificate"/,
    '"tls"'],
  ['no keys', (config) => { delete config.auth; }, /auth\.keys: is missing.*glbpctl genkey/, null],
  ['a key file that is missing', keyFile(null), /glbpctl genkey/, '/key"'],
  ['a key file open to others', keyFile(`${DIGITS}\n`, 0o644), /0600|chmod|mode/, '/key"'],
  ['a key of 63 digits', keyFile(`${DIGITS.slice(1)}\n`, 0o600), /64/, '/key"'],
  ['a date that is none', (config, text, dir) => {
    keyFile(`${DIGITS}\n`, 0o600)(config, text, dir);
    config.auth.keys[0].accept_until = 'tomorrow';
  }, /accept_until/, '"tomorrow"'],
];

function glbpd(host, args) {
  const [command, ...rest] = host.argv([GLBPD, ...args]);
  return spawnSync(command, rest, { encoding: 'utf8', timeout: 20000 });
}

test('broken config files', { timeout: 400000 }, async (t) => {
  const cluster = new Cluster({ n: 1 });
  const [host] = cluster.hosts;
  t.after(() => cluster.stop());
  await host.startPoller();
  const pristine = JSON.stringify(host.config);

  for (const [what, change, says, fault] of MISTAKES) {
    await t.test(what, () => {
      const dir = join(cluster.dir, what.replace(/\W/g, '-'));
      mkdirSync(dir);
      const config = JSON.parse(pristine);
      const before = JSON.stringify(config, null, 2);
      const text = change(config, before, dir) ?? JSON.stringify(config, null, 2);
      const file = join(dir, 'gateway.json');
      writeFileSync(file, typeof text === 'string' ? text : JSON.stringify(config, null, 2));
      const written = typeof text === 'string' ? text : JSON.stringify(config, null, 2);
      for (const args of [['--check', '-c', file], ['-c', file]]) {
        const { status, signal, stderr } = glbpd(host, args);
        assert.equal(status, 2, `exit ${status ?? signal}: ${stderr}`);
        const lines = stderr.split('\n').filter(Boolean);
        assert.equal(lines.length, 1, stderr);
        assert.match(lines[0], says);
        const place = /gateway\.json:(\d+):(\d+): /.exec(lines[0]);
        assert.ok(place, `no line and column: ${lines[0]}`);
        if (fault) {
          const line = written.slice(0, written.indexOf(fault)).split('\n').length;
          assert.equal(Number(place[1]), line, lines[0]);
        }
      }
    });
  }

  await t.test('several mistakes are told in one run', () => {
    const config = JSON.parse(pristine);
    config.groups[0].priority = 0;
    config.nod = 'x';
    const file = join(cluster.dir, 'gateway.json');
    writeFileSync(file, JSON.stringify(config, null, 2));
    const { status, stderr } = glbpd(host, ['--check', '-c', file]);
    assert.equal(status, 2);
    assert.equal(stderr.split('\n').filter(Boolean).length, 2, stderr);
  });

  await t.test('a check whose program is not there is a warning, and the agent starts', async () => {
    host.config.groups[0].checks = [{ name: 'disk', exec: ['/nowhere/check_disk'] }];
    const { status, stderr } = glbpd(host, ['--check', '-c', host.writeConfig()]);
    assert.equal(status, 0);
    assert.match(stderr, /^warning: groups\[0\]\.checks\[0\]\.exec: \/nowhere\/check_disk: No such file[^\n]*\n$/);
    host.startAgent();
    await eventually(() => assert.match(host.ctl('status').stdout,
      /Track check disk state Down, last: cannot be started: No such file/));
    assert.equal((await host.agent.end()).code, 0);
  });

  await t.test('a file that is not there', () => {
    const { status, stderr } = glbpd(host, ['-c', join(cluster.dir, 'nowhere.json')]);
    assert.equal(status, 2);
    assert.match(stderr, /nowhere\.json/);
  });

  await t.test('a second agent on one host: exit 1, and the first one runs on', async () => {
    host.config = JSON.parse(pristine);
    const agent = host.startAgent();
    await until(() => `the first agent:\n${agent.text()}`, async () => (await host.get('/health')).code === 200);
    const config = JSON.parse(pristine);
    config.control = join(cluster.dir, 'other.sock');
    config.state_dir = join(cluster.dir, 'other');
    config.http = { listen: '', admin_listen: '' };
    const file = join(cluster.dir, 'second.json');
    writeFileSync(file, JSON.stringify(config, null, 2));
    assert.equal(glbpd(host, ['--check', '-c', file]).status, 0, '--check starts nothing');
    const { status, stderr } = glbpd(host, ['-c', file]);
    assert.equal(status, 1, stderr);
    assert.match(stderr, /transport\.listen.*3222.*in use/i);
    assert.equal((await host.get('/health')).code, 200);
  });
});

// [what /etc/glbpd is made by, exit code, what is said]
const PLACES = [
  ['true', 2, /^glbpd: \/etc\/glbpd\/gateway\.json does not exist; .* --check -c FILE\n$/],
  ['touch glbpd', 2, /^glbpd: \/etc\/glbpd\/gateway\.json does not exist; .* --check -c FILE\n$/],
  [`mkdir glbpd && echo '{"auth": {"keys": []}}' >glbpd/gateway.json`, 0, /^$/],
  ['mkdir glbpd && echo >glbpd/gateway.json', 2, /^\/etc\/glbpd\/gateway\.json:/],
  ['mkdir -m 000 glbpd', 2, /^\/etc\/glbpd\/gateway\.json: cannot be read: Permission denied$/m],
  ['ln -s glbpd glbpd', 2, /^\/etc\/glbpd\/gateway\.json: cannot be read: Too many levels/],
];

test('a guessed way to validate a file leads to --check -c FILE', () => {
  for (const args of [['-t'], ['--check', 'gateway.json']]) {
    const { status, stderr } = spawnSync(GLBPD, args, { encoding: 'utf8', timeout: 10000 });
    assert.equal(status, 2, stderr);
    assert.match(stderr, /run glbpd --check -c FILE$/m);
  }
});

test('without -c, it reads the installed file, and has no defaults to fall back on', async (t) => {
  for (const [make, code, says] of PLACES)
    await t.test(make, () => {
      // Root without a capability, so that modes count for it, and an /etc of its own.
      const script = 'mount -t tmpfs none /etc && cd /etc && hostname bff-1 && '
        + `${make} && exec "$@"`;
      const { status, stderr } = spawnSync('unshare', ['--mount', '--uts', 'sh', '-c', script, 'sh',
        'setpriv', '--bounding-set=-all', '--inh-caps=-all', GLBPD, '--check'],
      { encoding: 'utf8', timeout: 10000 });
      assert.equal(status, code, stderr);
      assert.match(stderr, says);
    });
});

clusterTest('reload: a file without a change or with a mistake changes nothing',
  { n: 3 }, async (cluster) => {
    const { names, timeline } = cluster;
    const host = cluster.avg();
    const at = now();
    host.kill('SIGHUP');
    host.expectExit = false;
    await until('the reload in the log', () => host.agentLog().includes(`reloaded ${host.file}`));
    host.config.groups[0].priority = 'high';
    host.writeConfig();
    assert.equal(host.ctl('reload').status, 1, 'a mistake is refused');
    await until('the error in the log', () => /groups\[0\]\.priority/.test(host.agentLog()));
    await sleep(500); // time for a wrong takeover to show
    assert.deepEqual(takeovers(timeline, names, at), []);
    assert.deepEqual(moves(timeline, names, at), []);

    host.config.groups[0].priority = 120;
    host.config.groups[0].weighting = { max: 50 };
    host.writeConfig();
    const { status, stderr } = host.ctl('reload');
    assert.equal(status, 0, stderr);
    await cluster.until(at, (world) => names.every((name) => world.get(name).pool.json.gateways
      .some((g) => g.id === host.name && g.weight === 50)), { timeout: 20000, what: 'weight 50' });
    assert.equal((await host.status()).groups[0].priority, 120);
    assert.deepEqual(takeovers(timeline, names, at), []);
    assert.ok(converged(names)(timeline.world()));
  });

clusterTest('reload: a group removed goes on, with its checks, and may come back',
  { n: 1 }, async (cluster) => {
    const [host] = cluster.hosts;
    const [web] = host.config.groups;
    const reload = (groups) => {
      host.config.groups = groups;
      host.writeConfig();
      const { status, stdout, stderr } = host.ctl('reload');
      assert.equal(status, 0, stderr);
      return stdout;
    };
    const other = { ...web, name: 'other', id: 77 };
    assert.match(reload([other]), /group \w+ \(id \d+\): restart the agent to remove/);
    assert.match(reload([other]), /to remove this group[^]*id 77\): restart the agent to add/);
    assert.match((await host.status()).warnings.join('\n'), /need a restart/);
    host.bff.kill('SIGKILL');
    await cluster.until(now(), (world) => world.get(host.name).pool.json.degraded,
      { timeout: 5000, what: 'its checks see the BFF fail' });
    assert.doesNotMatch(reload([web]), /restart/);
    await until('the end of the warning', async () => !/restart/.test((await host.status()).warnings.join('\n')));
    assert.equal((await host.status()).groups.length, 1);
  });

clusterTest('reload: a url that is taken out of the file is the default again', { n: 1,
  patch(config) {
    config.groups[0].url = 'http://bff.test:3000';
  } }, async (cluster) => {
  const [host] = cluster.hosts;
  delete host.config.groups[0].url;
  host.writeConfig();
  assert.equal(host.ctl('reload').status, 0);
  await cluster.until(now(), urlIs(host, `http://${ip4(host.i)}:3000`),
    { timeout: 5000, what: 'the default url' });
});

clusterTest('reload: nothing waits for a file that hangs', { n: 1 }, async (cluster, t) => {
  const [host] = cluster.hosts;
  const says = (what) => cluster.until(now(), () => host.agentLog().includes(what),
    { timeout: 5000, what });
  const begun = now();
  rmSync(host.file);
  run('mkfifo', [host.file]); // to open it for reading waits until somebody writes
  const first = host.ctl('reload');
  assert.equal(first.status, 1);
  assert.match(first.stderr, /gateway\.json: .* within 5 s/);
  within(t, 'the first one is told', now() - begun, 5000);
  const at = now();
  const second = host.ctl('reload');
  assert.equal(second.status, 1);
  assert.match(second.stderr, /gateway\.json: an earlier reload still waits/);
  within(t, 'the second one is told', now() - at, 1000);
  assert.equal((await host.status()).groups[0].state, 'Active');

  const wanted = join(host.dir, 'wanted.json');
  host.config.groups[0].priority = 120;
  writeFileSync(wanted, JSON.stringify(host.config));
  const cat = new Process(['sh', '-c', 'exec cat "$0" >"$1"', wanted, host.file],
    { log: host.log('cat') });
  await cat.exited;
  await says('gateway.json can be read again');
  assert.equal((await host.status()).groups[0].priority, 100, 'it was refused, and is');
  host.writeConfig();
  assert.equal(host.ctl('reload').status, 0);
  await until('the new priority', async () => (await host.status()).groups[0].priority === 120);

  rmSync(host.file);
  run('mkfifo', [host.file]);
  host.kill('SIGHUP');
  // This fails until the agent has opened the FIFO. The agent then waits for data.
  const writer = await eventually(() => openSync(host.file, constants.O_WRONLY | constants.O_NONBLOCK));
  t.after(() => closeSync(writer));
  const stopped = now();
  host.expectExit = true;
  const exit = await host.agent.end();
  assert.equal(exit.code, 0, 'SIGTERM does not wait for it');
  within(t, 'ended', now() - stopped, 1000);
});

clusterTest('reload: a file nested as deep as can be read fits on the stack', { n: 1 },
  async (cluster) => {
    const [host] = cluster.hosts;
    for (const depth of [2000, 100000]) {
      writeFileSync(host.file, `{"x": ${'['.repeat(depth)}${']'.repeat(depth)}}`);
      const { status, stderr } = host.ctl('reload');
      assert.equal(status, 1, stderr);
      assert.match(stderr, depth < 2048 ? /x: unknown setting/ : /the brackets are nested too deeply/);
    }
    assert.equal((await host.status()).groups[0].state, 'Active');
  });
