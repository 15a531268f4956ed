// The headers of glbp-client/node behind the shipped nginx files.
import assert from 'node:assert/strict';
import { mkdtempSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { test } from 'node:test';
import { launch } from '../../support/browser/engines.mjs';
import { installNodeEntry } from '../../support/node-entry.mjs';
import { siteFile, withoutGlbpd } from './lib/page.mjs';
import { Site } from './lib/site.mjs';
import { PARTNER, send } from './shapes/requests.mjs';

const dir = mkdtempSync(join(process.env.SITE_DIR, 'entry-'));
installNodeEntry(dir);
const { glbpGateway } = createRequire(join(dir, 'bff.js'))('glbp-client/node');

/** Starts a host whose BFF responds with these headers. */
async function startHost(t, headers, { hasEntry }) {
  const site = new Site(t, {
    size: 1,
    app(_host, server) {
      if (hasEntry) glbpGateway(server, { site: site.url });
      return (_request, response) => response.writeHead(200, headers).end();
    },
  });
  await site.hosts[0].startBff();
  return site.hosts[0];
}

test("headers that fit nginx's default buffer without the entry fit that of glbpd-buffer.conf with it", async (t) => {
  const headers = { ...Object.fromEntries(Array.from({ length: 15 }, (_, index) => [`X-Security-Policy-${index}`, 'x'.repeat(30)])), 'Set-Cookie': 'x'.repeat(3000) };
  async function statusWith(hasEntry, include = '') {
    const host = await startHost(t, headers, { hasEntry });
    await host.startNginx(include + withoutGlbpd(siteFile(host.site.id)), (text, name) => (name === 'glbpd-buffer.conf' ? text : ''));
    return (await send(`${host.site.url}/api/login`, { method: 'POST', headers: { Origin: host.site.url } })).status;
  }
  assert.deepEqual([await statusWith(false), await statusWith(true), await statusWith(true, 'include glbpd-buffer.conf;')], [200, 502, 200]);
});

for (const hasEntry of [true, false]) {
  test(`the page reads one copy of Clear-Site-Data, from ${hasEntry ? 'the entry' : 'glbpd-headers.conf'}`, async (t) => {
    const host = await startHost(t, { 'Clear-Site-Data': '"cookies", "storage"' }, { hasEntry });
    await host.startNginx(siteFile(host.site.id));
    const tab = await launch('chromium');
    t.after(tab.close);
    await tab.goto(host.site.url);
    const logout = `${host.url}/api/logout`;
    assert.equal(await tab.evaluate(async (url) => (await fetch(url, { method: 'POST', credentials: 'include' })).headers.get('GLBP-Clear-Site-Data'), logout),
      '"cookies", "storage"');
    assert.doesNotMatch((await send(logout, { headers: { Origin: PARTNER } })).headers.join(), /GLBP-Clear/i);
    assert.doesNotMatch(host.nginx.text(), /\[warn\] (?!.*http2)/);
  });
}
