// Runs an app on the hosts of docs/nginx-cors.md, and opens its page in Chromium. To be run under tests/support/browser/isolate.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { launch } from '../../support/browser/engines.mjs';
import { Process } from '../../support/cluster/process.mjs';
import { codeBlock } from '../../support/manual.mjs';
import { withSiteNames } from '../../support/nginx.mjs';
import { until } from '../../support/wait.mjs';
import { ROOT, siteFile, withoutGlbpd } from '../setup/lib/page.mjs';
import { Site } from '../setup/lib/site.mjs';

const START_MS = 120000;

/** Starts the app as the host's BFF. */
function startApp(host, { command }, env) {
  const { t, url } = host.site;
  host.bff = new Process(command(host.address), {
    log: join(host.dir, 'bff.log'),
    env: { ADDRESS: host.address, SITE_NAME: new URL(url).host, ...env },
  });
  t.after(() => host.bff.end());
  return until(`the app listens on ${host.name}`, () => {
    assert.ok(!host.bff.exit, host.bff.text());
    return fetch(`http://${host.address}:3000/health`).then(() => true, () => false);
  }, START_MS);
}

/** `client` is code that defines `glbp`. Without it, the page uses the browser's fetch. */
async function buildPage({ root }, { page }, client) {
  const start = client ? `${client}\nwindow.glbp = glbp; window.shop = ${page}(glbp.fetch);` : `window.shop = ${page}(fetch);`;
  await build({
    stdin: { contents: `import { ${page} } from './page.js'; ${start}`, resolveDir: join(ROOT, 'tests/system/stacks') },
    absWorkingDir: ROOT,
    alias: { 'glbp-client': './client/src' },
    bundle: true,
    format: 'esm',
    outfile: join(root, 'shop.js'),
    logLevel: 'error',
  });
  writeFileSync(join(root, 'shop.html'), '<!doctype html><script type="module" src="/shop.js"></script>');
}

/** Each site gets a new browser, because all sites share the cookies' domain. `user(step, ...args)` runs a step of page.js. */
async function visit(site) {
  const tab = await launch('chromium');
  site.t.after(tab.close);

  async function open() {
    await tab.goto(`${site.url}/shop.html`);
    await until('the page starts', () => tab.evaluate(() => Boolean(window.shop && (!window.glbp || window.glbp.pool))), START_MS);
  }

  await open();
  return { site, tab, open, user: (step, ...args) => tab.evaluate((name, given) => window.shop[name](...given), step, args) };
}

/** The app as it was: one host, one origin, and cookies without a Domain. */
export async function openOriginal(t, stack) {
  const site = new Site(t, { size: 1 });
  const [host] = site.hosts;
  await Promise.all([buildPage(site, stack), startApp(host, stack), host.startNginx(withoutGlbpd(siteFile(site.id)), null)]);
  return visit(site);
}

/** The app after the setup's steps, on `size` hosts. `edit(text)` changes the site's file, and `env` is passed to the app. */
export async function openAdopted(t, stack, { size = 1, edit = (text) => text, env } = {}) {
  const site = new Site(t, { size });
  const config = edit(siteFile(site.id));
  await Promise.all([
    // The example's last line requests a route that these apps do not have.
    buildPage(site, stack, withSiteNames(codeBlock('setup-client-create'), site.id).replace(/^const orders.*/m, '')),
    ...site.hosts.flatMap((host) => [startApp(host, stack, { COOKIE_DOMAIN: 'shop.test', ...env }), host.startNginx(config)]),
  ]);
  for (const host of site.hosts) host.startAgent();
  await site.untilOnlyOut();
  return visit(site);
}
