// What a user of ../visit.mjs does in Chromium. An app is `{ title, entry, login, url }`.
import assert from 'node:assert/strict';
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { launchChromium } from '../../support/browser/engines.mjs';
import { hasStoredPool } from '../../support/browser/setup-app.mjs';
import { sleep } from '../../support/cluster/sh.mjs';
import { until } from '../../support/wait.mjs';

export const VISITS = ['first visit', 'return'];

/** Runs in the page. Resolves with the time from the click until its data shows. */
export async function click() {
  const clickedAt = performance.now();
  document.querySelector('button').click();
  return await window.shown - clickedAt;
}

/** Runs in the page. */
const finishedRequests = () => performance.getEntries().filter((entry) => 'responseEnd' in entry).map((entry) => entry.toJSON());

/** Resolves with the time until the data shows, and with `clickAfterMs` also with that of a click. */
export async function open(tab, { url }, clickAfterMs) {
  await tab.goto(url);
  const ms = await tab.evaluate(() => window.shown);
  const clickMs = clickAfterMs && await sleep(clickAfterMs).then(() => tab.evaluate(click));
  // The visit does not count if a request failed that the app did not wait for.
  await tab.evaluate(() => window.counted);
  return { ms, clickMs };
}

async function visit(tab, app, name, clickAfterMs) {
  await tab.goto('about:blank');
  const { ms, clickMs } = await open(tab, app, clickAfterMs);
  // The first request need not wait for the pool. This also shows that the client is on.
  if (app.entry !== 'none') await until(`${app.title} stores a pool`, () => tab.evaluate(hasStoredPool));
  const requests = await tab.evaluate(finishedRequests);
  const scripts = requests.filter((request) => request.name.endsWith('.js') && request.startTime < ms);
  const isReturn = name === 'return';
  assert.ok(scripts.every(({ transferSize }) => (transferSize === 0) === isReturn), `${app.title}: exactly a return must find its scripts in the cache`);
  return { ...app, visit: name, ms, clickMs, requests, scriptBytes: scripts.reduce((sum, { encodedBodySize }) => sum + encodedBodySize, 0) };
}

/**
 * A new user opens each app, quits the browser, and returns to each. The return has the cache and the storage, but no connection.
 * A browser's first connection also pays for its start, so that one goes to `warmUpUrl`, on a site that is not measured.
 */
export async function visitTwice(link, apps, { warmUpUrl, clickAfterMs }) {
  const profile = mkdtempSync(join(process.env.SITE_DIR, 'profile-'));
  const results = [];
  for (const name of VISITS) {
    const tab = await launchChromium(link.prefix, profile);
    try {
      await tab.goto(warmUpUrl);
      for (const app of apps) results.push(await visit(tab, app, name, clickAfterMs));
    } finally {
      await tab.close();
    }
  }
  return results;
}
