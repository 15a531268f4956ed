// The deployment of client/recipes.md, run from the code blocks in that file and the nginx files of docs/nginx-cors.md or
// docs/https.md: three hosts with nginx and Express, and a server for the page. Runs under tests/support/browser/isolate.
import assert from 'node:assert/strict';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Process } from '../../../support/cluster/process.mjs';
import { BFF_BY_HAND } from '../../../support/https-setup.mjs';
import { codeBlocks } from '../../../support/manual.mjs';
import { nginxTempPaths, shippedNginxFiles, withCertificate, withSiteNames, writeNginxFiles } from '../../../support/nginx.mjs';
import { until } from '../../../support/wait.mjs';
import { bundle, folder, library } from './project.mjs';
import { listen } from './server.mjs';

const { SITE_DIR } = process.env;
const express = library('express');
const blocks = codeBlocks(
  'client-http', 'client-orders-store', 'client-main', 'client-development', 'client-vite-proxy', 'client-playwright-config',
  'client-playwright-test', 'client-fake', 'client-component-test', 'client-mockjs', 'client-upload', 'client-chunks', 'client-download',
  'client-expiring-token', 'client-reconnect', 'client-vueuse', 'client-graphql-ws', 'client-stomp', 'client-partysocket',
  'client-socket-io', 'client-graphql', 'client-openapi', 'client-report', 'client-express-bff', 'client-session', 'client-canary',
  'client-faults', 'client-two-pools', 'client-one-domain-nginx', 'client-one-domain', 'client-after-scheduler', 'client-alive',
  'client-maintenance', 'client-sentry', 'client-workbox-offline', 'client-workbox-cached', 'client-react', 'client-nuxt',
  'client-ssr-server', 'client-ssr-page', 'client-vite-plugin', 'client-vite-client', 'client-runtime-settings', 'setup-client-shop-nginx',
);
const INCLUDE = /include glbpd-server\.conf;/;
const HOSTS = [1, 2, 3];
let shops = 0;

/** A site has only three hosts' names, so a shop's second pool takes those of another site. */
const billingSite = (id) => id + 100;

/** The code blocks that start with a file name. Each shop has its own origins, and so its own storage in the browser. */
export function recipesFor(id) {
  const localise = (code) => withSiteNames(code.replace(/billing-(\d)\.shop\.example\.com/g, `bff-$1-${billingSite(id)}.shop.test`)
    .replaceAll("domain: 'shop.example.com'", "domain: 'shop.test'"), id)
    .replaceAll('/etc/ssl', SITE_DIR).replaceAll('10.0.0.', `127.0.${id}.`);
  const files = blocks.map((code) => /^(?:\/\/|#) (?:\/[\w./]+\/)?([\w.]+)\n(.*)/s.exec(code)).filter(Boolean);
  return Object.fromEntries(files.map(([, name, code]) => [name, localise(code)]));
}

/** Replaces `pattern`, which the manual must still contain. */
export function change(text, pattern, replacement) {
  assert.match(text, pattern);
  return text.replace(pattern, replacement);
}

/** The setup's example, for a BFF that serves the page too. */
const gatewayConfig = (setup) => change(change(setup, /location \/ \{.*?\}/s, ''), /location \/api\//, 'location /');

/** The recipe for one domain, with the lines that it takes from the shipped files, and a location for the page. */
function oneDomainConfig(recipe) {
  const limits = (shippedNginxFiles['glbpd.conf'] + shippedNginxFiles['glbpd-maps.conf']).match(/^.*\$glbpd_kind.*\n/gm);
  assert.equal(limits.length, 3);
  return limits.join('') + change(recipe, /location \/bff-1/, 'location / { proxy_pass http://127.0.0.1:3000; } $&');
}

/** Starts nginx with the site's file `config`, and with the shipped files if it includes them. */
async function startNginx(t, id, address, config) {
  const port = /listen (\d+)/.exec(config)[1];
  const dir = mkdtempSync(join(SITE_DIR, `nginx-${address}-`));
  const file = join(dir, 'nginx.conf');
  const localise = (text) => withSiteNames(text, id).replaceAll('127.0.0.1', address);
  writeNginxFiles(dir, localise);
  writeFileSync(file, `daemon off; master_process off; pid ${file}.pid; events {} http { access_log off; ${nginxTempPaths(dir)}
    ${INCLUDE.test(config) ? 'include glbpd.conf;' : ''} ${localise(config.replace('listen ', `listen ${address}:`))} }`);
  const nginx = new Process(['nginx', '-e', 'stderr', '-c', file], { log: `${file}.log` });
  t.after(() => nginx.end());
  await until(`nginx listens (${nginx.log})`, () => fetch(`http://${address}:${port}/health`, { method: 'HEAD' }).catch(() => false));
  return nginx;
}

/** The `bff.conf` of docs/variants.md. It leaves the CORS headers of the BFF's responses to the BFF. */
export function plainProxy() {
  return withCertificate(BFF_BY_HAND, `${SITE_DIR}/site.pem`, `${SITE_DIR}/site.key`);
}

/**
 * Starts a shop that lasts as long as the test `t`.
 *
 * - `script`: the page's module, whose exports become `window.app`. Its warnings collect in `window.warnings`.
 * - `edit(recipes)` changes the files that the script can import.
 * - `withoutCredentials` removes the option `credentials` from the README's client.
 * - `createApp` replaces the Express recipe, `nginx` edits or replaces the setup's nginx file, and `routes(app, host)` adds to each BFF.
 */
export async function startShop(t, { script = '', edit, withoutCredentials, createApp, nginx = (config) => config, routes } = {}) {
  const id = ++shops;
  const recipes = recipesFor(id);
  const proxy = gatewayConfig(recipes['shop.conf']);
  if (withoutCredentials) recipes['http.ts'] = change(recipes['http.ts'], /credentials: 'include',/, '');
  edit?.(recipes);
  const dir = folder(recipes);
  const code = bundle(dir, `import { glbp } from './http.js'; export * from './http.js'; glbp.start(); ${script}`, {
    format: 'iife',
    globalName: 'app',
    banner: { js: 'window.warnings = []; console.warn = console.error = (text) => warnings.push(String(text));' },
  });
  const page = express()
    .get('/', (_request, response) => response.send('<!doctype html><main></main><script src="/app.js"></script>'))
    .get('/app.js', (_request, response) => response.type('js').send(code));

  async function startHost(name, index, app, config, site = id) {
    const address = `127.0.${site}.${index}`;
    const { server, kill } = await listen(app, address, 3000);
    t.after(kill);
    const nginxProcess = await startNginx(t, site, address, config);
    return { name, url: `https://${name}-${site}.shop.test`, address, server, kill, stopNginx: () => nginxProcess.end() };
  }

  const create = createApp ?? (await import(join(dir, 'bff.js'))).createApp;
  const store = new (library('express-session').MemoryStore)();
  async function addHost(index) {
    const app = create({ secret: 'test', store }).set('env', 'test').use(page);
    const host = await startHost(`bff-${index}`, index, app, nginx(proxy));
    app.all('/api/whoami', (_request, response) => response.json(host.name));
    routes?.(app, host);
    return host;
  }
  const hosts = await Promise.all(HOSTS.map(addHost));
  const { url } = await startHost('www', 100, page, plainProxy());
  return {
    url,
    dir,
    hosts,
    page,
    /** Starts the gateways of the recipe for two pools, each with this app. */
    addBilling: (app) => Promise.all(HOSTS.map((index) => startHost(`bff-${index}`, index, app, plainProxy(), billingSite(id)))),
    /** Kills one BFF and leaves its nginx running. Returns a pattern for the names of the others. */
    kill(name) {
      hosts.find((host) => host.name === name).kill();
      return new RegExp(`^(${hosts.map((host) => host.name).filter((other) => other !== name).join('|')})$`);
    },
    /** Serves the page over HTTP with the recipe for one domain. Returns its URL. */
    async startOneDomain() {
      await startNginx(t, id, `127.0.${id}.100`, oneDomainConfig(recipes['domain.conf']));
      return url.replace('https', 'http');
    },
  };
}
