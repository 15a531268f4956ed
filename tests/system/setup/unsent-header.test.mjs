// GLBP-Unsent appears only at the hosts' names, and its maps leave the captures of the owner's location alone.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Site } from './lib/site.mjs';
import { send } from './shapes/requests.mjs';
import { BFF, HOST, siteWith } from './shapes/site-file.mjs';
import { addInclude, includeHeaders, takeHostSteps } from './shapes/steps.mjs';

const FILE = siteWith({
  server: `location ~ ^/shops/(\\w+)$ { ${BFF}/api/$1; ${HOST} add_header X-Shop $1 always; }
    location ~ ^/stores/(\\w+)$ { ${BFF}/api/$1; error_page 502 /sorry-$1; }
    location = /sorry-north { return 503; }`,
});

test('while the BFF is dead', async (t) => {
  const site = new Site(t, { size: 1 });
  const [host] = site.hosts;
  const write = (url) => send(url, { method: 'POST', headers: { Origin: site.url } });
  const writeAtSite = () => Promise.all(['/shops/north?id=7', '/stores/north'].map((path) => write(site.url + path)));
  await host.startNginx(FILE, null);
  const before = await writeAtSite();
  await host.startNginx(includeHeaders.site(takeHostSteps(addInclude(FILE))));

  await t.test("the site's own name responds as before", async () => {
    assert.deepEqual(before.map(({ status }) => status), [502, 503]);
    assert.deepEqual(await writeAtSite(), before);
  });

  await t.test("a host's name adds the header, lets the page read it, and keeps the owner's $1", async () => {
    const { headers } = await write(`${host.url}/shops/north?id=7`);
    assert.deepEqual(headers.filter((line) => /GLBP-Unsent|X-Shop/.test(line)),
      ['Access-Control-Expose-Headers: GLBP-Unsent, GLBP-Unsent-Host', `GLBP-Unsent-Host: ${new URL(host.url).hostname}`,
        'GLBP-Unsent: POST /shops/north?id=7', 'X-Shop: north']);
    assert.equal((await write(`${host.url}/stores/north`)).status, 503);
  });

  await t.test('a page that sends cookies may read the error', async () => {
    const { status, headers } = await write(`${host.url}/shops/north`);
    assert.equal(status, 502);
    assert.deepEqual(headers.filter((line) => line.startsWith('Access-Control-Allow-')).sort(),
      ['Access-Control-Allow-Credentials: true', `Access-Control-Allow-Origin: ${site.url}`]);
  });
});
