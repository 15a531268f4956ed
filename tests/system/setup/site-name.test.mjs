// What glbpd-proxy.conf must not change at a host's name: other origins, requests without Sec-Fetch-Site, and navigations.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { launch } from '../../support/browser/engines.mjs';
import { siteFile } from './lib/page.mjs';
import { Site } from './lib/site.mjs';
import { createBff } from './shapes/bff.mjs';
import { send } from './shapes/requests.mjs';

test("at a host's name", async (t) => {
  const sitesSeen = [];
  const recordWrites = (host, server) => {
    const bff = createBff()(host, server);
    return (request, response) => {
      const { searchParams } = new URL(request.url, host.url);
      if (searchParams.has('to')) return response.writeHead(307, { Location: searchParams.get('to') }).end();
      if (request.method === 'POST') sitesSeen.push(request.headers['sec-fetch-site']);
      return bff(request, response);
    };
  };
  const site = new Site(t, { size: 2, app: recordWrites });
  const [host, sibling] = site.hosts;

  // The sibling's name stands for another app in the domain, which is even allowed to read responses.
  const allowSibling = (text) => text.replace('$glbpd_is_page {', `$& ${sibling.url} 1;`);
  await Promise.all(site.hosts.flatMap((each) => [each.startBff(), each.startNginx(siteFile(site.id), allowSibling)]));
  const tab = await launch('chromium');
  t.after(tab.close);
  const orders = `${host.url}/api/orders`;

  /** Resolves with the Sec-Fetch-Site that the BFF gets for a POST from a page at `origin`. */
  async function post(origin, url) {
    await tab.goto(origin);
    await tab.evaluate((target) => fetch(target, { method: 'POST', mode: 'no-cors' }).then(() => null), url);
    return sitesSeen.pop();
  }

  await t.test("only the site's own page becomes same-origin", async () => {
    assert.equal(await post(site.url, orders), 'same-origin');
    assert.equal(await post(sibling.url, orders), 'same-site');
  });

  await t.test("the page's request does not stay same-origin when another origin redirects it", async () => {
    assert.equal(await post(site.url, `${sibling.url}/api/elsewhere?to=${orders}`), 'same-site');
  });

  await t.test('a browser that sends no Sec-Fetch-Site gets none', async () => {
    await send(orders, { method: 'POST', headers: { Origin: site.url } });
    assert.deepEqual(sitesSeen, [undefined]);
  });

  await t.test("a navigation follows a redirect to the site's name", async () => {
    await tab.goto(`${host.url}/api/elsewhere?to=${site.url}/login`);
    assert.equal(await tab.evaluate(() => location.href), `${site.url}/login`);
  });

  await t.test('a redirect stays at the host for Node, which would otherwise drop Authorization', async () => {
    assert.equal((await fetch(`${host.url}/api/redirect`)).url, orders);
    assert.ok((await send(`${host.url}/api/redirect`)).headers.includes(`Location: ${orders}`));
  });

  async function assertRedirects(from, to, expected, headers) {
    const response = await send(`${from}/api/elsewhere?to=${encodeURIComponent(to)}`, { headers });
    assert.deepEqual(response.headers.filter((line) => line.startsWith('Location')), [`Location: ${expected}`]);
  }

  await t.test("a redirect to the site's origin without a slash stays at the host, except in a navigation", async () => {
    for (const rest of ['', '?from=logout', '#/login', ':443']) {
      await assertRedirects(host.url, site.url + rest, host.url + rest);
      await assertRedirects(host.url, site.url + rest, site.url + rest, { 'Sec-Fetch-Mode': 'navigate' });
      await assertRedirects(site.url, site.url + rest, site.url + rest);
    }
    await assertRedirects(host.url, site.url.replace('https', 'http'), host.url);
  });

  await t.test('redirects to other names stay as they are', async () => {
    for (const rest of ['.other.test/', '.other.test', 'ing?from=logout', '@other.test', ':8443/', ':8443', ':4430'])
      await assertRedirects(host.url, site.url + rest, site.url + rest);
    await assertRedirects(site.url, 'https:///orders', 'https:///orders');
  });
});
