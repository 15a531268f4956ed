// Serves the built apps of a site, behind the nginx of its page. It can withhold the scripts that an app loads later.
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { originLines } from '../../../support/browser/setup-app.mjs';

const addressOf = (site) => `127.0.${site.id}.100`;

export const pageDirectives = (site) => `${originLines(site)}
  location ~ ^/\\w+/ { proxy_pass http://${addressOf(site)}:3000; proxy_read_timeout 10m; }`;

export class PageServer {
  /** How often an app's HTML has been requested. */
  pageLoads = 0;
  /** The requests for scripts that the HTML does not name. */
  laterScripts = [];
  /**
   * What happens to those. With `html`, they get the HTML, as from nginx's `try_files $uri /index.html`.
   * @type {undefined | 'missing' | 'html' | 'hangs'}
   */
  fault;
  #site;
  #held = [];
  #server = createServer((request, response) => this.#serve(request, response));

  constructor(site) {
    this.#site = site;
  }

  async start() {
    await once(this.#server.listen(3000, addressOf(this.#site)), 'listening');
  }

  #serve(request, response) {
    const { pathname } = new URL(request.url, this.#site.url);
    const send = (status, type, body) =>
      response.writeHead(status, { 'Content-Type': type, 'Cache-Control': 'no-store', 'Content-Security-Policy': "script-src 'self'" }).end(body);
    const www = join(this.#site.dir, 'www');
    const page = join(www, pathname.split('/')[1], 'index.html');
    const html = existsSync(page) ? readFileSync(page, 'utf8') : '';
    if (!pathname.endsWith('.js')) {
      if (html) this.pageLoads++;
      return send(200, 'text/html', html);
    }
    const sendScript = () => send(200, 'text/javascript', readFileSync(join(www, pathname)));
    if (html.includes(pathname)) return sendScript();
    this.laterScripts.push(pathname);
    if (this.fault === 'missing') return send(404, 'text/plain', 'not found');
    if (this.fault === 'html') return send(200, 'text/html', html);
    return this.fault === 'hangs' ? this.#held.push(sendScript) : sendScript();
  }

  /** Ends the fault. Requests that hang get their responses. */
  recover() {
    this.fault = undefined;
    for (const respond of this.#held.splice(0)) respond();
  }

  stop() {
    this.#server.close().closeAllConnections();
  }
}
