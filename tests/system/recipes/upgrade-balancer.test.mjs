// A cluster of 0.20.0 has no key, and nginx reads its export as that release's docs/modes/tools.md says. It takes the steps of CHANGELOG.md,
// and is rolled back, while orders flow through that nginx.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe } from 'node:test';
import { readPage } from '../../support/markdown.mjs';
import { lacks } from '../../support/releases.mjs';
import { eventually, until } from '../../support/wait.mjs';
import { oldBff } from './live-bff.mjs';
import { balancerBlocks, RELEASE } from './live-release.mjs';
import { replace } from './page.mjs';
import { CURRENT, installLastRelease, LAST, replaceAgent } from './programs.mjs';
import { deployBffTo, installNginx, reconfigure } from './start-hosts.mjs';
import { readerTest } from './start-reader.mjs';

const CONFIG = '/etc/glbpd/gateway.json';
/** The gateways' URLs have names, so the new agent's default refuses the export. */
const SETTINGS = {
  expand_env: true,
  transport: { peers: ['10.0.0.1', '10.0.0.2', '10.0.0.3'] },
  groups: [{ name: 'web', url: 'http://${HOSTNAME}.example.com:3000', checks: ['/api/hello'] }],
};

const firstKey = readPage('docs/security.md').section('Give a running cluster its first key');
const [PERMISSIVE, ENFORCED] = firstKey.codes('json').map((line) => JSON.parse(`{${line}}`));
const exportsStep = readPage('CHANGELOG.md').section('Exports on the public port');
const EXPORTS = { http: JSON.parse(`{${exportsStep.spans.find((span) => span.startsWith('"exports"'))}}`) };

const save = ({ root }, ...changes) => root.save(JSON.stringify(Object.assign({}, SETTINGS, ...changes)), CONFIG);

async function reloadWith(hosts, ...changes) {
  for (const host of hosts) {
    await save(host, ...changes);
    await host.root.run('glbpctl reload');
  }
}

async function startBalancer(balancer) {
  const [firstFetch, server, follow] = balancerBlocks();
  await installNginx(balancer);
  await balancer.root.run(firstFetch);
  const conf = replace(await balancer.root.run('cat /etc/nginx/nginx.conf'), 'include conf.d/*.conf;', server);
  await balancer.root.save(conf, '/etc/nginx/nginx.conf');
  await reconfigure(balancer, '');
  balancer.root.start('follow', follow);
}

/** Sends ten orders a second through the balancer. `replies()` returns the finished ones, in order. */
async function startOrders({ root }) {
  const { token } = JSON.parse(await root.run('curl -fsS -X POST http://127.0.0.1/api/login/ada'));
  const curl = root.start('orders', `exec curl -sN -m 20 --rate 10/s -X POST -H 'Authorization: Bearer ${token}' -H 'Connection: close' \\
    -w ' status %{http_code} end' 'http://127.0.0.1/api/orders/[1-10000]?ms=0'`);
  const replies = () => curl.text().split(' end').slice(0, -1).map((reply) => ({ host: /bff-\d/.exec(reply)?.[0], status: Number(reply.slice(-3)) }));
  return { curl, replies };
}

async function upgrade(reader, site, t) {
  const [hosts, balancer] = [site.hosts.slice(0, 3), site.hosts[3]];
  await installLastRelease(site);
  await Promise.all(hosts.map(async (host) => {
    await deployBffTo(host, oldBff({ login: 'token', listen: 'app.listen(3000)\n' }));
    await save(host);
    await host.root.run('systemctl start glbpd');
  }));
  await reader.roles();
  await startBalancer(balancer);
  const { curl, replies } = await startOrders(balancer);

  /** Waits until nine further orders in a row have gone to exactly these hosts. */
  function untilServedBy(names) {
    const from = replies().length;
    const latest = () => replies().slice(from).slice(-9).map(({ host }) => host);
    return until(() => `orders at ${names}, not ${latest()}`, () => latest().length === 9 && [...new Set(latest())].sort().join() === names.join());
  }

  /** No order may fail, and afterwards the balancer must follow a drain. */
  async function step(title, action) {
    const from = replies().length;
    await action();
    await hosts[2].root.run('glbpctl drain web');
    await untilServedBy(['bff-1', 'bff-2']);
    await hosts[2].root.run('glbpctl undrain web');
    await untilServedBy(['bff-1', 'bff-2', 'bff-3']);
    const failed = replies().slice(from).filter(({ status }) => status !== 200);
    t.diagnostic(`${title}: ${replies().length - from} orders, ${failed.length} failed`);
    assert.deepEqual(failed, [], title);
  }

  await assert.rejects(replaceAgent(reader, hosts[0], CURRENT), /auth\.keys: is missing/);
  await step('the permissive key', async () => {
    await reader.paste(firstKey.code({ language: 'sh' }));
    await reloadWith(hosts, PERMISSIVE);
    for (const { root } of hosts) await eventually(async () => assert.match(await root.run('glbpctl status'), /signs with key 1/));
  });
  await step('the enforced key', () => reloadWith(hosts, ENFORCED));
  await step('the exports', () => reloadWith(hosts, ENFORCED, EXPORTS));
  for (const host of hosts) await step(`the installation on ${host.name}`, () => replaceAgent(reader, host, CURRENT));

  // The control: without the step for the exports, the agents refuse the balancer, and doctor names the setting.
  await step('the forgotten exports', async () => {
    await reloadWith(hosts, ENFORCED);
    await eventually(async () => assert.match((await hosts[0].root.attempt('glbpctl doctor')).output, /"exports": true/));
    await reloadWith(hosts, ENFORCED, EXPORTS);
  });
  for (const host of hosts) await step(`the rollback on ${host.name}`, () => replaceAgent(reader, host, LAST));

  await curl.end();
  const applied = readFileSync(join(site.dir, 'orders'), 'utf8').split('\n').map(Number).filter((id) => id > 0 && id <= replies().length);
  assert.deepEqual(applied, replies().map((_, index) => index + 1), 'each order was applied once');
}

describe(`a cluster of ${RELEASE} without a key`, { skip: lacks(RELEASE) }, () => {
  readerTest('is upgraded and rolled back behind nginx, and fails no order', 4, upgrade);
});
