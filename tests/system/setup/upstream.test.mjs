// A busy Node behind an `upstream`: the runbook's limit, and an existing site of docs/https.md.
// Node accepts one connection in each turn of its event loop, but serves every open one. So if nginx reuses its connections,
// later orders overtake a check, which comes on a new one. The tests count those orders.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:http2';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { Process } from '../../support/cluster/process.mjs';
import { run } from '../../support/cluster/sh.mjs';
import { SHOP_BY_HAND } from '../../support/https-setup.mjs';
import { codeBlocks } from '../../support/manual.mjs';
import { isNginxAtLeast, withCertificate } from '../../support/nginx.mjs';
import { until } from '../../support/wait.mjs';
import { change } from './lib/page.mjs';
import { Site } from './lib/site.mjs';
import { advised, BFF_CONF } from './lib/start-page.mjs';

const REUSES_BY_DEFAULT = isNginxAtLeast('1.29.7');
/** Fewer than the runbook's limit, and than the 32 connections that nginx keeps. */
const CALLERS = 30;

const [LIMIT, LOCATION] = codeBlocks('limit-upstream', 'limit-location');
const LIMITED = LIMIT + change(BFF_CONF, /location \/ \{[^}]*\}/, LOCATION);
const SHOP = withCertificate(SHOP_BY_HAND, '/etc/ssl/site.pem', '/etc/ssl/site.key');
const NO_REUSE = advised('keepalive_requests 1;');

/** The existing site with an `upstream` that has these `lines`. `inServer` are further lines for its server block. */
function shopWithUpstream(lines, inServer = '') {
  const server = change(change(SHOP, 'http://127.0.0.1:3000;', 'http://shop;'), 'server {', `server { ${inServer}`);
  return `upstream shop { server 127.0.0.1:3000; ${lines} }\n${server}`;
}

/** Starts a host whose BFF is paused, so that a test can fill its queue in a known order. It sends over HTTP/2, as browsers do. */
async function startPaused(t, config) {
  const [host] = new Site(t, { size: 1 }).hosts;
  const bff = new Process([process.execPath, 'tests/system/setup/upstream/busy-bff.mjs', host.address], { log: join(host.dir, 'bff.log') });
  t.after(() => bff.end());
  await until('the BFF listens', () => bff.text().includes('listening'));
  bff.kill('SIGSTOP');
  await host.startNginx(config);

  const session = connect(host.url);
  const countConnections = () => run('ss', ['-Htn', 'state', 'established', 'dst', `${host.address}:3000`]).split('\n').filter(Boolean).length;
  return {
    async send(method, path) {
      const stream = session.request({ ':method': method, ':path': path }, { endStream: true });
      const [headers] = await once(stream, 'response');
      return { status: headers[':status'], unsent: headers['glbp-unsent'], body: await text(stream) };
    },
    untilQueued: (count) => until(`${count} requests wait for the BFF`, () => countConnections() === count),
    resume: () => bff.kill('SIGCONT'),
    close: () => session.close(),
  };
}

/** Queues one order of each caller, and then a check. The callers keep ordering. Resolves with whether their later orders pass the check. */
async function isCheckOvertaken(t, config) {
  const host = await startPaused(t, config);
  let isChecked = false;
  const callers = Array.from({ length: CALLERS }, async () => {
    while (!isChecked) assert.equal((await host.send('POST', '/api/orders')).status, 200);
  });
  await host.untilQueued(CALLERS);
  const check = host.send('GET', '/health');
  await host.untilQueued(CALLERS + 1);

  host.resume();
  const { status, body } = await check;
  isChecked = true;
  await Promise.all(callers);
  host.close();

  assert.equal(status, 200);
  t.diagnostic(`the check waited for ${body} orders, of which ${CALLERS} came before it`);
  return Number(body) > CALLERS;
}

test("with the runbook's limit, a check waits only for earlier requests", async (t) => {
  assert.equal(await isCheckOvertaken(t, LIMITED), false);
  assert.equal(await isCheckOvertaken(t, change(LIMITED, NO_REUSE, '')), REUSES_BY_DEFAULT);
});

test("beyond the runbook's limit, a POST is refused as unsent, and a check still passes", async (t) => {
  const limit = Number(/max_conns=(\d+)/.exec(LIMIT)[1]);
  const host = await startPaused(t, LIMITED);
  const admitted = Array.from({ length: limit }, () => host.send('POST', '/api/orders'));
  await host.untilQueued(limit);
  const { status, unsent } = await host.send('POST', '/api/orders');
  const check = host.send('GET', '/health');
  await host.untilQueued(limit + 1);

  host.resume();
  const statuses = (await Promise.all(admitted)).map((response) => response.status);
  const orders = (await check).body;
  host.close();
  assert.deepEqual([status, unsent], [502, 'POST /api/orders']);
  assert.deepEqual([statuses, orders], [Array(limit).fill(200), String(limit)]);
});

test('a site without an upstream needs no keepalive_requests', async (t) => {
  assert.equal(await isCheckOvertaken(t, BFF_CONF), false);
  assert.equal(await isCheckOvertaken(t, SHOP), false);
});

test("a site's own upstream needs keepalive_requests from nginx 1.29.7 on", async (t) => {
  assert.equal(await isCheckOvertaken(t, shopWithUpstream('')), REUSES_BY_DEFAULT);
  assert.equal(await isCheckOvertaken(t, shopWithUpstream(NO_REUSE)), false);
});

test("a site's own upstream with keepalive needs keepalive_requests in any nginx", async (t) => {
  const reuse = 'proxy_http_version 1.1; proxy_set_header Connection "";';
  assert.equal(await isCheckOvertaken(t, shopWithUpstream('keepalive 32;', reuse)), true);
  assert.equal(await isCheckOvertaken(t, shopWithUpstream(`keepalive 32; ${NO_REUSE}`, reuse)), false);
});
