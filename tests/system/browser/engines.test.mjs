// The client's core guarantees in one browser engine ($ENGINE), over HTTPS and HTTP/2. See README.md.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { launch } from '../../support/browser/engines.mjs';
import { withSite } from '../../support/browser/site.mjs';
import { failures, KINDS, powerCut, rollingDeploy, slowResponses } from '../../support/experiments/client.mjs';

const { ENGINE } = process.env;
let tab;

before(async () => {
  tab = await launch(ENGINE);
});
after(() => tab?.close());

function siteTest(name, hosts, body) {
  test(`${ENGINE}: ${name}`, { timeout: 180000 }, () => withSite(tab, hosts, body));
}

/** Runs in the page. */
async function writeAndRead() {
  const results = [
    await window.one('/api/note?wait=800', { method: 'PUT', body: 'old' }),
    await window.one('/api/note', { method: 'PUT', body: 'new' }),
    await window.one('/api/note?wait=600', { method: 'DELETE' }),
    await window.one('/api/limited?status=429'),
  ];
  const form = new FormData();
  results.push(...await Promise.all([1, 2, 3].map((value) => {
    form.set('value', `field-${value}`);
    return window.one(`/api/form?${value}`, { method: 'POST', body: form });
  })));
  results.push(await window.one('/api/export?block=3000', { method: 'POST' }));
  return results.map(({ status, protocol, error }) => error ?? `${protocol} ${status}`);
}

siteTest('healthy gateways see the same requests as with plain fetch', 3, async (site) => {
  const observe = async (client) => {
    await site.open(client);
    const results = await tab.evaluate(writeAndRead);
    const journal = site.journal().map(({ method, url, body }) => `${method} ${url} ${/field-\d/.exec(body) ?? body}`);
    return { results, journal: journal.sort() };
  };
  const control = await observe('fetch');
  assert.deepEqual(control.results, [200, 200, 200, 429, 200, 200, 200, 200].map((status) => `HTTP/2.0 ${status}`));
  assert.deepEqual(await observe('glbp-client'), control);
});

siteTest('slow responses cause no failure, extra request or warning', 3, async (site) => {
  await site.open('glbp-client');
  const results = await slowResponses(site, [1, 900, 12000]);
  assert.ok(results.some(({ ms }) => ms > 11000), 'no response was slow');
  assert.deepEqual(failures(results), []);
  assert.equal(site.journal().length, results.length);
  assert.deepEqual(await tab.evaluate(() => window.warnings), []);
});

siteTest('a same-origin cookie session survives slow responses', 3, async (site) => {
  const [, home] = site.hosts;
  await site.open('glbp-client', { origin: home.url });
  await site.send([['/api/login', { method: 'POST' }]]);
  for (const [how, delayMs] of [['wait', 900], ['block', 1500], ['wait', 0]]) {
    const results = await site.send([[`/api/me?${how}=${delayMs}`]]);
    assert.ok(results[0].ms >= 0.9 * delayMs, 'the response was not slow');
    assert.deepEqual(failures(results), []);
  }
  assert.deepEqual(site.journal().map(({ node }) => node), Array(4).fill(home.name));
});

for (const kind of ['GET', 'keyed POST', 'PUT', 'GET with cookies'])
  siteTest(`power cut: a ${kind} moves to the other host`, 2, async (site) => {
    await site.open('glbp-client');
    const results = await powerCut(site, KINDS[kind]);
    assert.deepEqual(failures(results), []);
    assert.equal(site.journal().filter(({ url }) => url.startsWith('/api/orders')).length, results.length);
  });

siteTest('power cut: a POST without a key is rejected, and the next one succeeds', 3, async (site) => {
  const post = KINDS['POST without a key'];
  await site.open('glbp-client');
  const results = await powerCut(site, post);
  assert.deepEqual(results.filter(({ outcomeUnknown }) => !outcomeUnknown), []);
  assert.deepEqual(site.journal().filter(({ url }) => url.startsWith('/api/orders')), []);
  assert.deepEqual(failures(await site.send([['/api/orders', post]])), []);
});

siteTest('a rolling deploy of two hosts fails no request', 2, async (site) => {
  await site.open('glbp-client');
  const results = await rollingDeploy(site, { drain: false });
  assert.deepEqual(failures(results), []);
  assert.equal(new Set(results.map(({ node }) => node)).size, 2);
});
