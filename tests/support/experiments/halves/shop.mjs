// A site of three hosts, and the users of users.mjs behind a link with a delay.
import { mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { makeCertificate } from '../../cluster/certificate.mjs';
import { Talker } from '../../cluster/process.mjs';
import { eventually } from '../../wait.mjs';
import { SHOP } from '../writes/hosts.mjs';
import { BOOT_MS, Shop } from '../writes/shop.mjs';

const USERS = fileURLToPath(new URL('users.mjs', import.meta.url));
const ROUND_TRIP_MS = 40;

export class HalvesShop extends Shop {
  #cert;

  /** Where the site's name leads. */
  get #address() {
    return this.site.addresses[0] ?? '10.0.0.1';
  }

  /** Starts the browser, and leaves the hosts without power. `apps` is the result of buildApps(). */
  async start(apps) {
    const { network, hosts, dir } = this.site;
    symlinkSync(this.usesClient ? apps.client : apps.plain, join(dir, 'page'));
    this.#cert = makeCertificate(join(dir, 'tls'), [SHOP, `*.${SHOP}`]).cert;
    await Promise.all(hosts.map((host) => host.cutPower()));
    await network.delayClient(join(dirname(hosts[0].glbpd), 'glbp-link'), ROUND_TRIP_MS);
    const names = [`${SHOP}=${this.#address}`, ...hosts.map(({ name, number }) => `${name}.${SHOP}=10.0.0.${number}`)];
    this.site.clients = new Talker(network.client.argv(process.execPath, USERS, this.#cert, ...names), { log: join(dir, 'users.log') });
  }

  /** Boots hosts that know nothing of an earlier run. All users then open the app at `host`, which also leads, and holds any address. */
  async open() {
    const { site } = this;
    await site.network.router.ip('neigh flush dev lan');
    await Promise.all(site.hosts.map((host) => {
      rmSync(host.dir, { recursive: true });
      mkdirSync(host.dir);
      host.configure(site.options.config);
      return host.boot();
    }));
    await eventually(() => site.settled(), BOOT_MS);
    const curl = ['curl', '-sSf', '-m', '5', '--noproxy', '*', '--cacert', this.#cert, '--resolve', `${SHOP}:443:${this.#address}`, `https://${SHOP}/`];
    await eventually(() => site.network.client.run(...curl), BOOT_MS);
    this.host = site.addresses.length > 0 ? await this.holder() : site.hosts[0];
    await this.makeHostLead();
    await this.page('open', this.host.name);
  }

  async close() {
    await this.page('close');
    await Promise.all(this.site.hosts.filter(({ processes }) => processes.nginx).map((host) => host.cutPower()));
  }

  /** Resolves with the `attempts` of each action, and all `posts`. A POST's `applied` counts its lines in the BFFs' journal. */
  async finish() {
    const { attempts, posts } = await this.page('finish');
    const applied = await this.appliedIds();
    return { attempts, posts: posts.map((post) => ({ ...post, applied: applied.filter((id) => id === post.id).length })) };
  }
}
