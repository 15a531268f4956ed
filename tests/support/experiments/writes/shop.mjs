// A site of three hosts, and a page in Chromium that orders from it.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { makeCertificate } from '../../cluster/certificate.mjs';
import { Talker } from '../../cluster/process.mjs';
import { now, sleep } from '../../cluster/sh.mjs';
import { eventually, until } from '../../wait.mjs';
import { SHOP } from './hosts.mjs';

const TAB = fileURLToPath(new URL('tab.mjs', import.meta.url));
const CROWD = fileURLToPath(new URL('keep-alive.mjs', import.meta.url));
const PAGE = fileURLToPath(new URL('page.js', import.meta.url));
/** Longer than nginx's timeout and the longest grace period together. */
const LONGEST_WAIT_MS = 150_000;
/** Many sites start at once, each with a browser, and their checks time out until the machine is calm again. */
export const BOOT_MS = 90_000;
const CROWD_SIZE = 60;
/** A client of the crowd is stranded if it has had no response for this long. */
const STRANDED_MS = 5000;
/** The default of a check's interval_ms. */
const CHECK_INTERVAL_MS = 1000;

/** Starts the services of all hosts, but for those in `later`. Returns the path of their certificate. */
export function startHosts(site, later = []) {
  const { cert } = makeCertificate(join(site.dir, 'tls'), [SHOP, `*.${SHOP}`]);
  for (const host of site.hosts) host.start(...host.services.filter((service) => !later.includes(service)));
  return cert;
}

/** A check that passes from its first run keeps the phase at which its agent started. */
async function startOutOfStep(site) {
  const later = ['forwarder', 'agent', 'handover'];
  const cert = startHosts(site, later);
  await Promise.all(site.hosts.map((host) => eventually(() => host.get(8008, '/health'), BOOT_MS)));
  for (const host of site.hosts) {
    host.start(...host.services.filter((service) => later.includes(service)));
    await sleep(CHECK_INTERVAL_MS / site.hosts.length);
  }
  return cert;
}

export class Shop {
  /** The host that served the page before the fault. */
  host;
  /** esbuild's options for the page's script. */
  script = { entryPoints: [PAGE] };
  #crowd;

  constructor(site) {
    this.site = site;
    this.usesClient = Boolean(site.hosts[0].domain);
  }

  async start({ outOfStep } = {}) {
    const { site } = this;
    await build({ ...this.script, bundle: true, format: 'esm', outdir: join(site.dir, 'page') });
    writeFileSync(join(site.dir, 'page/index.html'), '<!doctype html><script type="module" src="/page.js"></script>\n');
    const cert = outOfStep ? await startOutOfStep(site) : startHosts(site);

    const names = this.usesClient
      ? [`${SHOP}=10.0.0.1`, ...site.hosts.map(({ domain, number }) => `${domain}=10.0.0.${number}`)]
      : [`${SHOP}=${site.addresses[0]}`];
    site.clients = new Talker(site.network.client.argv(process.execPath, TAB, cert, ...names), { log: join(site.dir, 'tab.log') });
    await eventually(() => site.settled(), BOOT_MS);
    await this.openPage();
  }

  /** Calls a function of page.js. */
  async page(command, argument) {
    return (await this.site.clients.ask({ command, argument })).result;
  }

  async openPage() {
    assert.equal(await this.page('open', `https://${SHOP}/`), 'h2');
    if (this.usesClient) {
      const gateways = this.site.hosts.map(({ domain }) => `https://${domain}`);
      const agents = gateways.map((url) => `${url}/pool/web`);
      await this.page('useClient', { gateways, agents, credentials: 'include', sharedSessions: true, ...this.site.options.client });
      await until('the client has a pool', () => this.page('hasPool'));
    }
    await this.#findHost();
  }

  async #findHost() {
    const { node, error } = await this.page('post', '/api/orders');
    assert.equal(error, undefined);
    this.host = this.site.hosts.find(({ name }) => name === node);
  }

  holder() {
    return eventually(() => this.site.holderOf(this.site.addresses[0]));
  }

  /** Makes the page reconnect until that host serves it. */
  async openPageAt(host) {
    for (let connections = 1; this.host !== host; connections++) {
      assert.ok(connections < 50, `no connection led to ${host.name}`);
      await this.page('closeConnections');
      await this.#findHost();
    }
  }

  /** Arranges that the page's host neither leads nor holds the address, so that two runs differ less. */
  async openPageAtBystander() {
    const busy = [await this.site.leader(), await this.holder()];
    await this.openPageAt([this.host, ...this.site.hosts].find((host) => !busy.includes(host)));
  }

  /** Waits until that share of the interval has passed since the last run of the main check on the page's host. */
  async untilCheckPhase(share) {
    const [{ checks: [{ age_ms: ageMs }] }] = (await this.host.status()).groups;
    await sleep(((1 + share) * CHECK_INTERVAL_MS - ageMs % CHECK_INTERVAL_MS) % CHECK_INTERVAL_MS);
  }

  /** Arranges the slowest case for a power cut: the page's host is also the leader, and holds any address. */
  async concentrate() {
    if (!this.usesClient) await this.openPageAt(await this.holder());
    await this.makeHostLead();
  }

  async makeHostLead() {
    const { site } = this;
    if (!this.host.processes.agent) return;
    this.host.configure({ priority: 200, preempt: { enabled: true } });
    await this.host.ctl('reload');
    await until('the host leads', async () => await site.leader() === this.host);
    await site.settled();
  }

  async startCrowd() {
    const { network, addresses, dir, hosts } = this.site;
    const argv = network.client.argv(process.execPath, CROWD, addresses[0], CROWD_SIZE / hosts.length, ...hosts.map(({ name }) => name));
    this.#crowd = new Talker(argv, { log: join(dir, 'crowd.log') });
    await this.#crowd.ask({});
  }

  async crowdShares() {
    const { clients } = await this.#crowd.ask({});
    return {
      moved: clients.filter(({ first, last }) => first !== last).length,
      stranded: clients.filter(({ servedAt }) => now() - servedAt > STRANDED_MS).length,
      largestShare: Math.max(...this.site.hosts.map(({ name }) => clients.filter(({ last }) => last === name).length)),
    };
  }

  reloads() {
    return this.site.hosts.reduce((sum, host) => sum + host.reloads(), 0);
  }

  async stop() {
    await this.#crowd?.end();
  }

  /** Stops ordering, and resolves with all requests once each has ended. `applied` counts how often a request was applied. */
  async finish() {
    await this.page('stopOrders');
    const requests = await until('every request ends', async () => {
      const all = await this.page('requests');
      if (all.every(({ ms }) => ms !== undefined)) return all;
      return sleep(500);
    }, LONGEST_WAIT_MS);
    const applied = await this.appliedIds();
    return requests.map((request) => ({ ...request, applied: applied.filter((id) => id === request.id).length }));
  }

  /** A request's ID for each time that it was applied. */
  async appliedIds() {
    const entries = (await this.#finalJournal()).split('\n').filter(Boolean).map((line) => JSON.parse(line));
    return entries.filter(({ method }) => method === 'POST').map(({ body }) => JSON.parse(body));
  }

  /** The lines of glbpd's services on all hosts, by time. */
  logs() {
    const linesOf = (host) => ['agent', 'forwarder', 'handover'].filter((service) => host.services.includes(service))
      .flatMap((service) => host.log(service).trim().split('\n').map((line) => `${line} [${host.name} ${service}]`));
    return this.site.hosts.flatMap(linesOf).sort().join('\n');
  }

  /** A BFF may still apply copies for which nobody waits, so this waits until each one responds and the journal stops growing. */
  #finalJournal() {
    const read = () => readFileSync(join(this.site.dir, 'journal'), 'utf8');
    return until('the BFFs are idle', async () => {
      await Promise.all(this.site.hosts.filter(({ processes }) => processes.app).map((host) => host.get(3000, '/idle')));
      const before = read();
      await sleep(500);
      return read() === before && before;
    });
  }
}
