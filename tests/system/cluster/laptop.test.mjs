// Agents of an ordinary user, on a host where glbpd is not installed.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { GLBPD } from '../../support/cluster/cluster.mjs';
import { Process } from '../../support/cluster/process.mjs';
import { until } from '../../support/wait.mjs';

const UID = 61234; // has no account, and so no home but $HOME
const GROUPS = [{ name: 'web', url: 'http://127.0.0.1:3000', checks: [] }];
// Hides an installed glbpd. The programs are bound into /run, since the user may not reach the build directory.
const PREPARE = `mount -t tmpfs -o mode=755 none /run && mount -t tmpfs -o mode=755 none /var/lib &&
  mkdir /run/bin /run/etc /run/work && mount --bind "$1" /run/bin &&
  mount -t overlay -o lowerdir=/etc,upperdir=/run/etc,workdir=/run/work none /etc && rm -rf /etc/glbpd &&
  ip link set lo up && ip link add eth0 up type veth peer name eth1 && ip link set eth1 up &&
  ip address add 10.77.0.1/24 dev eth0 && ip route add default dev eth0 && echo ready && exec sleep 600`;

/** Private mount and network namespaces, and a user with a home directory. */
class Laptop {
  dir = fs.mkdtempSync(join(tmpdir(), 'glt-laptop-'));
  processes = [];

  async boot() {
    fs.chmodSync(this.dir, 0o755);
    this.home = this.userDirectory('home');
    this.own = join(this.home, '.local/state/glbpd');
    this.keeper = new Process(['unshare', '--mount', '--net', 'sh', '-c', PREPARE, 'sh', dirname(GLBPD)],
      { log: join(this.dir, 'keeper.log') });
    await until('the namespaces', () => this.keeper.exit || this.keeper.text().includes('ready'));
    assert.equal(this.keeper.exit, null, this.keeper.text());
  }

  userDirectory(name) {
    const path = join(this.dir, name);
    fs.mkdirSync(path, { mode: 0o700 });
    fs.chownSync(path, UID, UID);
    return path;
  }

  asRoot(script) {
    const done = spawnSync('nsenter', ['-t', this.keeper.pid, '-m', '-n', 'sh', '-ec', script], { encoding: 'utf8' });
    assert.equal(done.status, 0, done.stderr);
  }

  /** Coverage data goes to the home directory, since this user cannot write to the build directory. */
  asUser(env, program, args) {
    const variables = Object.entries({ HOME: this.home, GCOV_PREFIX: this.home, ...env });
    return ['nsenter', '-t', this.keeper.pid, '-m', '-n', 'setpriv', `--reuid=${UID}`, `--regid=${UID}`, '--clear-groups',
      'env', '-u', 'XDG_STATE_HOME', '-u', 'XDG_RUNTIME_DIR', '-u', 'GLBPD_CONTROL',
      ...variables.map(([name, value]) => `${name}=${value}`), `/run/bin/${program}`, ...args];
  }

  ctl(args, env = {}) {
    const [command, ...rest] = this.asUser(env, 'glbpctl', args);
    return spawnSync(command, rest, { encoding: 'utf8' });
  }

  /** Resolves once the agent has started or exited. */
  async start(settings = {}, env = {}) {
    const file = join(this.dir, `${this.processes.length}.json`);
    fs.writeFileSync(file, JSON.stringify({ node: 'laptop', auth: { keys: [] }, groups: GROUPS, ...settings }), { mode: 0o644 });
    const agent = new Process(this.asUser(env, 'glbpd', ['-c', file]), { log: `${file}.log` });
    this.processes.push(agent);
    await until('the agent', () => agent.exit || /-START: /.test(agent.text()), 30000);
    return agent;
  }

  async shutDown() {
    for (const agent of this.processes) await agent.end();
    await this.keeper.end();
    const logs = this.processes.map((agent) => agent.text()).join('');
    fs.rmSync(this.dir, { recursive: true });
    assert.doesNotMatch(logs, /Sanitizer|runtime error/);
  }
}

function laptopTest(name, run) {
  test(name, { timeout: 120000 }, async (t) => {
    const laptop = new Laptop();
    t.after(() => laptop.shutDown());
    await laptop.boot();
    await run(laptop);
  });
}

/** The settings that a log suggests after "such as". */
function suggestions(agent) {
  const examples = [...agent.text().matchAll(/such as (".*)$/gm)].map((match) => JSON.parse(`{${match[1]}}`));
  return Object.assign({}, ...examples);
}

function assertRuns(laptop, agent, socket, env = {}) {
  assert.equal(agent.exit, null, agent.text());
  assert.ok(laptop.ctl(['version'], env).stdout.includes(` at ${socket}, node `), agent.text());
}

laptopTest('the agent runs, glbpctl finds it, and a drain survives a restart and a second start', async (laptop) => {
  const agent = await laptop.start({}, { XDG_RUNTIME_DIR: laptop.userDirectory('runtime') });
  assertRuns(laptop, agent, `${laptop.own}/control.sock`);
  assert.equal(fs.statSync(laptop.own).mode & 0o777, 0o700);
  assert.equal(laptop.ctl(['drain', 'web']).status, 0);
  assert.doesNotMatch(laptop.ctl(['doctor']).stderr, /no agent/);

  const second = await laptop.start({ node: 'other' });
  assert.equal((await second.exited).code, 1);
  assert.doesNotMatch(second.text(), /-STATE: /);
  assert.deepEqual(await agent.end(), { code: 0, signal: null });
  assert.match(laptop.ctl(['status']).stderr, /no agent at .*home\/.local[^]*start one: +glbpd -c FILE/);
  await laptop.start();
  await until('the drain', () => /draining/.test(laptop.ctl(['pool']).stdout));

  laptop.asRoot('mkdir /var/lib/glbpd');
  const reload = laptop.ctl(['-s', `${laptop.own}/control.sock`, 'reload']);
  assert.equal(reload.status, 0, reload.stderr);
  assert.doesNotMatch(reload.stdout, /restart/);
});

laptopTest('a second agent joins the first with the settings that its error suggests', async (laptop) => {
  const first = await laptop.start();
  const refused = await laptop.start();
  assert.equal((await refused.exited).code, 1);
  await first.end();
  await laptop.start(JSON.parse(`{${/restart the first with (.*)/.exec(refused.text())[1]}}`));
  const settings = suggestions(refused);
  const second = await laptop.start({ ...settings, groups: [{ ...GROUPS[0], url: 'http://127.0.0.1:3001' }] });
  for (const socket of [`${laptop.own}/control.sock`, settings.control])
    await until(`both gateways at ${socket}`,
      () => laptop.ctl(['-s', socket, 'pool']).stdout.match(/(laptop|agent-3232) +active/g)?.length === 2);
  assert.doesNotMatch(second.text(), /such as|cannot be|in use/);
  const third = await laptop.start(settings);
  await third.exited;
  assert.equal(suggestions(third).node, 'agent-3242');
});

laptopTest('each clash of a second agent names its setting, with an example', async (laptop) => {
  await laptop.start();
  const own = { node: 'second', control: `${laptop.own}/second.sock` };
  const refused = await laptop.start(own);
  assert.equal((await refused.exited).code, 1);
  assert.deepEqual(suggestions(refused), {
    state_dir: `${laptop.own}/second`,
    transport: { listen: '127.0.0.1:3232', peers: ['127.0.0.1:3222'] },
  });
  const second = await laptop.start({ ...own, ...suggestions(refused) });
  await until('the HTTP ports', () => /"listen": "\S+:8090"/.test(second.text())
    && /"admin_listen": "127.0.0.1:8091"/.test(second.text()));
});

laptopTest('the directory follows the XDG variables, but is never one that others can write to', async (laptop) => {
  const [state, runtime, open] = ['state', 'runtime', 'open'].map((name) => laptop.userDirectory(name));
  fs.chmodSync(open, 0o1777);
  for (const [env, directory] of [
    [{ XDG_STATE_HOME: `${state}/new` }, `${state}/new/glbpd`],
    [{ XDG_STATE_HOME: open }, laptop.own],
    [{ XDG_STATE_HOME: 'relative' }, laptop.own],
    [{ XDG_STATE_HOME: `${state}/${'long'.repeat(25)}` }, laptop.own],
    [{ HOME: '/nonexistent', XDG_RUNTIME_DIR: runtime }, `${runtime}/glbpd`],
  ]) {
    const agent = await laptop.start({}, env);
    assertRuns(laptop, agent, `${directory}/control.sock`, env);
    assert.ok(fs.existsSync(`${directory}/state`));
    await agent.end();
  }
  const homeless = await laptop.start({}, { HOME: open, XDG_RUNTIME_DIR: tmpdir() });
  assert.equal((await homeless.exited).code, 1);
  assert.deepEqual(Object.keys(suggestions(homeless)), ['node', 'control', 'state_dir']);
  assert.deepEqual(fs.readdirSync(open), []);

  laptop.asRoot(`echo dev:x:${UID}:${UID}::${state}:/bin/sh >>/etc/passwd`);
  assertRuns(laptop, await laptop.start({}, { HOME: '/root' }), `${state}/.local/state/glbpd/control.sock`,
    { HOME: '' });
});

laptopTest('on a host where glbpd is installed, the agent exits and says what to do', async (laptop) => {
  let agent;
  for (const [install, remove] of [
    ['mkdir /etc/glbpd; touch /etc/glbpd/gateway.json', 'rm -r /etc/glbpd'],
    ['mkdir -m 700 /etc/glbpd', 'rmdir /etc/glbpd'], // the user cannot see whether the file exists
    ['mkdir -m 750 /run/glbpd', 'rmdir /run/glbpd'],
    ['mkdir /var/lib/glbpd', 'true'],
  ]) {
    laptop.asRoot(install);
    agent = await laptop.start();
    assert.equal((await agent.exited).code, 1, install);
    assert.match(agent.text(), /installed on this host.*systemctl start glbpd/);
    assert.equal(/rm -rf/.test(agent.text()), !install.includes('/etc/glbpd'), install);
    assert.match(laptop.ctl(['status']).stderr, /\/run\/glbpd\/control.sock/);
    assert.ok(!fs.existsSync(laptop.own));
    laptop.asRoot(remove);
  }
  const settings = suggestions(agent);
  assertRuns(laptop, await laptop.start(settings), settings.control, { GLBPD_CONTROL: settings.control });
});

laptopTest('after an agent has run as root, the error names what to remove', async (laptop) => {
  const file = join(laptop.dir, 'root.json');
  fs.writeFileSync(file, JSON.stringify({ node: 'laptop', auth: { keys: [] } }));
  const asRoot = new Process(['nsenter', '-t', laptop.keeper.pid, '-m', '-n', '/run/bin/glbpd', '-c', file], { log: join(laptop.dir, 'root.log') });
  laptop.processes.push(asRoot);
  await until('the agent of root', () => /-START: /.test(asRoot.text()), 30000);
  await asRoot.end();
  const refused = await laptop.start();
  assert.equal((await refused.exited).code, 1);
  laptop.asRoot(/only if glbpd is not installed.* run sudo (.*)/.exec(refused.text())[1]);
  assertRuns(laptop, await laptop.start(), `${laptop.own}/control.sock`);
});

laptopTest('an agent that can use the system paths, or that sets its own, keeps them', async (laptop) => {
  const state = laptop.userDirectory('state');
  let agent = await laptop.start({ state_dir: state });
  assertRuns(laptop, agent, `${laptop.own}/control.sock`);
  assert.deepEqual([`${state}/state`, `${laptop.own}/state`].map((path) => fs.existsSync(path)), [true, false]);
  await agent.end();

  for (const directory of [`${state}/new`, `${state}/slash/`]) {
    const control = `${directory.replace(/\/$/, '')}/run/control.sock`;
    agent = await laptop.start({ state_dir: directory, control });
    assertRuns(laptop, agent, control, { GLBPD_CONTROL: control });
    await agent.end();
  }

  for (const prepare of ['chmod 777 /run', 'chmod 755 /run']) { // the first start creates /run/glbpd
    laptop.asRoot(prepare);
    agent = await laptop.start();
    assertRuns(laptop, agent, '/run/glbpd/control.sock');
    assert.match(agent.text(), /\/var\/lib\/glbpd\/state cannot be written/);
    await agent.end();
  }
});
