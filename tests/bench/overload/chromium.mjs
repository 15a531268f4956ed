// One page in a real browser, as a check on the pages in Node. Unlike those, it pays for each handshake and preflight.
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { withLink } from '../../support/browser/link.mjs';
import { quantile } from './figures.mjs';
import { TIMEOUT_MS } from './traffic.mjs';

/** The round trip is that of the pages in Node. */
const LINK = { roundTripMs: 60, upKbitS: 20_000, downKbitS: 50_000, queueMs: 100 };

/**
 * Runs in the page. It sends a request with a cookie every two seconds, and each third one is a POST of JSON.
 * The POSTs share one URL, as in an app, so they need one preflight at each gateway.
 */
async function browse(options, timeoutMs) {
  const { createGlbp } = await import(`${location.origin}/client.js`);
  document.cookie = 'login=1; Domain=shop.test; Secure';
  const glbp = createGlbp(options);
  glbp.start();
  const outcomes = [];
  async function send(id, isWrite) {
    const at = Date.now();
    const signal = AbortSignal.timeout(timeoutMs);
    const write = { method: 'POST', headers: { 'Content-Type': 'application/json', 'Request-Id': id }, body: '{}' };
    const response = await glbp.fetch(`/api/work/${isWrite ? 'order' : id}`, { signal, ...isWrite && write }).catch(() => undefined);
    return { at, isWrite, ok: !!response?.ok, ms: response?.ok ? Date.now() - at : timeoutMs };
  }
  const timer = setInterval(() => outcomes.push(send(`chromium-${outcomes.length}`, outcomes.length % 3 === 0)), 2000);
  window.stopBrowsing = () => {
    clearInterval(timer);
    return Promise.all(outcomes);
  };
}

/** The times are those of the requests within `period`. One that failed counts as having taken the whole timeout. */
function figuresOf(outcomes, { from, to }) {
  const times = (ofWrites) => outcomes.filter(({ at, isWrite }) => at >= from && at < to && isWrite === ofWrites).map(({ ms }) => ms);
  return {
    sent: outcomes.length,
    failed: outcomes.filter(({ ok }) => !ok).length,
    readMedianMs: quantile(times(false), 0.5),
    readP95Ms: quantile(times(false), 0.95),
    writeMedianMs: quantile(times(true), 0.5),
  };
}

/**
 * @callback Browse starts the page's requests
 * @param {string} url the page's
 * @param {string} client the path of its bundle
 * @param {object} options for `createGlbp`
 * @returns {Promise<(period: { from: number, to: number }) => Promise<object>>} ends them, and gives their figures. The period is in Unix ms.
 */

/**
 * @template T
 * @param {string} program the path of glbp-link
 * @param {(browse: Browse) => Promise<T>} use
 * @returns {Promise<T>}
 */
export const withChromium = (program, use) => withLink({ ...LINK, program }, (tab) => use(async (url, client, options) => {
  copyFileSync(client, join(process.env.SITE_DIR, 'page/client.js'));
  await tab.goto(url);
  await tab.evaluate(browse, options, TIMEOUT_MS);
  return async (period) => figuresOf(await tab.evaluate(() => window.stopBrowsing()), period);
}));
