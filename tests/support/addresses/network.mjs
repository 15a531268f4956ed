// A LAN in network namespaces: hosts on a bridge, which is also the router to a client's network.
import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import readline from 'node:readline';
import { killAll, Process } from '../cluster/process.mjs';
import { now, sleep } from '../cluster/sh.mjs';

const namespaces = new Set();
let created = 0;

process.on('exit', () => {
  killAll();
  for (const name of namespaces) spawnSync('ip', ['netns', 'delete', name]);
});
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));

/** Resolves with the exit code and everything that the program printed. */
function attempt([program, ...args], input = '') {
  return new Promise((resolve) => {
    const child = execFile(program, args, { timeout: 60000 },
      (error, stdout, stderr) => resolve({ code: error ? error.code : 0, output: stdout + stderr }));
    child.stdin.on('error', () => {}).end(input);
  });
}

async function run(argv, input) {
  const { code, output } = await attempt(argv, input);
  if (code !== 0) throw new Error(`${argv.join(' ')}: exit code ${code}: ${output}`);
  return output;
}

class Namespace {
  name = `glbf-${process.pid}-${created++}`;

  static async create() {
    const namespace = new Namespace();
    namespaces.add(namespace.name);
    await run(['ip', 'netns', 'add', namespace.name]);
    await namespace.sysctl('net.ipv6.conf.default.accept_dad=0');
    await namespace.ip('link set lo up');
    return namespace;
  }

  argv(...argv) {
    return ['nsenter', `--net=/run/netns/${this.name}`, ...argv];
  }

  run(...argv) {
    return run(this.argv(...argv));
  }

  attempt(...argv) {
    return attempt(this.argv(...argv));
  }

  ip(...commands) {
    return run(this.argv('ip', '-batch', '-'), `${commands.join('\n')}\n`);
  }

  sysctl(...settings) {
    return this.run('sysctl', '-qw', ...settings);
  }

  /** Drops the incoming packets that match. Resolves with a function that ends the fault. */
  async drop(family, match) {
    const hook = family === 'arp' ? 'input' : 'prerouting';
    await this.run('nft', `table ${family} fault { chain incoming { type filter hook ${hook} priority -400; ${match} counter drop; }; }`);
    return () => this.run('nft', `delete table ${family} fault`);
  }

  /** Whether the fault of drop() has met a packet. */
  async hasDropped(family) {
    return /counter packets [1-9]/.test(await this.run('nft', `list table ${family} fault`));
  }

  async remove() {
    if (namespaces.delete(this.name)) await run(['ip', 'netns', 'delete', this.name]);
  }
}

/** How long after its return a host may still announce an address whose probe was lost: 50 ms, and a margin. */
const UNPROBED_MS = 200;
const LINK_KBIT_S = 100_000;
const LINK_QUEUE_MS = 100;
const MAC_PREFIX = '02:00:00:00:00:0';
const hostNumbersIn = (text) => [...text.matchAll(new RegExp(`${MAC_PREFIX}(\\d)`, 'g'))].map((match) => Number(match[1]));

export class Network {
  #hosts = new Map();
  #extras = [];
  #consoleOutput;
  #link;
  /** The router's neighbour cache: address -> { number of the host, since }. */
  neighbours = new Map();

  async start(log) {
    [this.router, this.client] = await Promise.all([Namespace.create(), Namespace.create()]);
    await this.router.sysctl('net.ipv4.ip_forward=1', 'net.ipv6.conf.all.forwarding=1');
    await this.router.ip('link add lan address 02:00:00:00:01:00 up type bridge',
      'address add 10.0.0.254/24 dev lan', 'address add fd00::fe/64 dev lan',
      `link add wan up type veth peer name eth0 netns ${this.client.name}`,
      'address add 10.9.0.254/24 dev wan', 'address add fd09::fe/64 dev wan');
    await this.client.ip('link set eth0 up', 'address add 10.9.0.1/24 dev eth0', 'address add fd09::1/64 dev eth0',
      'route add default via 10.9.0.254', 'route add ::/0 via fd09::fe');
    this.console = new Process(this.router.argv('ip', '-oneline', '-force', '-batch', '-'), { log, talk: true });
    this.#consoleOutput = readline.createInterface({ input: this.console.child.stdout });
    this.monitor = new Process(this.router.argv('ip', 'monitor', 'neigh'), { log, talk: true });
    readline.createInterface({ input: this.monitor.child.stdout }).on('line', (line) => {
      const [address] = line.split(' ');
      const [number] = hostNumbersIn(line);
      if (number && this.neighbours.get(address)?.number !== number) this.neighbours.set(address, { number, since: now() });
    });
  }

  /** Puts a link of 100 Mbit/s with that round trip between the client and the router, for IPv4. `program` is ../link/link.c. */
  async delayClient(program, roundTripMs) {
    const { router, client } = this;
    this.#link = new Process(router.argv(program, roundTripMs, LINK_KBIT_S, LINK_KBIT_S, LINK_QUEUE_MS), { log: this.console.log, talk: true });
    const { stdin, stdout } = this.#link.child;
    stdin.on('error', () => {}).write('\n'); // Its reply shows that both devices exist.
    await Promise.race([once(stdout, 'data'), this.#link.exited]);
    assert.equal(this.#link.exit, null, `the link has exited: ${this.#link.text()}`);
    await run(['nsenter', `--net=/proc/${this.#link.pid}/ns/net`, 'ip', 'link', 'set', 'uplink', 'netns', client.name]);
    await router.ip('link set downlink addrgenmode none', 'link set downlink up', 'route add 10.9.0.1/32 dev downlink');
    await client.ip('link set uplink addrgenmode none', 'link set uplink up', 'route replace default dev uplink src 10.9.0.1');
  }

  /** Host 1 to 9, with a fresh network stack. */
  async addHost(number) {
    const host = await Namespace.create();
    this.#hosts.set(number, host);
    await this.router.ip(`link add port${number} up master lan type veth peer name eth0 address ${MAC_PREFIX}${number} netns ${host.name}`);
    await host.ip('link set eth0 up', `address add 10.0.0.${number}/24 dev eth0`, `address add fd00::${number}/64 dev eth0`,
      'route add default via 10.0.0.254', 'route add ::/0 via fd00::fe');
    return host;
  }

  /** A namespace with only a loopback interface. */
  async addNamespace() {
    const namespace = await Namespace.create();
    this.#extras.push(namespace);
    return namespace;
  }

  async removeHost(number) {
    await this.router.ip(`link delete port${number}`);
    await this.#hosts.get(number).remove();
  }

  /** state: "down" or "up" for the cable; "nomaster" or "master lan" for a cut that keeps the carrier. */
  setPort(number, state) {
    return this.router.ip(`link set port${number} ${state}`);
  }

  /**
   * Undoes setPort(number, cut). A host that kept its carrier can reset connections if it returns between a probe and an
   * announcement, as rule V5 states. To leave that case out, the switch drops its announcements for a moment.
   * tests/system/forward/window.mjs measures that window, and restores the port without this filter.
   */
  async restore(number, cut) {
    if (cut === 'down') {
      await this.setPort(number, 'up');
      return;
    }
    await this.router.run('nft', `table bridge returning { chain incoming { type filter hook prerouting priority -400;
      iifname port${number} arp saddr ip 10.0.0.101-10.0.0.199 drop
      iifname port${number} ip6 daddr ff02::1 icmpv6 type nd-neighbor-advert drop
    }; }`);
    await this.setPort(number, 'master lan');
    await sleep(UNPROBED_MS);
    await this.router.run('nft', 'delete table bridge returning');
  }

  /** Resolves with the time of the cut. An `ip` that is already running makes that time accurate. */
  async unplug(number) {
    const time = now();
    this.console.child.stdin.write(`link set port${number} down\n`);
    await this.setPort(number, 'down');
    return time;
  }

  /**
   * Cuts a host off for a moment, and keeps its carrier. The running `ip` makes the duration accurate.
   * `meanwhile` starts once the port has left the bridge, and may outlast the pause.
   */
  async pause(number, ms, meanwhile) {
    const { stdin } = this.console.child;
    stdin.write(`link set port${number} nomaster\nlink show port${number}\n`);
    const [port] = await once(this.#consoleOutput, 'line');
    assert.doesNotMatch(port, /master lan/);
    await Promise.all([sleep(ms).then(() => stdin.write(`link set port${number} master lan\n`)), meanwhile()]);
  }

  /**
   * Drops the matching IP packets between one host and the others. Resolves with a function that heals the cut.
   * The switch cuts all those links at once. A rule on each host would first cut only one of them, which is another fault.
   */
  async partition(number, match = '') {
    const rules = ['iifname', 'oifname'].map((side) => `${side} port${number} meta protocol { ip, ip6 } ${match} drop`);
    await this.router.run('nft', `table bridge partition { chain passing { type filter hook forward priority -400; ${rules.join('; ')}; }; }`);
    return () => this.router.run('nft', 'delete table bridge partition');
  }

  /** The numbers of the hosts that answer ARP or a neighbour solicitation for the address. */
  async responders(address) {
    const { code, output } = await this.router.attempt(...address.includes(':')
      ? ['ndisc6', '--multiple', '--numeric', '--retry', '1', '--wait', '1000', address, 'lan']
      : ['arping', '-b', '-w', '1', '-I', 'lan', address]);
    if (code === 127) throw new Error(output);
    return [...new Set(hostNumbersIn(output))].sort();
  }

  async stop() {
    this.console?.kill('SIGKILL');
    this.monitor?.kill('SIGKILL');
    this.#link?.kill('SIGKILL');
    await Promise.all([this.router, this.client, ...this.#hosts.values(), ...this.#extras].map((namespace) => namespace?.remove()));
  }
}
