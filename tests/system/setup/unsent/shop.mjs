// Two hosts with the shipped nginx files, whose BFFs record each order that they apply.
import { text } from 'node:stream/consumers';
import { Site } from '../lib/site.mjs';
import { BFF, HOST, siteWith } from '../shapes/site-file.mjs';
import { addInclude, takeHostSteps } from '../shapes/steps.mjs';

/** Nothing listens on port 3001. */
const FILE = takeHostSteps(addInclude(siteWith({
  http: `upstream first_takes { server 127.0.0.1:3000 max_fails=0; server 127.0.0.1:3001 backup max_fails=0; }
    upstream both_refuse { server 127.0.0.1:3001 max_fails=0; server 127.0.0.1:3000 backup max_fails=0; }`,
  server: `location /impatient/ { ${BFF}; ${HOST} proxy_read_timeout 500ms; }
    location /first-takes/ { proxy_pass http://first_takes; ${HOST} proxy_next_upstream error non_idempotent; }
    location /both-refuse/ { proxy_pass http://both_refuse; ${HOST} }
    location /internal/ { internal; proxy_pass http://127.0.0.1:3001; ${HOST} }`,
})));

export class Shop {
  /** `{ host, order, bytes }` */
  applied = [];
  #behaviours = new Map();

  constructor(t) {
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
      this.#behaviours.set(host, behaviours[index]);
      if (behaviours[index] !== 'dead') await host.startBff();
      if (!host.nginx || host.nginx.exit) await host.startNginx(FILE);
    }));
  }

  async #serve(call) {
    const { host, request, response } = call;
    if (request.url === '/health') return response.end();
    const body = await text(request);
    this.applied.push({ host: host.name, order: /order \d+/.exec(body)?.[0], bytes: body.length });
    const behave = this.#behaviours.get(host);
    return behave ? behave(call) : response.end();
  }
}
