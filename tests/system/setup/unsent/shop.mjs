// Two hosts with the shipped nginx files, whose BFFs record each order that they apply.
import { text } from 'node:stream/consumers';
import cors from 'cors';
import { Site } from '../lib/site.mjs';

export class Shop {
  /** `{ host, order, bytes }` */
  applied = [];
  #behaviours = new Map();
  #nginx;
  #hasCors;

  /** `file` is the site's nginx file. With `hasCors`, the BFFs send their own CORS headers, as in docs/tutorial.md. */
  constructor(t, { file, hasCors = false }) {
    this.#nginx = [file];
    this.#hasCors = hasCors;
    this.site = new Site(t, { size: 2, app: (host, server) => (request, response) => this.#serve({ host, server, request, response }) });
    this.hosts = this.site.hosts;
  }

  /**
   * Restores the hosts, and gives each BFF a behaviour: 'dead', or a function that runs once the BFF has applied a write.
   * A BFF without one responds with 200.
   */
  async prepare(...behaviours) {
    await Promise.all(this.hosts.map(async (host, index) => {
      host.bff?.end();
      const isDead = behaviours[index] === 'dead';
      this.#behaviours.set(host, isDead ? undefined : behaviours[index]);
      if (!isDead) await host.startBff();
      if (!host.nginx || host.nginx.exit) await host.startNginx(...this.#nginx);
    }));
  }

  /** Restarts nginx on both hosts, with the arguments of `startNginx`. */
  async reconfigure(...nginx) {
    this.#nginx = nginx;
    await Promise.all(this.hosts.map((host) => host.startNginx(...nginx)));
  }

  async #serve(call) {
    const { host, request, response } = call;
    if (this.#hasCors) await new Promise((next) => cors({ origin: [this.site.url], credentials: true })(request, response, next));
    if (request.url === '/health') return response.end();
    const body = await text(request);
    this.applied.push({ host: host.name, order: /order \d+/.exec(body)?.[0], bytes: body.length });
    const behave = this.#behaviours.get(host);
    return behave ? behave(call) : response.end();
  }
}
