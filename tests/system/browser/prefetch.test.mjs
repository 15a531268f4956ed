// The Vite plugin's option `prefetch` in one engine ($ENGINE): a lazy route of a built Vue app, after the page's host has died.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import { extname, join } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { buildSync } from 'esbuild';
import { launch } from '../../support/browser/engines.mjs';
import { until } from '../../support/wait.mjs';

const { ENGINE, SITE_DIR } = process.env;
const CLIENT = fileURLToPath(new URL('../../../client', import.meta.url));
const PROJECT = join(SITE_DIR, 'prefetch');
const TYPES = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css' };
const OPENED = ['opened', 'About us', 'rgb(1, 2, 3)'];
const SOURCES = {
  'main.js': `
    import { createApp, h } from 'vue'
    import { createRouter, createWebHistory, RouterLink, RouterView } from 'vue-router'
    const routes = [{ path: '/', component: { render: () => 'Home' } }, { path: '/about', component: () => import('./about.js') }]
    const router = createRouter({ history: createWebHistory(), routes })
    router.onError(() => (window.outcome = 'failed'))
    router.afterEach(({ path }) => path === '/about' && (window.outcome = 'opened'))
    createApp({ render: () => [h(RouterLink, { to: '/about' }, () => 'About'), h(RouterView)] }).use(router).mount('#app')`,
  'about.js': "import { h } from 'vue'; import './about.css'; export default { render: () => h('h1', 'About us') }",
  'about.css': 'h1 { color: rgb(1, 2, 3) }',
};
let tab;

before(async () => {
  mkdirSync(PROJECT);
  symlinkSync(join(CLIENT, 'node_modules'), join(PROJECT, 'node_modules'));
  buildSync({
    entryPoints: [join(CLIENT, 'src/vite/index.ts')], outfile: join(PROJECT, 'plugin.mjs'),
    bundle: true, platform: 'node', format: 'esm', packages: 'external',
  });
  tab = await launch(ENGINE);
});
after(() => tab?.close());

/** Builds the app, and returns the folder of the result. */
async function build({ prefetch, attributes = '', nonce, enabled }) {
  const root = mkdtempSync(join(PROJECT, 'app-'));
  const page = `<!doctype html><div id="app"></div><script ${attributes} type="module" src="/main.js"></script>`;
  const client = enabled === undefined ? '' : `\nimport { createGlbp } from '${CLIENT}/src/index.ts'\ncreateGlbp({ gateways: ['/'], enabled: ${enabled} })`;
  for (const [name, text] of Object.entries({ ...SOURCES, 'main.js': SOURCES['main.js'] + client, 'index.html': page })) writeFileSync(join(root, name), text);
  const vite = await import(createRequire(join(CLIENT, 'package.json')).resolve('vite'));
  const { default: glbp } = await import(join(PROJECT, 'plugin.mjs'));
  await vite.build({ root, configFile: false, logLevel: 'error', html: { cspNonce: nonce }, plugins: [glbp({ prefetch })] });
  return join(root, 'dist');
}

/** Serves the files with a long max-age. Each host has a port of its own, and so its own entries in the browser's cache. */
async function startHost(t, dist, headers) {
  const server = createServer(({ url }, response) => {
    const path = url.startsWith('/assets/') ? url : 'index.html';
    response.writeHead(200, { 'Content-Type': TYPES[extname(path)], 'Cache-Control': 'max-age=31536000, immutable', ...headers });
    response.end(readFileSync(join(dist, path)));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const kill = () => server.close().closeAllConnections();
  t.after(kill);
  return { url: `http://127.0.0.1:${server.address().port}`, kill };
}

/** Opens the app, kills its host and follows the link. Resolves with what the page shows then. */
async function followLink(t, options) {
  const dist = await build(options);
  const lazy = readdirSync(join(dist, 'assets')).filter((name) => name.startsWith('about'));
  assert.equal(lazy.length, 2);
  const host = await startHost(t, dist, options.headers);
  await tab.goto(host.url);
  await until('the app has started', () => tab.evaluate(() => !!document.querySelector('a')));
  if (options.enabled === false) assert.equal(await tab.evaluate(() => document.querySelectorAll('link[href*="about"]').length), 0);
  else if (options.prefetch) {
    await until('the lazy files have arrived', () => tab.evaluate((names) =>
      names.every((name) => performance.getEntriesByName(`${location.origin}/assets/${name}`).length), lazy));
  }
  host.kill();
  await tab.evaluate(() => document.querySelector('a').click());
  await until('the navigation ends', () => tab.evaluate(() => window.outcome));
  return tab.evaluate(() => {
    const heading = document.querySelector('h1');
    return [window.outcome, heading?.textContent ?? null, heading && getComputedStyle(heading).color];
  });
}

for (const [name, options] of Object.entries({
  'plain headers': {},
  'Vary: Origin, as in the CORS recipes': { headers: { Vary: 'Origin' } },
  'an enabled client': { enabled: true },
  'an async entry script': { attributes: 'async' },
  'a CSP that allows scripts and styles by nonce': {
    nonce: 'abcd', headers: { 'Content-Security-Policy': "default-src 'self'; script-src 'nonce-abcd' 'strict-dynamic'; style-src 'nonce-abcd'" },
  },
})) {
  test(`${ENGINE}: with prefetch and ${name}, the route opens with its styles`, async (t) =>
    assert.deepEqual(await followLink(t, { prefetch: true, ...options }), OPENED));
}

test(`${ENGINE}: without prefetch, the route fails`, async (t) => assert.deepEqual(await followLink(t, {}), ['failed', null, null]));

test(`${ENGINE}: with a disabled client, nothing is prefetched`, async (t) =>
  assert.deepEqual(await followLink(t, { prefetch: true, enabled: false }), ['failed', null, null]));
