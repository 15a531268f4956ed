// Records what an active and an idle page in Chromium send to the site of docs/https.md, from nginx's logs.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { launchChromium } from '../../support/browser/engines.mjs';
import { run, sleep } from '../../support/cluster/sh.mjs';
import { withCrowdSite } from '../../support/experiments/crowd.mjs';
import { deploy, DEPLOYMENTS, pageDirectives } from '../visit/app.mjs';

/** By then, nginx has closed the connections that only the page's start needed. */
const SETTLE_MS = 80_000;
const PERIOD_MS = 180_000;
const ORDER_EVERY_MS = 10_000;
const HEADERS = ['accept', 'accept-encoding', 'accept-language', 'cache-control', 'content-type', 'cookie', 'origin', 'pragma', 'priority',
  'referer', 'sec-ch-ua', 'sec-ch-ua-mobile', 'sec-ch-ua-platform', 'sec-fetch-dest', 'sec-fetch-mode', 'sec-fetch-site', 'user-agent'];
const LOG_FORMAT = JSON.stringify({
  seconds: '$msec',
  connection: '$connection',
  request: '$request_method $request_uri',
  status: '$status',
  headers: Object.fromEntries(HEADERS.map((name) => [name, `$http_${name.replaceAll('-', '_')}`])),
});

/** The three hosts, and then the server of the site's own name. The replay sends that one's requests to a host too. */
const serversOf = (site) => [...site.hosts, site];
const logOf = (host) => join(host.dir, 'requests.log');
const withFullLog = (server, host) => `
  log_format requests escape=json '${LOG_FORMAT}';
  access_log ${logOf(host)} requests;
  ${server.replaceAll('access_log off;', '')}`;

/** The page's requests in the period from `startMs`, in order. Only a browser sends `Sec-Fetch-Site`. */
const readRequests = (site, startMs) => serversOf(site)
  .flatMap((host, index) => readFileSync(logOf(host), 'utf8').trim().split('\n').map((line) => ({ ...JSON.parse(line), host: index })))
  .map((entry) => ({ ...entry, atMs: Math.round(entry.seconds * 1000 - startMs) }))
  .filter(({ atMs, headers }) => headers['sec-fetch-site'] && atMs >= 0 && atMs < PERIOD_MS)
  .sort((a, b) => a.atMs - b.atMs);

const countConnections = (link, site) => serversOf(site).flatMap(({ address }) =>
  run('env', [...link.prefix, 'ss', '-Htn', 'state', 'established', 'dst', address]).split('\n').filter(Boolean)).length;

/** `code` runs in the app, which logs in with a cookie. */
function recordPage(link, code) {
  return withCrowdSite({ editServer: withFullLog, editPageServer: withFullLog, pageDirectives }, async (site) => {
    const url = await deploy(site, { ...DEPLOYMENTS.lazy, edit: (http) => `${http}\n${code}` }, { script: 'main.js', login: 'cookie' });
    const tab = await launchChromium(link.prefix);
    try {
      await tab.goto(url);
      const connectionsByAge = [];
      for (let ageMs = 0; ageMs < SETTLE_MS + PERIOD_MS; ageMs += ORDER_EVERY_MS) {
        await sleep(ORDER_EVERY_MS);
        connectionsByAge.push(countConnections(link, site));
      }
      const requests = readRequests(site, Date.now() - PERIOD_MS);
      assert.deepEqual(requests.filter(({ status }) => status >= 400), []);
      for (const path of ['/health', '/pool'])
        assert.ok(requests.some(({ request }) => request.includes(path)), `the logs have no request for ${path}`);
      return { connectionsByAge, requests };
    } finally {
      await tab.close();
    }
  });
}

/** Resolves with the content of traffic.json. */
export async function record(link) {
  const [active, idle] = await Promise.all([
    recordPage(link, `setInterval(() => http.post('/api/orders', { id: crypto.randomUUID() }), ${ORDER_EVERY_MS})`),
    recordPage(link, ''),
  ]);
  const summary = ({ connectionsByAge, requests }) => ({
    connectionsEvery10s: connectionsByAge,
    requests: requests.map(({ atMs, host, connection, request }) => ({ atMs, host, connection: Number(connection), request })),
  });
  const present = (headers) => Object.fromEntries(Object.entries(headers).filter(([, value]) => value));
  return {
    periodMs: PERIOD_MS,
    headers: Object.fromEntries([...idle.requests, ...active.requests].map(({ request, headers }) => [request, present(headers)])),
    pages: { active: summary(active), idle: summary(idle) },
  };
}
