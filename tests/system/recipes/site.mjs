// The hosts of a recipe. Each has its own network, name, /etc, /run and /var/lib, so the page's text runs unchanged.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Network } from '../../support/addresses/network.mjs';
import { Process } from '../../support/cluster/process.mjs';
import { run } from '../../support/cluster/sh.mjs';
import { eventually, until } from '../../support/wait.mjs';
import { pathOf, shows, stepsOf } from './page.mjs';

const HERE = fileURLToPath(new URL('.', import.meta.url));
const BIN = dirname(resolve(process.env.GLBPD ?? 'build/release/bin/glbpd'));

/** For the recipes that show no configuration of their own. */
export const PLAIN_CONFIG = `// /etc/glbpd/gateway.json
{
  "auth": { "keys": [ { "id": 1, "file": "/etc/glbpd/key" } ] },
  "transport": { "peers": [ "bff-1", "bff-2", "bff-3" ] },
  "groups": [ { "name": "web" } ]
}`;

/** userdel sees the processes of all hosts, so no two hosts have the same user IDs. */
let firstUid = 40_000;

/** A user's shell on a host. */
class Shell {
  constructor(host, user) {
    const home = `/run/home/${user}`;
    const asUser = user === 'root' ? [] : ['setpriv', `--reuid=${user}`, `--regid=${user}`, '--init-groups', '--inh-caps=-all'];
    this.host = host;
    // This continues the nsenter command of the host's network. Each further program would slow down every command.
    this.prefix = [`--target=${host.holder.pid}`, '--mount', '--uts', ...asUser,
      'env', '--ignore-environment', `--chdir=${home}`, `HOME=${home}`, 'PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
      'PM2_DISABLE_VERSION_CHECK=1'];
  }

  /** Resolves with the output, and rejects if a command fails. */
  run(script) {
    return this.host.net.run(...this.prefix, 'bash', '-ec', script);
  }

  /** Resolves with the exit code and the output. */
  attempt(script) {
    return this.host.net.attempt(...this.prefix, 'bash', '-ec', script);
  }

  /** Starts a command that keeps running. */
  start(name, command) {
    const log = join(this.host.site.dir, `${this.host.name}-${name}.log`);
    return new Process(this.host.net.argv(...this.prefix, 'bash', '-ec', command), { log });
  }

  save(file, path = pathOf(file)) {
    return this.host.net.run(...this.prefix, 'sh', '-c', 'printf %s "$1" >"$2"', 'sh', file, path);
  }

  /** A reader takes seconds for each step, so a command that only reads is repeated until the agents have caught up. */
  async type(block) {
    for (const { command, output } of stepsOf(block)) {
      const attempt = async () => {
        const printed = await this.run(command);
        assert.ok(shows(printed, output), `${command}\nexpected:\n${output.join('\n')}\nprinted:\n${printed}`);
      };
      await (/\b(pool|status|members|doctor|curl)\b/.test(command) ? eventually(attempt) : attempt());
    }
  }
}

class Host {
  gateways = new Map();

  constructor(site, number) {
    Object.assign(this, { site, number, name: `bff-${number}` });
  }

  async boot() {
    this.net = await this.site.network.addHost(this.number);
    firstUid += 10;
    const argv = ['unshare', '--mount', '--uts', '--propagation=private', join(HERE, 'boot'), this.name, firstUid, BIN, process.execPath];
    this.holder = new Process(this.net.argv(...argv), { log: join(this.site.dir, `${this.name}-boot.log`) });
    await until(`${this.name} to boot`, () => this.holder.exit ?? this.holder.text().includes('booted'));
    assert.equal(this.holder.exit, null, this.holder.text());
    this.root = this.shell('root');
  }

  shell(user) {
    return new Shell(this, user);
  }

  /** Leaves what a package and the shared key leave on a host. */
  install() {
    return this.root.run(`install -d /etc/glbpd; install -d -o glbpd -m 0750 /var/lib/glbpd /run/glbpd
      (umask 377; echo ${this.site.key} >/etc/glbpd/key); chown glbpd /etc/glbpd/key`);
  }

  async startGateway(port = 3000, healthPath = '/health') {
    const gateway = this.root.start(`gateway-${port}`, `PORT=${port} HEALTH_PATH=${healthPath} exec node /run/tools/gateway.mjs`);
    this.gateways.set(port, gateway);
    await until(`a gateway on port ${port} of ${this.name}`, () => this.#listensOn(port));
    await eventually(() => this.root.run(`curl -s http://127.0.0.1:${port}/`));
  }

  /** Starts no program, so it is cheap to repeat. */
  #listensOn(port) {
    const listener = new RegExp(`:0*${Number(port).toString(16)} 0+:0000 0A `, 'i');
    return ['tcp6', 'tcp'].some((table) => listener.test(readFileSync(`/proc/${this.holder.pid}/net/${table}`, 'utf8')));
  }

  stopGateway(port = 3000) {
    return this.gateways.get(port).end();
  }

  /** As glbpd.service does. */
  startAgent() {
    this.agent = this.shell('glbpd').start('agent',
      'set -a; [ ! -e /etc/default/glbpd ] || . /etc/default/glbpd; exec glbpd -c /etc/glbpd/gateway.json');
  }

  /** Starts a gateway and then the agent. */
  async start(port, healthPath) {
    await this.startGateway(port, healthPath);
    this.startAgent();
  }

  startForwarder() {
    this.root.start('forwarder', 'mkdir -p /run/glbpd-forward; exec glbpctl forward');
  }

  async getJson(url) {
    return JSON.parse(await this.net.run('curl', '-sSf', '--noproxy', '*', url));
  }

  pool() {
    return this.getJson('http://127.0.0.1:8080/pool/web');
  }

  /** Waits until this host's pool has these weights, in the order of the gateways' names. */
  untilWeights(weights) {
    return eventually(async () => {
      const { gateways } = await this.pool();
      assert.deepEqual(gateways.sort((a, b) => a.id.localeCompare(b.id)).map(({ weight }) => weight), weights);
    });
  }

  /**
   * Also ends what the page's commands left in the background, such as the daemon of pm2. It looks again until it finds no
   * new process, because nginx's master replaces a worker that is killed before it. Returns the PIDs that it has killed.
   */
  halt(spared = []) {
    if (!this.net) return [];
    const pids = run('ip', ['netns', 'pids', this.net.name]).split('\n').map(Number).filter((pid) => pid && !spared.includes(pid));
    for (const pid of pids) {
      try {
        process.kill(pid, 'SIGKILL');
      } catch (error) {
        if (error.code !== 'ESRCH') throw error;
      }
    }
    return pids.length > 0 ? [...pids, ...this.halt([...spared, ...pids])] : [];
  }
}

export class Site {
  dir = mkdtempSync(join(tmpdir(), 'glbp-recipes-'));
  key = randomBytes(32).toString('hex');
  network = new Network();
  hosts = [];
  #halt = () => this.hosts.forEach((host) => host.halt());

  async boot(count) {
    // After Ctrl-C, this must run before the network's listener deletes the namespaces.
    process.prependListener('exit', this.#halt);
    await this.network.start(join(this.dir, 'network.log'));
    this.hosts = Array.from({ length: count }, (_, index) => new Host(this, index + 1));
    await this.each((host) => host.boot());
    return this.hosts;
  }

  each(action) {
    return Promise.all(this.hosts.map(action));
  }

  /** Hosts with glbpd installed and this configuration, but with nothing running. */
  async install(config, count = 3) {
    await this.boot(count);
    await this.each(async (host) => {
      await host.install();
      if (config) await host.root.save(config);
    });
    return this.hosts;
  }

  start(port, healthPath) {
    return this.each((host) => host.start(port, healthPath));
  }

  /** Writes a file that all hosts can read as root. */
  share(name, text) {
    writeFileSync(join(this.dir, name), text);
    return join(this.dir, name);
  }

  logs() {
    const tail = (name) => readFileSync(join(this.dir, name), 'utf8').split('\n').slice(-12).join('\n');
    return readdirSync(this.dir).filter((name) => name.endsWith('.log') && !name.includes('boot'))
      .map((name) => `== ${name}\n${tail(name)}`).join('');
  }

  async remove() {
    process.off('exit', this.#halt);
    this.#halt();
    await this.network.stop();
    rmSync(this.dir, { recursive: true });
  }
}
