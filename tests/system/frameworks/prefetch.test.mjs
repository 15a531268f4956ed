// The Vite plugin's option `prefetch`: a lazy route of a built Vue app in Chromium, after the page's host has died.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { launch } from '../../support/browser/engines.mjs';
import { until } from '../../support/browser/until.mjs';
import { folder, PROJECT, startGateway } from './lib/servers.mjs';

const FILES = {
  'index.html': '<!doctype html><div id="app"></div><script type="module" src="/main.js"></script>',
  'main.js': `
    import { createApp, h } from 'vue'
    import { createRouter, createWebHistory, RouterLink, RouterView } from 'vue-router'
    const routes = [{ path: '/', component: { render: () => 'Home' } }, { path: '/about', component: () => import('./About.vue') }]
    const router = createRouter({ history: createWebHistory(), routes })
    router.onError(() => (window.outcome = 'failed'))
    router.afterEach(({ path }) => path === '/about' && (window.outcome = 'opened'))
    createApp({ render: () => [h(RouterLink, { to: '/about' }, () => 'About'), h(RouterView)] }).use(router).mount('#app')`,
  'About.vue': '<template><h1>About us</h1></template><style>h1 { color: rgb(1, 2, 3) }</style>',
};

/** Builds the app, opens it, kills its host and follows the link. Resolves with what the page shows then. */
async function followLink(t, options) {
  const dir = folder({
    ...FILES,
    'vite.config.js': `
      import vue from '@vitejs/plugin-vue'
      import glbp from 'glbp-client/vite'
      export default { plugins: [vue(), glbp(${JSON.stringify(options)})] }`,
  });
  execFileSync(join(PROJECT, 'node_modules/.bin/vite'), ['build'], { cwd: dir });
  const lazy = readdirSync(join(dir, 'dist/assets')).filter((name) => name.startsWith('About'));
  assert.equal(lazy.length, 2);
  const host = await startGateway(t, join(dir, 'dist'));
  const tab = await launch('chromium');
  t.after(tab.close);
  await tab.goto(host.url);
  if (options.prefetch) {
    await until('the lazy files have arrived', () => tab.evaluate((names) =>
      names.every((name) => performance.getEntriesByName(`${location.origin}/assets/${name}`).length), lazy));
  }
  await host.kill();
  await tab.evaluate(() => document.querySelector('a').click());
  await until('the navigation ends', () => tab.evaluate(() => window.outcome));
  return tab.evaluate(() => {
    const heading = document.querySelector('h1');
    return [window.outcome, heading?.textContent ?? null, heading && getComputedStyle(heading).color];
  });
}

test('with prefetch, the route opens with its styles', async (t) =>
  assert.deepEqual(await followLink(t, { prefetch: true }), ['opened', 'About us', 'rgb(1, 2, 3)']));

test('without prefetch, it fails', async (t) => assert.deepEqual(await followLink(t, {}), ['failed', null, null]));
