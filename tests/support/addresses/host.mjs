// One host of a site, with its gateway, agent and forwarder.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { dirname, join, resolve } from 'node:path';
import readline from 'node:readline';
import { fileURLToPath } from 'node:url';
import { Process } from '../cluster/process.mjs';

const GLBPD = resolve(process.env.GLBPD ?? 'build/release/bin/glbpd');
export const GLBPCTL = join(dirname(GLBPD), 'glbpctl');
const APP = fileURLToPath(new URL('app.mjs', import.meta.url));

/** A prefix that runs a program with only these capabilities. */
export const withCapabilities = (...names) =>
  ['setpriv', '--inh-caps=-all', `--bounding-set=${['-all', ...names.map((name) => `+${name}`)].join()}`];

export class Host {
  /** What starts at boot. */
  services = ['app', 'forwarder', 'agent'];
  /** An nftables match for the packets by which the hosts watch each other. */
  hellos = 'udp dport 3222';
  /** The agent's program, next to its glbpctl. */
  glbpd = GLBPD;
  processes = {};

  constructor(site, number) {
    Object.assign(this, { site, number, name: `bff-${number}`, dir: join(site.dir, `bff-${number}`) });
    this.file = join(this.dir, 'gateway.json');
    this.control = join(this.dir, 'control.sock');
    mkdirSync(this.dir);
    this.configure(site.options.config);
  }

  /** Writes the config file: the usual one, with these top-level settings replaced. */
  configure(settings) {
    writeFileSync(this.file, JSON.stringify({
      node: this.name,
      control: this.control,
      state_dir: this.dir,
      auth: { keys: [{ id: 1, file: join(this.site.dir, 'key') }] },
      groups: [this.site.group],
      ...settings,
    }));
  }

  command(service) {
    return {
      app: [process.execPath, APP, this.number, this.site.dir],
      agent: [...withCapabilities(), this.glbpd, '-c', this.file],
      forwarder: [...withCapabilities('net_admin', 'net_raw'), join(dirname(this.glbpd), 'glbpctl'), 'forward', this.file],
    }[service];
  }

  start(...services) {
    for (const service of services) {
      const options = { log: join(this.dir, `${service}.log`), env: { RUNTIME_DIRECTORY: this.dir } };
      this.processes[service] = new Process(this.net.argv(...this.command(service)), options);
    }
  }

  /** Resolves with the exit code, which is null after SIGKILL. */
  async stop(service, signal = 'SIGTERM') {
    const running = this.processes[service];
    delete this.processes[service];
    // end() sends SIGTERM. A second one could kill a process that has removed its handler, and is about to exit.
    if (signal !== 'SIGTERM') running.kill(signal);
    return (await running.end()).code;
  }

  async restart(service) {
    assert.equal(await this.stop(service), 0);
    this.start(service);
  }

  async boot(services = this.services) {
    this.net = await this.site.network.addHost(this.number);
    this.start(...services);
  }

  /** No packet leaves the host afterwards, not even a reset. Resolves with the time of the cut. */
  async cutPower() {
    const time = await this.site.network.unplug(this.number);
    await Promise.all(Object.keys(this.processes).map((service) => this.stop(service, 'SIGKILL')));
    await this.site.network.removeHost(this.number);
    return time;
  }

  /** Runs a program to its end, in the environment of the services. Resolves with { code, output }. */
  attempt(...argv) {
    return this.net.attempt('env', `RUNTIME_DIRECTORY=${this.dir}`, `GLBPD_CONTROL=${this.control}`, ...argv);
  }

  ctl(...args) {
    return this.net.run(GLBPCTL, '-s', this.control, ...args);
  }

  setDrained(drained) {
    return this.ctl(drained ? 'drain' : 'undrain', 'all');
  }

  /** Makes the gateway's /health return this status. */
  setHealth(status) {
    const draft = join(this.dir, 'health');
    writeFileSync(draft, String(status));
    renameSync(draft, join(this.site.dir, `health-${this.number}`));
  }

  get(port, path) {
    return this.net.run('curl', '-sSf', '--noproxy', '*', `http://127.0.0.1:${port}${path}`);
  }

  async status() {
    const socket = connect(this.control);
    socket.write('{"cmd":"status"}\n');
    try {
      const [line] = await once(readline.createInterface({ input: socket }), 'line', { signal: AbortSignal.timeout(5000) });
      return JSON.parse(line).result;
    } finally {
      socket.destroy();
    }
  }

  /** Throws unless this host sees all gateways healthy, and the addresses spread evenly and where they belong. */
  async assertSettled() {
    if (!this.processes.forwarder) return;
    const forwarders = this.site.hosts.filter((host) => host.processes.forwarder).length;
    for (const { gateways, addresses, forwarding_hosts: hosts = [] } of (await this.status()).groups) {
      assert.deepEqual(gateways.map(({ state }) => state), this.site.hosts.map(() => 'active'));
      for (const { share } of hosts) assert.notEqual(share, 0);
      if (hosts.length > 0) assert.ok(hosts.length >= forwarders);
      for (const { reason } of addresses) assert.match(reason, /home|vacant/);
      const family = addresses.filter(({ address }) => address.includes(':') === addresses[0].address.includes(':'));
      assert.equal(new Set(family.map(({ holder }) => holder)).size, Math.min(forwarders, family.length));
    }
  }

  log(service) {
    return readFileSync(join(this.dir, `${service}.log`), 'utf8');
  }
}
