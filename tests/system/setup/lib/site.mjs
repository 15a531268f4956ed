// The hosts of docs/nginx-cors.md, from its blocks and the shipped nginx files. They share one network, so each has a loopback
// address in place of 127.0.0.1. Beyond that, only names and paths are replaced. To be run under tests/support/browser/isolate.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { Process } from '../../../support/cluster/process.mjs';
import { run, sleep } from '../../../support/cluster/sh.mjs';
import { nginxTempPaths, withSiteNames, writeNginxFiles } from '../../../support/nginx.mjs';
import { until } from '../../../support/wait.mjs';
import { clientConfig, ROOT, siteFile } from './page.mjs';

const { GLBPD, SITE_DIR } = process.env;
const GLBPCTL = join(GLBPD, '../glbpctl');
const START_MS = 60000;
let sites = 0;

const unchanged = (value) => value;

// All sites share one key. Its fsync can take seconds, and would block the BFFs that run in this process.
const KEY_DIR = mkdtempSync(join(SITE_DIR, 'key-'));
run(GLBPCTL, ['genkey', join(KEY_DIR, 'key')]);

class Host {
  constructor(site, index) {
    this.site = site;
    this.name = `bff-${index}`;
    this.address = `127.0.${site.id}.${index}`;
    this.url = `https://${this.name}-${site.id}.shop.test`;
    this.dir = join(site.dir, this.name);
    mkdirSync(this.dir);
  }

  #spawn(name, argv, env) {
    const child = new Process(argv, { log: join(this.dir, `${name}.log`), env });
    this.site.t.after(() => child.end());
    return child;
  }

  /** Serves the site's `app` in this process. Like a child process, it ends with end() or kill(). */
  async #serveApp() {
    const server = createServer();
    server.on('request', this.site.app(this, server));
    const end = () => server.close().closeAllConnections();
    this.bff = { end, kill: end };
    this.site.t.after(end);
    await once(server.listen(3000, this.address), 'listening');
  }

  /** The demo's BFF sends CORS headers of its own, which a browser rejects if nginx doubles them. */
  startBff() {
    if (this.site.app) return this.#serveApp();
    this.bff = this.#spawn('bff', [process.execPath, join(ROOT, 'deploy/bff/bff.mjs'),
      '--host', this.address, '--name', this.name, '--origin', this.site.url]);
    return until(`the BFF of ${this.name} listens`, () => this.bff.text().includes(`pid ${this.bff.pid}`), START_MS);
  }

  /** Replaces names, addresses and paths. bff-1 also has the address of the site's shared name. */
  #localise(config) {
    const addresses = [this.address, ...(this.name === 'bff-1' ? [`127.0.${this.site.id}.100`] : [])];
    return withSiteNames(config, this.site.id)
      .replaceAll(/listen (\d+ [^;]*;)/g, (_, rest) => addresses.map((address) => `listen ${address}:${rest}`).join(' '))
      .replaceAll(/(?<=\/\/|server )127\.0\.0\.1/g, this.address).replaceAll('/etc/ssl', SITE_DIR).replaceAll('/srv/shop', this.site.root)
      .replaceAll('/var/cache/nginx', join(this.dir, 'cache'));
  }

  /** Starts or restarts nginx with the site's file `config`. `editShipped(text, name)` changes the shipped files; null omits them. */
  async startNginx(config, editShipped = unchanged) {
    await this.nginx?.end();
    rmSync(join(this.dir, 'cache'), { recursive: true, force: true });
    if (editShipped) writeNginxFiles(this.dir, (text, name) => this.#localise(editShipped(text, name)));
    const isFullSetup = editShipped && !config.includes('glbpd-errors.conf');
    this.nginxFile = join(this.dir, 'nginx.conf');
    const pidFile = `${this.nginxFile}.pid`;
    rmSync(pidFile, { force: true });
    writeFileSync(this.nginxFile, `daemon off; master_process off; user root; pid ${pidFile}; events {}
      http { access_log off; types { text/html html; text/javascript js; } ${nginxTempPaths(this.dir)}
      ${isFullSetup ? 'include glbpd.conf;' : ''}\n${this.#localise(config)}\n}`);
    this.nginx = this.#spawn('nginx', ['nginx', '-e', 'stderr', '-c', this.nginxFile]);
    // nginx opens its addresses one by one, and writes this file after the last.
    await until(`nginx listens on ${this.name}`, () => {
      assert.ok(!this.nginx.exit, this.nginx.text());
      return existsSync(pidFile);
    }, START_MS);
  }

  /** `edit(config)` returns a changed copy of the page's configuration. */
  startAgent(edit = unchanged) {
    const text = withSiteNames(JSON.stringify(clientConfig()), this.site.id);
    const config = edit(JSON.parse(text.replaceAll('127.0.0.1', this.address).replace('/etc/glbpd', KEY_DIR)));
    const file = join(this.dir, 'gateway.json');
    writeFileSync(file, JSON.stringify({
      ...config,
      node: this.name,
      state_dir: this.dir,
      control: join(this.dir, 'control.sock'),
      transport: { listen: `${this.address}:3222`, peers: this.site.hosts.map(({ address }) => address) },
      http: { ...config.http, listen: `${this.address}:8080`, admin_listen: `${this.address}:8081` },
    }));
    this.agent = this.#spawn('agent', [GLBPD, '-c', file], { HOSTNAME: this.name });
  }

  /** Resolves with { status, output }. */
  ctl(...args) {
    return new Promise((resolve) => {
      execFile(GLBPCTL, ['--socket', join(this.dir, 'control.sock'), ...args],
        (error, stdout, stderr) => resolve({ status: error ? error.code : 0, output: stdout + stderr }));
    });
  }

  /** Runs one of the page's commands. Resolves with its output, and fails if the command does. */
  async run(command) {
    const [program, ...args] = command.split(' ');
    if (command === 'systemctl stop bff') await this.bff.end();
    else if (command === 'systemctl start bff') await this.startBff();
    else if (command === 'nginx -s reload') return ''; // only a shared address needs it, and these hosts have none
    else if (program === 'sleep') await sleep(1000 * args[0]);
    else {
      assert.equal(program, 'glbpctl', `this suite cannot run "${command}"`);
      const { status, output } = await this.ctl(...args);
      assert.equal(status, 0, `${command}:\n${output}`);
      return output;
    }
    return '';
  }

  /** Waits for this gateway's state in its own agent's pool, which it reads past nginx. */
  untilInRotation(expected) {
    return until(`${this.name} is ${expected ? 'in' : 'out of'} rotation (${this.dir})`, async () => {
      const pool = await fetch(`http://${this.address}:8081/pool/web`).then((response) => response.json()).catch(() => ({}));
      return pool.gateways?.find(({ id }) => id === this.name)?.state === (expected ? 'active' : 'down');
    }, START_MS);
  }

  /** The weights in the pool that this host publishes, by name. */
  async weights() {
    const pool = await fetch(`${this.url}/pool/web`).then((response) => response.json()).catch(() => ({}));
    return Object.fromEntries((pool.gateways ?? []).map(({ id, weight }) => [id, weight]));
  }
}

/** A site on which nothing runs yet. What its hosts start lasts as long as the test `t`. */
export class Site {
  constructor(t, { size = 3, app } = {}) {
    this.t = t;
    this.app = app;
    this.id = ++sites;
    this.url = `https://www-${this.id}.shop.test`;
    this.dir = mkdtempSync(join(SITE_DIR, `site-${this.id}-`));
    this.root = join(this.dir, 'dist');
    mkdirSync(this.root, { recursive: true });
    cpSync(new URL('../app/index.html', import.meta.url), join(this.root, 'index.html'));
    this.hosts = [1, 2, 3].slice(0, size).map((index) => new Host(this, index));
  }

  /** Runs a block of `ssh HOST sudo COMMAND && …` lines. Resolves with their output. */
  async run(block) {
    let output = '';
    for (const line of block.trim().split('\n')) {
      const [, name, commands] = /^ssh (\S+) '?(.*?)'?$/.exec(line.replaceAll('sudo ', ''));
      for (const command of commands.split(' && ')) output += await this.hosts.find((host) => host.name === name).run(command);
    }
    return output;
  }

  /** Waits until every host publishes a pool in which only the host `out`, if any, has weight 0. */
  untilOnlyOut(out) {
    const isRight = (weights) => this.hosts.every((host) => (host === out ? weights[host.name] === 0 : weights[host.name] > 0));
    return until(`${out?.name ?? 'no host'} has weight 0`,
      async () => (await Promise.all(this.hosts.map((host) => host.weights()))).every(isRight), START_MS);
  }
}

/**
 * Starts three hosts that last as long as the test `t`.
 *
 * - `edit(text, host)` changes a host's site file, and `editShipped(text, name, host)` the shipped files.
 * - `build(site)` replaces the bare page with an app.
 * - `app(host, server)` returns a request listener that replaces the demo's BFF. It must serve /health.
 */
export async function startSite(t, { edit = unchanged, editShipped = unchanged, build, app } = {}) {
  const site = new Site(t, { app });
  await build?.(site);
  await Promise.all(site.hosts.flatMap((host) => [
    host.startBff(),
    host.startNginx(edit(siteFile(site.id), host), (text, name) => editShipped(text, name, host)),
  ]));
  for (const host of site.hosts) host.startAgent();
  await site.untilOnlyOut();
  return site;
}
