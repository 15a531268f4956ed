// The nginx of the HTTPS setup under many pages, a large upload and a crash.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { codeBlock } from '../../support/manual.mjs';
import { replace } from './page.mjs';
import { reconfigure } from './start-hosts.mjs';
import { openShop, orderAfterCrash, readHttps, serveHttps } from './start-https.mjs';
import { readerTest } from './start-reader.mjs';

const https = readHttps();

/** More than either of Debian's limits allows. */
const OPEN_PAGES = 1200;

/** On a busy machine, the handshakes would outlast the time limit of a pasted command. */
async function traffic({ site }, kind, amount) {
  const [program, ...args] = site.network.client.argv(process.execPath, 'tests/system/recipes/start-traffic.mjs', kind, String(amount));
  const { stdout } = await promisify(execFile)(program, args, { env: { ...process.env, NODE_EXTRA_CA_CERTS: join(site.dir, 'ca.crt') } });
  return Number.parseInt(stdout);
}

const installBlock = (host, block) => reconfigure(host, `cp ${host.site.share(`${host.name}.conf`, block)} /etc/nginx/conf.d/bff.conf`);

readerTest('a crash fails no POST that idle pages send after it', 3, async (reader) => {
  await serveHttps(reader, https, 'nginx');
  assert.deepEqual(await orderAfterCrash(await openShop(reader, https)), []);
});

readerTest('nginx keeps the connections of 1,200 pages only with both limits', 3, async (reader, { hosts: [host] }, t) => {
  await serveHttps(reader, { ...https, limits: {} }, 'nginx');
  await host.root.run('cp /etc/nginx/nginx.conf debian.conf');
  async function openPagesWith(...limits) {
    const log = '/run/logs/bff-1-nginx.log';
    await reconfigure(host, ['cp debian.conf /etc/nginx/nginx.conf', `: >${log}`, ...limits.map((name) => https.limits[name])].join('\n'));
    const kept = await traffic(reader, 'pages', OPEN_PAGES);
    t.diagnostic(`with more ${limits.join(' and ')}: ${kept} pages`);
    return [kept === OPEN_PAGES, /worker_connections are not enough|Too many open files/.exec(await host.root.run(`cat ${log}`))?.[0]];
  }

  assert.deepEqual(await openPagesWith('connections', 'files'), [true, undefined]);
  assert.deepEqual(await openPagesWith('files'), [false, undefined], 'nginx closes idle connections, and logs no error');
  assert.deepEqual(await openPagesWith('connections'), [false, 'Too many open files']);
});

readerTest('an upload takes few round trips only with the larger buffer', 3, async (reader, { hosts: [host] }, t) => {
  await serveHttps(reader, https, 'nginx');
  async function roundTripsWith(name, block) {
    await installBlock(host, block);
    const roundTrips = await traffic(reader, 'upload', 10_000_000);
    t.diagnostic(`${name}: ${roundTrips} round trips`);
    return roundTrips;
  }

  // A round trip carries one buffer, of 1 MiB or of 64 KiB.
  const withoutBuffer = https.nginx.replace(/^.*client_body_buffer_size.*\n/m, '');
  const deploysLines = codeBlock('unbuffered-uploads');
  assert.ok(await roundTripsWith('as printed', https.nginx) < 50);
  assert.ok(await roundTripsWith('docs/deploys.md', replace(withoutBuffer, 'location / {', `location / { ${deploysLines}`)) < 50);
  assert.ok(await roundTripsWith('without the buffer', withoutBuffer) > 150);
});
