// The nginx of docs/start.md under many pages, a large upload and a crash. The block of 0.13.0 is the control, and must keep working.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { sleep } from '../../support/cluster/sh.mjs';
import { readPage } from '../../support/markdown.mjs';
import { eventually } from '../../support/wait.mjs';
import { replace } from './page.mjs';
import { crashBff, deploy, openShop, readHttps, serveHttps } from './start-https.mjs';
import { readerTest } from './start-reader.mjs';

const https = readHttps();
/** The site of 0.13.0, whose page raised no limit. */
const earlier = { ...https, nginx: readFileSync('tests/system/recipes/start-0.13.0.conf', 'utf8'), limits: {} };

/** More than either of Debian's limits allows. */
const OPEN_PAGES = 1200;
const IDLE_PAGES = 3;
/** After 20 s without a request, a page probes only once a minute. */
const IDLE_MS = 22_000;

/** On a busy machine, the handshakes would outlast the time limit of a pasted command. */
async function traffic({ site }, kind, amount) {
  const [program, ...args] = site.network.client.argv(process.execPath, 'tests/system/recipes/start-traffic.mjs', kind, String(amount));
  const { stdout } = await promisify(execFile)(program, args, { env: { ...process.env, NODE_EXTRA_CA_CERTS: join(site.dir, 'ca.crt') } });
  return Number.parseInt(stdout);
}

/** Runs a command that edits nginx's files, and reloads. Resolves when the old worker takes no more connections. */
async function reconfigure({ root }, command) {
  const workers = 'pgrep -P "$(cat /run/nginx.pid)" -fx "nginx: worker process *"';
  const old = Number(await root.run(`${workers} --newest`));
  await root.run(`${command}\nnginx -t; systemctl reload nginx`);
  await eventually(() => root.run(`! ${workers} | grep -x ${old}`));
}

const installBlock = (host, block) => reconfigure(host, `cp ${host.site.share(`${host.name}.conf`, block)} /etc/nginx/conf.d/bff.conf`);

/** Kills the BFF of an idle page, and lets each page send an order. Resolves with the responses of those that failed. */
async function orderAfterCrash(customer) {
  const others = [];
  while (others.length < IDLE_PAGES) others.push(await customer.onAnotherDevice());
  const [host] = await Promise.all(others.map((other) => other.order()));
  await sleep(IDLE_MS);

  // A paused agent cannot warn the pages, so the orders meet the dead BFF however slow this machine is.
  await customer.site.each(({ root }) => root.run('kill -STOP "$(cat /run/glbpd.pid)"'));
  await host.root.run(': >/var/log/nginx/access.log; kill -KILL "$(cat /run/bff.pid)"; systemctl stop bff');
  const orders = others.map((other) => other.startOrder({ json: { item: 'book' } }));
  const responses = await Promise.all(orders.map(({ result }) => result));
  assert.match(await host.root.run('cat /var/log/nginx/access.log'), /\/api\/orders\/.*" 502 /);
  assert.deepEqual(orders.map(({ id }) => customer.timesApplied(id)), responses.map(({ status }) => Number(status === 200)));

  // Agents that resume before the BFF listens can count two outages, and then doctor may report flapping.
  await host.root.run('systemctl start bff');
  await eventually(() => host.root.run('curl -fsS http://127.0.0.1:3000/health'));
  await customer.site.each(({ root }) => root.run('kill -CONT "$(cat /run/glbpd.pid)"'));
  await Promise.all(others.map(({ app }) => app.leave()));
  return responses.filter(({ status }) => status !== 200);
}

readerTest('a crash fails no POST that idle pages send after it', 3, async (reader) => {
  await serveHttps(reader, https, 'nginx');
  assert.deepEqual(await orderAfterCrash(await openShop(reader, https)), []);
});

readerTest('the block of 0.13.0 keeps working, but fails those POSTs until it is upgraded', 3, async (reader, site) => {
  await serveHttps(reader, earlier, 'nginx');
  const customer = await openShop(reader, https);
  await crashBff(customer);
  await deploy(customer, site.hosts);
  assert.notDeepEqual(await orderAfterCrash(customer), []);
  await reader.roles();

  const [buffer] = /client_body_buffer_size .*\n/.exec(https.nginx);
  const upgraded = earlier.nginx.replace(/^.*location = .*\n/m, '').replace(/^.*server_name.*\n/m, () => https.fiveLines + buffer);
  const { failed } = await customer.orderDuring(() => site.each(async (host) => {
    await host.root.run(Object.values(https.limits).join('\n'));
    await installBlock(host, upgraded);
  }));
  assert.deepEqual(failed, []);
  await reader.type(https.check);
  assert.deepEqual(await orderAfterCrash(customer), []);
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
  const deploysLines = readPage('docs/deploys.md').section('A slow upload').code({ language: 'nginx' });
  assert.ok(await roundTripsWith('as printed', https.nginx) < 50);
  assert.ok(await roundTripsWith('docs/deploys.md', replace(withoutBuffer, 'location / {', `location / { ${deploysLines}`)) < 50);
  assert.ok(await roundTripsWith('without the buffer', withoutBuffer) > 150);
});
