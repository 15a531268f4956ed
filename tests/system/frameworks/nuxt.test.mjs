// The Nuxt recipe of client/recipes.md in a built Nuxt app, on the server and in Chromium.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { launch } from '../../support/browser/engines.mjs';
import { codeBlock } from '../../support/manual.mjs';
import { readPage } from '../../support/markdown.mjs';
import { until } from '../../support/wait.mjs';
import { buildNuxt, serve, startGateways } from './lib/servers.mjs';

/** The recipe's plugin with these gateways, and its call of `useFetch`. */
function recipe(gateways) {
  const section = readPage('client/recipes.md').section('Nuxt');
  const plugin = codeBlock('client-nuxt').replace(/gateways: \[.*?\]/, `gateways: ${JSON.stringify(gateways.map(({ url }) => url))}`);
  assert.doesNotMatch(plugin, /example\.com/);
  return { plugin, call: section.spans.find((span) => span.startsWith('useFetch(')) };
}

// The second request starts after other users' requests have run the plugin.
const app = (call) => `
<script setup>
import { useGLBP } from 'glbp-client/vue'
const { gatewayPool, fetch } = useGLBP()
const { $api } = useNuxtApp()
const { data, refresh } = await ${call}
const { data: later } = await useAsyncData('later', () => $api('/api/me'))
const { data: plain } = await useAsyncData('plain', async () => (await fetch('/api/me')).json())
onMounted(() => (window.refresh = () => refresh().then(() => ({ ...data.value }))))
</script>
<template>
  <p id="state">{{ data?.gateway }} {{ data?.user }} {{ later?.user }} {{ plain?.user }} {{ gatewayPool.length }}</p>
</template>`;

async function startNuxt(t, gateways) {
  const { plugin, call } = recipe(gateways);
  const server = await buildNuxt({ 'app/plugins/glbp.js': plugin, 'app/app.vue': app(call) });
  return serve(t, () => [process.execPath, server], (port) => ({ HOST: '127.0.0.1', PORT: port }));
}

/** Renders the page for 90 visitors at once, a third of them without a cookie. Resolves with the gateways that served them. */
async function renderAll(nuxt) {
  const used = await Promise.all(Array.from({ length: 90 }, async (_, k) => {
    const user = k % 3 ? `user${k}` : 'nobody';
    const html = await (await fetch(nuxt.url, { headers: k % 3 ? { cookie: `user=${user}` } : {} })).text();
    const [gateway, ...state] = /<p id="state">(.*?)</.exec(html)[1].split(' ');
    assert.deepEqual(state, [user, user, 'nobody', '3']);
    return k % 3 ? [gateway] : [];
  }));
  return [...new Set(used.flat())].sort();
}

const urls = (gateways) => gateways.map(({ url }) => url).sort();

test('Nuxt', async (t) => {
  let gateways = await startGateways(t);
  const nuxt = await startNuxt(t, gateways);
  async function kill(url) {
    await gateways.find((gateway) => gateway.url === url).kill();
    gateways = gateways.filter((gateway) => gateway.url !== url);
  }

  await t.test('the server renders each user with their own cookie, and spreads the users', () =>
    until('every gateway serves users', async () => (await renderAll(nuxt)).length === 3));

  await t.test('the server fails over', async () => {
    await kill(gateways[0].url);
    for (const url of await renderAll(nuxt)) assert.ok(urls(gateways).includes(url), url);
  });

  await t.test('the browser stays logged in and fails over', async (step) => {
    const tab = await launch('chromium');
    step.after(tab.close);
    await tab.goto(nuxt.url);
    await tab.evaluate(() => (document.cookie = 'user=alice'));
    await tab.goto(nuxt.url);
    await until('the page is hydrated', () => tab.evaluate(() => !!window.refresh));
    assert.match(await tab.evaluate(() => document.querySelector('#state').textContent), / alice alice nobody 3$/);
    const first = await tab.evaluate(() => window.refresh());
    assert.equal(first.user, 'alice');
    await kill(first.gateway);
    assert.deepEqual(await tab.evaluate(() => window.refresh()), { gateway: gateways[0].url, user: 'alice' });
  });
});
