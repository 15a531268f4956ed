// nginx gets room for the BFF's CORS headers, from glbpd-setup --client or from glbpd-buffer.conf. A site's own value stays.
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { describe } from 'node:test';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { shippedNginxFiles } from '../../support/nginx.mjs';
import { ask, clientTrial, PAGE, siteFile, useSite } from './client-site.mjs';
import { changesNothing, RELOAD, succeeds } from './trial.mjs';

/** Each is a cookie that fits into so many kB, together with the other headers. */
const SIZES_KB = [2, 4, 6, 8, 12];
const BY_HAND = `cd '${resolve('deploy/install/nginx')}'\n${shippedNginxFiles['glbpd-buffer.conf'].match(/(?<=^# {5}).*/gm).join('\n')}`;
const other = (lines) => `location /other/ { ${lines} location /other/inner/ { } }`;

/** A layout, and the API's buffer in kB: without glbpd, after glbpd-setup, and after the commands in glbpd-buffer.conf. */
const RAISED = [
  [{}, 4, 8, 8],
  [{ server: other('proxy_buffer_size 2k; proxy_buffers 4 2k;') }, 4, 8, 8],
  [{ http: 'server { listen 81; proxy_buffer_size 12k; }', server: 'proxy_max_temp_file_size 0;', api: 'proxy_buffering off;' }, 4, 8, 8],
  [{ http: 'proxy_buffers 3 1M; proxy_max_temp_file_size 4096m;' }, 4, 8, 8],
  [{ http: 'proxy_buffers 4 4k;' }, 4, 6, 4],
  [{ server: 'proxy_buffers 4 4k; proxy_busy_buffers_size 8k;' }, 4, 8, 8],
  [{ api: 'proxy_busy_buffers_size 6K;' }, 4, 6, 4],
  [{ server: other('proxy_temp_file_write_size 6144;') }, 4, 6, 4],
  [{ server: 'proxy_max_temp_file_size 6k;' }, 4, 6, 4],
];
const KEPT = [
  [{ http: 'proxy_buffer_size 12k;' }, 12, 12, 12],
  [{ http: 'proxy_buffer_size 4k;' }, 4, 4, 4],
  [{ above: 'proxy_buffer_size 12k;' }, 12, 12, 12],
  [{ server: 'proxy_buffer_size 2k;' }, 2, 2, 2],
  [{ api: 'proxy_buffer_size 12k;' }, 12, 12, 12],
  [{ server: other('proxy_buffers 3 4k;') }, 4, 4, 4],
];

async function bufferKb(host) {
  let largest;
  for (const kb of SIZES_KB)
    if ((await ask(host, `${PAGE}/api/cookie?${kb * 1024 - 300}`, '-d x')).startsWith('HTTP/1.1 200 ')) largest = kb;
  return largest;
}

describe("nginx's buffer", SIDE_BY_SIDE, () => {
  for (const [name, sites] of [['grows as far as the other buffers allow', RAISED], ['stays if the site has set it, or has no room', KEPT]]) {
    clientTrial(name, { options: { unit: 'none' } }, async ([host]) => {
      for (const [layout, without, afterSetup, byHand] of sites) {
        const message = JSON.stringify(layout);
        await host.root.run('rm -rf /etc/nginx/glbpd');
        await useSite(host, siteFile(layout));
        assert.equal(await bufferKb(host), without, message);

        await host.root.run(`${BY_HAND}\n${RELOAD}`);
        assert.equal(await bufferKb(host), byHand, message);
        await host.root.run(`rm -f /etc/nginx/conf.d/glbpd-buffer.conf; ${RELOAD}`);

        await succeeds(host);
        assert.equal(await bufferKb(host), afterSetup, message);
      }
      await changesNothing(host, () => succeeds(host, {}, /^nginx's includes are up to date/));
    });
  }
});
