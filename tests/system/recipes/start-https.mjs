// The section "Serve an HTTPS page" of docs/start.md, and what a user of that site must experience with either proxy.
import assert from 'node:assert/strict';
import { readPage } from '../../support/markdown.mjs';
import { eventually } from '../../support/wait.mjs';
import { Recipe, replace } from './page.mjs';
import { installCaddy, installNginx, issueCertificate } from './start-hosts.mjs';
import { addClient } from './start-reader.mjs';
import { shopBff } from './start-shop.mjs';

export const HTTPS_SITE = 'https://shop.example.com';
const DEPLOY = readPage('docs/deploys.md').intro.code({ language: 'sh', containing: 'drain all --wait' });
/** A BFF whose connection the heartbeats keep open takes 35 s or more. */
const EXIT_LIMIT_S = 15;

/** The section's blocks, by their purpose. `loops` has the loop for each proxy. */
export function readHttps(section = new Recipe('Serve an HTTPS page', 'start.md')) {
  const [nginxLoop, caddyLine, agentsLoop] = [section.take('sh'), section.take('sh'), section.take('sh')];
  return {
    nginx: section.take('nginx'),
    caddy: section.take('caddyfile'),
    loops: { nginx: nginxLoop, caddy: nginxLoop.replace(/(^.*nginx.*\n){2}/m, () => caddyLine) },
    config: section.take('jsonc'),
    agentsLoop,
    bff: shopBff(section.take('js')),
    check: section.take('console'),
    clientLines: section.take('ts'),
    hints: section.take('html'),
  };
}

/** The app of step 5, with these lines in place of the one with `agents`. */
export function appWith(lines, sources = addClient(new Recipe(/^5\. /, 'start.md'))[0]) {
  return { ...sources, 'src/http.ts': sources['src/http.ts'].replace(/^ *agents: .*\n/m, lines) };
}

/** Installs the proxy on all hosts, and sets it up on the first three. */
export async function addProxy(reader, https, proxy) {
  const { site } = reader;
  if (proxy === 'nginx') {
    await site.each(installNginx);
    reader.saveConfig(https.nginx);
  } else {
    await site.each(installCaddy);
    await site.each((host) => host.root.run(`cat ${site.share('Caddyfile', https.caddy)} >>/etc/caddy/Caddyfile`));
  }
  await reader.paste(https.loops[proxy]);
}

/** From now on, the user's network is that of an office. */
export function allowOnlyPort443(site) {
  return site.network.router.run('nft', `table inet office { chain leaving { type filter hook forward priority 0;
    iifname wan tcp dport != 443 drop; iifname wan meta l4proto udp drop; }; }`);
}

/** Neither the exports nor a private address may reach the users, not even by a path with dots. */
export async function assertAddressesHidden(reader) {
  const request = (path) => reader.paste(`curl -sSi --path-as-is --resolve bff-1.example.com:443:10.0.0.1 'https://bff-1.example.com${path}'`);
  const pool = await request('/pool/web');
  assert.match(pool, /bff-2\.example\.com/);
  assert.doesNotMatch(pool, /10\.0\.0\./);
  for (const path of ['/nginx/web?addresses', '/v1/health/service/web', '/v1/health/service/../../../pool/web', '/pool/web/../../nginx/web?addresses'])
    assert.doesNotMatch(await request(path), /10\.0\.0\./, path);
}

/** The BFF trusts its proxy, so that must not pass on a visitor's own claims. */
export async function assertForwardedHeadersReplaced(reader) {
  const forged = '-H "X-Forwarded-Proto: http" -H "X-Forwarded-Host: other.test" -H "X-Forwarded-For: 192.0.2.1"';
  const seen = await reader.paste(`curl -sS ${forged} --resolve bff-1.example.com:443:10.0.0.1 https://bff-1.example.com/api/origin`);
  assert.deepEqual(JSON.parse(seen), ['https', 'bff-1.example.com', '10.9.0.1']);
}

/** Kills the BFF that serves the page. Only the order that meets the crash may fail, and the login must survive. */
export async function crashBff(customer) {
  const host = await customer.order();
  const { failed } = await customer.orderDuring(async () => {
    await host.root.run('kill -KILL "$(cat /run/bff.pid)"');
    await customer.app.untilGateways(2);
  });
  assert.ok(failed.length <= 1 && failed.every(({ outcomeUnknown }) => outcomeUnknown), JSON.stringify(failed));
  assert.notEqual(await customer.order(), host);
  await host.root.run('systemctl start bff');
  await customer.app.untilGateways(3);
}

/** Stops the BFF without a drain, while it has an order. It must respond, and then exit although the page keeps sending heartbeats. */
export async function stopBffDuringOrder(customer) {
  const host = await customer.order();
  const { result } = await customer.orderInFlight(2000);
  await host.root.run(`timeout ${EXIT_LIMIT_S} systemctl stop bff`);
  assert.deepEqual(await result, { status: 200, data: { host: host.name } });
  assert.notEqual(await customer.app.greet(), host.name);
  await host.root.run('systemctl start bff');
  await customer.app.untilGateways(3);
}

/** Runs the command on one host after another, while the customer keeps ordering. No request may meet a stopped BFF. */
export async function deploy(customer, hosts, command = DEPLOY) {
  const { app } = customer;
  const failedBefore = app.failedAttempts;
  const { hosts: used, failed } = await customer.orderDuring(async () => {
    for (const host of hosts) {
      const before = await host.root.run('cat /run/bff.pid');
      await host.root.run(command);
      assert.notEqual(await host.root.run('cat /run/bff.pid'), before);
    }
  });
  assert.ok(used.size > 1, 'the page moved');
  assert.deepEqual([failed, app.failedAttempts], [[], failedBefore]);
}

/** Waits until that port of the first three hosts presents the administrator's certificate. */
export async function untilCertificateServed(reader, port) {
  const serial = await reader.paste('openssl x509 -noout -serial -in cert.pem');
  for (const { name, number } of reader.site.hosts.slice(0, 3)) {
    const connect = `openssl s_client -connect 10.0.0.${number}:${port} -servername ${name}.example.com </dev/null 2>/dev/null`;
    await eventually(async () => assert.equal(await reader.paste(`${connect} | openssl x509 -noout -serial`), serial));
  }
}

/** Renews the certificate while an order is in flight, which the reload of the proxy must neither fail nor repeat. */
export async function renewCertificate(reader, customer, loop) {
  await issueCertificate(reader.site);
  const { id, result } = await customer.orderInFlight(4000);
  await reader.paste(loop.replace(/^.*bff\.conf.*\n/m, ''));
  assert.deepEqual([(await result).status, customer.timesApplied(id)], [200, 1]);
  await untilCertificateServed(reader, 443);
}

/** The loop for a host that comes later. */
export const onlyOn = (name, loop) => replace(loop, 'bff-1 bff-2 bff-3', name);
