// The client in Chromium behind a slow link, with healthy servers. See README.md.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withLink } from '../../support/browser/link.mjs';
import { withSite } from '../../support/browser/site.mjs';
import { upload } from '../../support/experiments/client.mjs';

const WEAK_4G = { roundTripMs: 150, upKbitS: 750, downKbitS: 1600, queueMs: 700 };
/** This takes 34 s. A client that mistakes its late probes for an outage gives up after 13 to 29 s, so a smaller upload may get through. */
const UPLOAD_BYTES = 3_000_000;

async function assertUploadsOnce(site, link, client) {
  await site.open(client);
  const [{ ms }] = await site.send([['/api/who']]);
  assert.ok(ms >= WEAK_4G.roundTripMs, `${client}: the link must delay a request, but it took ${ms} ms`);

  await link.count();
  const { status, protocol, error } = await upload(site, UPLOAD_BYTES);
  const { upBytes, upQueueMs } = await link.count();

  assert.deepEqual({ client, result: error ?? `${protocol} ${status}` }, { client, result: 'HTTP/2.0 200' });
  const applied = site.journal().filter(({ method }) => method === 'POST');
  assert.deepEqual(applied.map(({ body }) => body.length), [UPLOAD_BYTES], `${client}: the BFFs must apply the whole upload once`);
  assert.ok(upBytes > UPLOAD_BYTES, `${client}: the upload must cross the link, which carried ${upBytes} bytes`);
  assert.ok(upQueueMs > 0.9 * WEAK_4G.queueMs, `${client}: the upload must fill the queue, which reached ${upQueueMs} ms`);
}

test('an upload that fills a slow uplink is applied once, as with plain fetch', { timeout: 300000 }, () =>
  withLink(WEAK_4G, (tab, link) => withSite(tab, 3, async (site) => {
    await assertUploadsOnce(site, link, 'fetch');
    await assertUploadsOnce(site, link, 'glbp-client');
  })));
