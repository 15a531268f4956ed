// The HTTPS site of docs/https.md for a crowd of pages: its nginx, its agents, and its Express BFF with the call of docs/health.md.
// To be run under ../browser/isolate.
import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Host, withSite } from '../browser/site.mjs';
import { Process } from '../cluster/process.mjs';
import { codeBlock } from '../manual.mjs';
import { withSiteNames } from '../nginx.mjs';
import { installNodeEntry } from '../node-entry.mjs';
import { until } from '../wait.mjs';

/** Debian's nginx.conf sets the first, and systemd the second. */
export const DEBIAN_LIMITS = { connections: 768, files: 1024 };

const EXPRESS = `
import { hostname } from 'node:os'
import express from 'express'
const app = express()`;

const ORDERS = `
const counts = { runs: 0, orders: 0 }
async function isReady() {
  counts.runs++
  await database.test()
  return true
}
app.post('/api/orders', express.json(), async (request, response) => {
  await database.store(request.body.id)
  response.json({ number: ++counts.orders })
})
app.get('/api/hello', (request, response) => response.json({ host: hostname() }))
app.get('/counts', (request, response) => response.json(counts))
`;

/** Like `text.replace()`, but the pattern must match. */
export function replaced(text, pattern, replacement) {
  assert.match(text, pattern);
  return text.replace(pattern, replacement);
}

/** The manual's call, or else the `cors` package with the given route. */
function bffSource({ site, address }, { route, database }) {
  const printed = codeBlock('health-node');
  const gateway = route === undefined ? replaced(printed, /database\.query\(.*\)/, 'isReady()') : `app.listen(3000, '127.0.0.1')`;
  const cors = `import cors from 'cors'\napp.use(cors({ origin: ['https://shop.example.com'], credentials: true, maxAge: 7200 }))`;
  const parts = [EXPRESS, database, ...route === undefined ? [] : [cors, route], ORDERS, replaced(gateway, /127\.0\.0\.1/, address)];
  return withSiteNames(parts.join('\n'), site.id);
}

/** The class of such a site's hosts, for the options of `withCrowdSite`. */
export const hostClass = ({
  withGlbpd = true,
  limits = DEBIAN_LIMITS,
  editServer = (server) => server,
  editBff = (source) => source,
  route,
  database = 'const database = { test() {}, store() {} }',
  env,
}) => class extends Host {
  startNginx(server) {
    super.startNginx(editServer(withGlbpd ? server : replaced(server, /^.*(glbpd|location = ).*\n/gm, ''), this), limits);
  }

  async startBff() {
    const file = join(this.dir, 'server.mjs');
    if (!existsSync(file)) installNodeEntry(this.dir, resolve('tests/system/setup/node_modules'));
    writeFileSync(file, editBff(bffSource(this, { route, database }), this));
    this.bff = new Process([process.execPath, file], { log: join(this.dir, 'bff.log'), env });
    await until(() => `the BFF of ${this.name}: ${this.bff.text()}`, () => this.counts().catch(() => false));
  }

  startAgent(edit) {
    if (withGlbpd) super.startAgent(edit);
  }

  /** How often the BFF has run isReady(), and how many orders it has applied: `{ runs, orders }`. */
  async counts() {
    return (await fetch(`http://${this.address}:3000/counts`)).json();
  }

  /** Whether its health check has ever taken it out of rotation. */
  get wasOut() {
    return Boolean(this.agent?.text().includes('Up -> Down'));
  }
};

/**
 * Runs `use(site)` on three hosts, which take orders as `POST /api/orders` with `{ id }`. The options are:
 *
 * - `withGlbpd`: false for a control, which has no agents, and none of glbpd's lines in nginx.
 * - `limits`, `editServer(text, host)`: nginx's `{ connections, files }`, and a change to its block.
 * - `route`: the source of a health route in Express, for a BFF that does not use glbp-client/node.
 * - `editBff(source, host)`: any other change to the BFF.
 * - `database`, `env`: source that defines `database.test()` and `database.store(id)`, and the BFF's variables.
 * - `pageDirectives`, `editPageServer`: as for `withSite`.
 */
export const withCrowdSite = ({ pageDirectives, editPageServer, ...options }, use) =>
  withSite(null, 3, use, { likeStartPage: true, pageDirectives, editPageServer, HostClass: hostClass(options) });
