// Lets the rows of a file share the hosts of ./installed.mjs.
// An agent remembers outages and limits its log, so it serves another row only if it has noticed nothing. Otherwise, the next row gets
// new agents and a new nginx, and shares only the network, the pollers and the gateways.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { shareSite } from '../shared-site.mjs';
import { Cluster } from './cluster.mjs';
import { Tools } from './consumers.mjs';
import { HOSTS, namesFile, patch, publicName, reloadNginx, start, trustFile, untilHealthy } from './installed.mjs';
import { ip4 } from './net.mjs';
import { now } from './sh.mjs';

export const OPTIONS = { n: 3, spare: 1, started: false, period: 500, peers: HOSTS.map(ip4), patch };
const TIMEOUT_MS = 400_000;

/** Returns a function that writes these files back, and tells whether any had changed. */
function saveFiles(...paths) {
  const saved = paths.map((path) => [path, readFileSync(path)]);
  return () => {
    const changed = saved.filter(([path, bytes]) => !bytes.equals(readFileSync(path)));
    for (const [path, bytes] of changed) writeFileSync(path, bytes);
    return changed.length > 0;
  };
}

class SharedHosts {
  cluster = new Cluster(OPTIONS);
  tools = new Tools(this.cluster);
  /** Each host's configuration and gateway, as they are before the first row. */
  #originals;
  /** What the running agents and nginx began with; undefined while none run. */
  #baseline;

  async prepare() {
    await this.cluster.prepare();
    this.#originals = new Map(this.cluster.hosts.map((host) => [host, { config: structuredClone(host.config), bff: host.bff }]));
  }

  /** Starts the agents and nginx, unless an earlier row has left them running. */
  async startServers() {
    if (this.#baseline) return;
    const { cluster, tools } = this;
    await start(cluster, tools);
    this.#baseline = {
      traces: await this.#traces(),
      restoreFiles: saveFiles(namesFile(cluster), trustFile(cluster)),
      hosts: cluster.hosts.map((host) => ({
        host,
        wrap: host.wrap,
        restoreNginx: saveFiles(join(host.dir, 'site.crt'), join(host.dir, 'site.key'), join(tools.dir, `${host.name}.conf`)),
      })),
    };
  }

  async restore() {
    const { net } = this.cluster;
    assert.ok(!net.hasHadFault, 'a row that cuts the network needs its own hosts');
    for (const i of net.hosts) net.run(net.namespace(i), ['nft', 'flush', 'ruleset']);
    if (await this.#isUntouched()) {
      await this.#restoreFiles();
      if (await this.#isUntouched()) return this.#assertHealthy();
    }
    await this.#removeServers();
    await Promise.all(this.cluster.hosts.map((host) => this.#restoreGateway(host)));
  }

  async remove(error) {
    const { cluster, tools } = this;
    if (error) error.message += `\n${cluster.timeline.draw()}\n${cluster.report()}`;
    await tools.stop();
    const troubles = await cluster.stop({ keep: Boolean(error) || process.env.GLBP_KEEP === '1' });
    if (!error) assert.deepEqual(troubles, []);
  }

  /** What a row changes if it starts or ends a program, edits an agent's configuration, or causes anything that an agent records. */
  async #traces() {
    const { cluster, tools } = this;
    const programs = [...cluster.hosts.flatMap(({ agent, bff }) => [agent, bff]), ...cluster.tools, ...tools.running];
    return {
      programs: programs.map(({ pid, exit }) => exit ?? pid),
      files: cluster.hosts.map((host) => [host.agentLog(), readFileSync(host.file, 'utf8')]),
      failedChecks: await Promise.all(cluster.hosts.map(async (host) =>
        host.agent.exit ?? (await host.status()).groups[0].checks.map((check) => check.recent_outages))),
    };
  }

  async #isUntouched() {
    return isDeepStrictEqual(await this.#traces(), this.#baseline.traces);
  }

  async #restoreFiles() {
    this.#baseline.restoreFiles();
    await Promise.all(this.#baseline.hosts.map(async ({ host, wrap, restoreNginx }) => {
      host.wrap = wrap;
      if (restoreNginx()) await reloadNginx(host);
    }));
  }

  async #assertHealthy() {
    const { cluster, tools } = this;
    await untilHealthy(cluster);
    await Promise.all(HOSTS.map(async (i) => {
      const name = publicName(i);
      const pool = await tools.get(`https://${name}/pool/web`, '--noproxy', '*', '--cacert', trustFile(cluster), '--resolve', `${name}:443:${ip4(i)}`);
      assert.match(pool, /("state":"active".*){3}/s, `${name} serves the pool again, with a trusted certificate`);
    }));
  }

  /** Also removes their state and their logs. */
  async #removeServers() {
    const { cluster, tools } = this;
    assert.deepEqual(await cluster.stopAgents(), []);
    await Promise.all([tools.stop(), ...cluster.tools.splice(0).map((tool) => tool.end())]);
    // Otherwise, the next start would take the last pools of these agents for those of the new ones.
    await cluster.until(now(), (world) => world.values().every(({ pool, status }) => pool.code === 0 && status.code === 0),
      { timeout: 30_000, what: 'the end of the agents' });

    for (const path of [tools.dir, trustFile(cluster)]) rmSync(path, { recursive: true });
    this.tools = new Tools(cluster);
    for (const host of cluster.hosts) {
      const files = readdirSync(host.dir).map((name) => join(host.dir, name));
      for (const file of files) if (![host.bff.log, host.poller.log].includes(file)) rmSync(file, { recursive: true });
      Object.assign(host, { agent: undefined, wrap: [], config: structuredClone(this.#originals.get(host).config) });
      patch(host.config, host.i); // writes the key
    }
    this.#baseline = undefined;
  }

  async #restoreGateway(host) {
    const original = this.#originals.get(host);
    if (original.bff.exit) {
      await host.bff.end();
      await host.startBff();
      original.bff = host.bff;
    }
    host.bff.kill('SIGCONT');
    await host.fault({ status: 0, slow_ms: 0, work_ms: 0, load: 0 });
  }
}

/**
 * Returns a function that registers a row. `run(cluster, tools)` begins with healthy hosts. It may change files, programs and firewalls,
 * but not links or addresses, and may add no host. The agents may still be probing every second, as an earlier row's doctor has requested.
 * @returns {(name: string, run: (cluster: Cluster, tools: Tools) => Promise<void>) => void}
 */
export function shareHosts() {
  const onHosts = shareSite({
    create: () => new SharedHosts(),
    start: (hosts) => hosts.prepare(),
    restore: (hosts) => hosts.restore(),
    remove: (hosts, error) => hosts.remove(error),
  });
  return (name, run) => test(name, { timeout: TIMEOUT_MS }, () => onHosts(async (hosts) => {
    await hosts.startServers();
    await run(hosts.cluster, hosts.tools);
  }));
}
