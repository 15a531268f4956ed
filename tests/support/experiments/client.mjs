// What a page experiences on a site of ../browser/site.mjs. Tests assert the outcomes, and the benchmark reports the times.
import { sleep } from '../cluster/sh.mjs';

const DEPLOY_DOWNTIME_MS = 3000;

/** The kinds of request that the client's policy tells apart. */
export const KINDS = {
  GET: {},
  'keyed POST': { method: 'POST', keyed: true, body: 'order' },
  PUT: { method: 'PUT', body: 'order' },
  'GET with cookies': { credentials: 'include' },
  'POST without a key': { method: 'POST', body: 'order' },
};

export const failures = (results) => results.filter(({ status }) => status !== 200);

/** Cuts the power of the host in use, and then sends 12 requests at once. */
export async function powerCut(site, init) {
  let host;
  for (let warmUp = 0; warmUp < 20; warmUp++) {
    await sleep(50);
    host = await site.hostInUse(init);
  }
  host.cutPower();
  return site.send(Array.from({ length: 12 }, (_, index) => [`/api/orders?${index}`, init]));
}

/** Restarts each host's BFF and agent in turn under traffic. Only a drain can protect POSTs without a key. */
export async function rollingDeploy(site, { drain }) {
  const writes = [KINDS['keyed POST'], KINDS.PUT, ...(drain ? [KINDS['POST without a key']] : [])];
  await site.tab.evaluate((inits) => {
    window.flow(10, '/api/orders');
    for (const init of inits) window.flow(3, '/api/orders', init);
  }, writes);
  for (const host of site.hosts) {
    if (drain) await host.ctl('drain', 'all', '--wait');
    await Promise.all([host.bff.end(), host.agent.end()]);
    await sleep(DEPLOY_DOWNTIME_MS);
    host.startAgent();
    await host.startBff();
    if (drain) await host.ctl('undrain', 'all', '--wait');
    await site.untilHealthy();
  }
  return site.tab.evaluate(() => window.finish());
}

/** Sends every kind of request with each response time, all at once. */
export function slowResponses(site, timesMs) {
  return site.send(timesMs.flatMap((ms) =>
    Object.values(KINDS).map((init, kind) => [`/api/report?wait=${ms}&kind=${kind}`, init])));
}

/** POSTs a file with a bearer token and no cookies, so that it shares its HTTP/2 connection with the client's probes. */
export function upload(site, bytes) {
  return site.tab.evaluate((size) => window.one('/api/upload',
    { method: 'POST', headers: { Authorization: 'Bearer token' }, body: new Blob(['x'.repeat(size)]) }), bytes);
}
