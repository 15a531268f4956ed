// A site as in production: on each host nginx serves HTTPS and HTTP/2 in front of a BFF and an agent with default timers.
// Every site has names and addresses of its own, so a browser carries no connection, cookie or storage over to the next.
// To be run under ./isolate. The browser may be behind the slow link of ./link.mjs.
import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { killAll, Process } from '../cluster/process.mjs';
import { run, sleep } from '../cluster/sh.mjs';
import { nginxTempPaths, writeNginxFiles } from '../nginx.mjs';
import { until } from '../wait.mjs';
import { startPageAgent, startPageServer } from './start-page.mjs';

const { GLBPD, SITE_DIR } = process.env;
const BFF = fileURLToPath(new URL('./journal-bff.mjs', import.meta.url));
let sites = 0;

process.on('exit', killAll);

export const responds = (url) => fetch(url, { method: 'HEAD' }).then(({ ok }) => ok, () => false);

/** A `server` block that serves the test page. */
const serverBlock = (address, directives) => `
  server {
    listen ${address}:443 ssl http2;
    ssl_certificate ${SITE_DIR}/site.pem;
    ssl_certificate_key ${SITE_DIR}/site.key;
    client_max_body_size 10m;
    root ${SITE_DIR}/page;
    ${directives}
  }`;

/** `limits` are the `connections` and open `files` of each process. There is only one, which cannot reload, unless they include a number of `workers`. */
export function startNginx(dir, server, limits) {
  const processes = limits?.workers ? `user root; worker_processes ${limits.workers};` : 'master_process off;';
  writeNginxFiles(dir);
  writeFileSync(join(dir, 'nginx.conf'), `
    daemon off; ${processes} pid ${dir}/nginx.pid;
    events { ${limits ? `worker_connections ${limits.connections};` : ''} }
    http {
      ${nginxTempPaths(dir)}
      access_log ${dir}/access.log;
      types { text/html html; text/javascript js; }
      ssl_protocols TLSv1.3;
      ${server}
    }`);
  const prefix = limits ? ['prlimit', `--nofile=${limits.files}`] : [];
  return new Process([...prefix, 'nginx', '-e', 'stderr', '-c', join(dir, 'nginx.conf')], { log: join(dir, 'nginx.log') });
}

export class Host {
  constructor(site, index) {
    this.site = site;
    this.name = `bff-${index}`;
    this.address = `127.0.${site.id}.${index}`;
    this.url = `https://${this.name}-${site.id}.shop.test`;
    this.dir = join(site.dir, this.name);
    mkdirSync(this.dir);
  }

  get poolUrl() {
    return `${this.url}/pool/web`;
  }

  get processes() {
    return [this.nginx, this.bff, this.agent].filter(Boolean);
  }

  async start() {
    const locations = `
      location /pool { proxy_pass http://${this.address}:8080; }
      location ~ ^/(api/|health) {
        add_header Access-Control-Allow-Origin $http_origin always;
        add_header Access-Control-Allow-Credentials true always;
        add_header Access-Control-Allow-Methods "PUT, DELETE" always;
        add_header Access-Control-Allow-Headers "Authorization, Content-Type, Idempotency-Key" always;
        add_header Access-Control-Max-Age 600 always;
        if ($request_method = OPTIONS) { return 204; }
        proxy_set_header X-Protocol $server_protocol;
        proxy_read_timeout 120s;
        proxy_pass http://${this.address}:3000;
      }`;
    this.startNginx(this.site.likeStartPage ? startPageServer(this) : serverBlock(this.address, locations));
    await this.startBff();
    this.startAgent();
  }

  startNginx(server, limits) {
    this.nginx = startNginx(this.dir, server, limits);
  }

  async startBff() {
    const corsOrigin = this.site.likeStartPage ? [this.site.url] : [];
    this.bff = new Process(['node', BFF, this.name, this.address, '3000', this.site.journalFile, ...corsOrigin],
      { log: join(this.dir, 'bff.log') });
    await until(`the BFF of ${this.name} responds`, () => responds(`${this.url}/health`));
  }

  /** `edit` can change the agent's settings. */
  startAgent(edit = (settings) => settings) {
    const peers = this.site.hosts.filter((host) => host !== this).map(({ address }) => `${address}:3222`);
    const file = join(this.dir, 'gateway.json');
    const { http, groups } = this.site.likeStartPage ? startPageAgent(this) : {
      http: { listen: `${this.address}:8080`, url: this.url },
      groups: [{ name: 'web', url: this.url, checks: [{ url: `http://${this.address}:3000/health` }] }],
    };
    writeFileSync(file, JSON.stringify(edit({
      node: this.name,
      state_dir: this.dir,
      control: join(this.dir, 'control.sock'),
      transport: { listen: `${this.address}:3222`, peers },
      http: { ...http, admin_listen: `${this.address}:8081` },
      groups,
    })));
    this.agent = new Process([GLBPD, '-c', file], { log: join(this.dir, 'agent.log') });
  }

  ctl(...args) {
    return promisify(execFile)(join(GLBPD, '../glbpctl'), ['--socket', join(this.dir, 'control.sock'), ...args]);
  }

  /** The pool that this host serves, or undefined. */
  pool() {
    return fetch(this.poolUrl).then((response) => response.json()).catch(() => undefined);
  }

  /** Drops the host's packets before its processes die, so that nobody gets a reset. */
  cutPower() {
    run('nft', ['-f', '-'], { input: `table ip power {
      chain input { type filter hook input priority 0; ip daddr ${this.address} drop; ip saddr ${this.address} drop; }
    }` });
    for (const child of this.processes) child.kill('SIGKILL');
  }
}

class Site {
  constructor(tab, count, { likeStartPage = false, pageDirectives = () => '', editPageServer = (server) => server, HostClass = Host }) {
    this.tab = tab;
    this.likeStartPage = likeStartPage;
    this.pageDirectives = pageDirectives;
    this.editPageServer = editPageServer;
    this.id = ++sites;
    this.address = `127.0.${this.id}.100`;
    this.dir = join(SITE_DIR, `site-${this.id}`);
    this.url = `https://www-${this.id}.shop.test`;
    this.journalFile = join(this.dir, 'journal');
    mkdirSync(this.dir);
    this.hosts = Array.from({ length: count }, (_, index) => new HostClass(this, index + 1));
  }

  async start() {
    this.nginx = startNginx(this.dir, this.editPageServer(serverBlock(this.address, this.pageDirectives(this)), this));
    await Promise.all(this.hosts.map((host) => host.start()));
    await until('the page is served', () => responds(this.url));
    await this.untilHealthy();
  }

  untilHealthy() {
    const isComplete = (pool) => pool?.gateways?.filter(({ state }) => state === 'active').length === this.hosts.length;
    return until('every agent lists every gateway as active',
      async () => (await Promise.all(this.hosts.filter(({ agent }) => agent).map((host) => host.pool()))).every(isComplete), 60000);
  }

  /** The client's options `gateways` and `agents`. */
  get urls() {
    return { gateways: this.hosts.map(({ url }) => url), agents: this.hosts.map(({ poolUrl }) => poolUrl) };
  }

  /** Loads the page, which has no client yet. */
  async load(url = this.url) {
    await this.tab.goto(url);
    await until('the page loads', () => this.tab.evaluate(() => window.ready));
  }

  /** Loads the page from `origin`, and calls `begin`. */
  async open(client, { origin = this.url, withAgents } = {}) {
    await this.load(`${origin}/?${client}`);
    await this.begin(client, { withAgents });
  }

  /** Starts one of the page's clients with default options, and empties the journal. */
  async begin(client, { withAgents = true } = {}) {
    const { gateways, agents } = this.urls;
    const options = { gateways, sharedSessions: false, ...withAgents && { agents } };
    await this.tab.evaluate((...args) => window.begin(...args), client, options);
    if (withAgents) await until('the client has a pool', () => this.tab.evaluate(() => Boolean(!window.glbp || window.glbp.pool)));
    writeFileSync(this.journalFile, '');
  }

  /** Sends requests from the page, all at once. Each is [path, init]. */
  send(requests) {
    return this.tab.evaluate((all) => Promise.all(all.map((request) => window.one(...request))), requests);
  }

  /** The host that serves the page's next request. */
  async hostInUse(init = {}) {
    const [{ node }] = await this.send([['/api/who', init]]);
    return this.hosts.find(({ name }) => name === node);
  }

  /** Drops all HTTPS packets for `ms`, as a stall of the user's own link does. The agents and their checks use other ports. */
  async stallLink(ms) {
    run('nft', ['-f', '-'], { input: `table ip stall {
      chain input { type filter hook input priority 0; tcp dport 443 drop; tcp sport 443 drop; }
    }` });
    await sleep(ms);
    run('nft', ['delete', 'table', 'ip', 'stall']);
  }

  /** The requests that the BFFs have carried out, in order. */
  journal() {
    return readFileSync(this.journalFile, 'utf8').split('\n').filter(Boolean).map((line) => JSON.parse(line));
  }

  async stop() {
    await this.tab?.goto('about:blank');
    await Promise.all([this.nginx, ...this.hosts.flatMap((host) => host.processes)].map((child) => child.end(500)));
  }
}

/**
 * Runs `use(site)` on a new site of `count` hosts, up to six. `tab` is null for a site without a browser. The options are:
 *
 * - `likeStartPage`: nginx and the agents have the files of the HTTPS site in docs/https.md, and CORS is left to the BFF.
 * - `pageDirectives(site)`: returns more directives for the `server` block of the page.
 * - `editPageServer(text, site)`: any other change to that block.
 * - `HostClass`: a subclass of `Host`, for other services on the hosts.
 */
export async function withSite(tab, count, use, options = {}) {
  const site = new Site(tab, count, options);
  try {
    await site.start();
    return await use(site);
  } finally {
    await site.stop();
  }
}
