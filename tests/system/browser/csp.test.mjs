// What Chromium blocks under each Content-Security-Policy in the tables of tests/unit/doctor, whose verdicts doctor must reach.
// To be run under tests/support/browser/isolate.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { launch } from '../../support/browser/engines.mjs';

const PAGE = 'https://www-1.shop.test';
const GATEWAY = 'https://bff-1-1.shop.test';
const [key, cert] = ['site.key', 'site.pem'].map((name) => readFileSync(join(process.env.SITE_DIR, name)));

/** @typedef {{ verdict: string, policy?: string, html?: string, page?: string, url?: string }} Row */
/** @type {Row} */
let current;
let servers;
let tab;

/** @type {http.RequestListener} */
function serve(request, response) {
  response.setHeader('Cache-Control', 'no-store');
  response.setHeader('Content-Type', 'text/html; charset=utf-8');
  if (current.policy !== undefined) response.setHeader('Content-Security-Policy', current.policy);
  response.end(request.url === '/api/orders' ? '' : current.html ?? '<!DOCTYPE html>');
}

before(async () => {
  servers = [
    ...[80, 8080].map((port) => http.createServer(serve).listen(port)),
    ...[443, 8443].map((port) => https.createServer({ key, cert }, serve).listen(port)),
  ];
  await Promise.all(servers.map((server) => once(server, 'listening')));
  tab = await launch('chromium');
});

after(async () => {
  for (const server of servers) server.close().closeAllConnections();
  await tab.close();
});

/**
 * Loads the row's page, and returns whether its request gets a response.
 * @param {Row} row
 * @returns {Promise<boolean>}
 */
async function reaches(row) {
  current = row;
  await tab.goto(`${row.page ?? PAGE}/`);
  return tab.evaluate((url) => fetch(url, { mode: 'no-cors' }).then(() => true, () => false), `${row.url ?? GATEWAY}/api/orders`);
}

for (const table of ['policies.json', 'pages.json'])
  test(`Chromium agrees with ${table}`, async () => {
    /** @type {Row[]} */
    const rows = JSON.parse(readFileSync(new URL(`../../unit/doctor/${table}`, import.meta.url), 'utf8'));
    const controls = new Map(rows.map(({ page, url }) => [`${page} ${url}`, { verdict: 'allows', page, url }]));
    const wrong = [];
    for (const row of [...controls.values(), ...rows])
      if (await reaches(row) !== (row.verdict === 'allows')) wrong.push(row);
    assert.deepEqual(wrong, []);
  });
