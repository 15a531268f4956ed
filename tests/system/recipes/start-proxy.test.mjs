// The HTTPS setup: its variant with Caddy, the faults of docs/failures.md, and what the lines of its files prevent.
import assert from 'node:assert/strict';
import { readPage } from '../../support/markdown.mjs';
import { eventually } from '../../support/wait.mjs';
import { paste } from './first-page.mjs';
import { replace } from './page.mjs';
import { deployBff } from './start-hosts.mjs';
import {
  allowOnlyPort443, assertAddressesHidden, assertForwardedHeadersReplaced, crashBff, deploy, onlyOn, openShop, readHttps, reloadDuringOrder,
  serveHttps, stopBffDuringOrder,
} from './start-https.mjs';
import { readerTest } from './start-reader.mjs';

const https = readHttps();
const MEGABYTE = 2 ** 20;

/** Follows the section, and resolves with a customer who has logged in from an office. */
async function openInOffice(reader, proxy) {
  await serveHttps(reader, https, proxy);
  await allowOnlyPort443(reader.site);
  return openShop(reader, https);
}

/** New requests go elsewhere, and the waiting order is applied once, when the BFF wakes up. */
async function hangBff(customer) {
  await customer.order();
  const { host, id, result } = await customer.orderInFlight(2000);
  await host.root.run('kill -STOP "$(cat /run/bff.pid)"');
  assert.notEqual(await customer.app.greet(), host.name);
  await customer.app.untilGateways(2);
  assert.notEqual(await customer.order(), host);
  await host.root.run('kill -CONT "$(cat /run/bff.pid)"');
  assert.deepEqual([(await result).status, customer.timesApplied(id)], [200, 1]);
  await customer.app.untilGateways(3);
}

/** The proxy is away when the browser repeats the order, so that fails. */
async function stopProxy(customer, proxy) {
  await customer.order();
  const { host, id, result } = await customer.orderInFlight(8000);
  await host.root.run(`master=$(cat /run/${proxy}.pid); kill -KILL $master $(pgrep -P $master)`);
  assert.deepEqual([(await result).outcomeUnknown, customer.timesApplied(id)], [true, 1]);
  assert.notEqual(await customer.app.greet(), host.name);
  await host.root.run(`systemctl start ${proxy}`);
  await customer.app.untilGateways(3);
}

/** The limit that docs/failures.md states. As on a slow link, the browser's new connection arrives when the proxy is back. */
async function restartNginx(customer) {
  await customer.order();
  const { host, id, result } = await customer.orderInFlight(3000);
  const admitConnections = await host.net.drop('inet', 'ip saddr 10.9.0.1 tcp flags == syn');
  await host.root.run('systemctl restart nginx');
  await eventually(() => host.root.run('ss -Hltn sport = 443 | grep -q .'));
  await admitConnections();
  assert.deepEqual([(await result).status, customer.timesApplied(id)], [200, 2]);
}

readerTest('the HTTPS site with Caddy keeps its users through faults, a reload and a rolling deploy', 3, async (reader, site) => {
  const customer = await openInOffice(reader, 'caddy');
  await assertAddressesHidden(reader);
  await assertForwardedHeadersReplaced(reader);
  await customer.order({ bytes: 5 * MEGABYTE });
  await crashBff(customer);
  await hangBff(customer);
  await stopBffDuringOrder(customer);
  await stopProxy(customer, 'caddy');
  await reloadDuringOrder(customer, 'caddy');
  await deploy(customer, site.hosts);
});

const deleteCaddyLine = (site, text) => site.each(({ root }) => root.run(`sed -i '/${text}/d' /etc/caddy/Caddyfile; systemctl reload caddy`));

readerTest("Caddy's lines keep the browser from HTTP/3, and close an idle connection before the BFF does", 3, async (reader, site) => {
  const { router } = site.network;
  await router.run('nft', 'table inet quic { chain passing { type filter hook forward priority 0; udp dport 443 counter; }; }');
  const quicPackets = async () => Number(/packets (\d+)/.exec(await router.run('nft', 'list table inet quic'))[1]);
  await serveHttps(reader, https, 'caddy');
  const customer = await openShop(reader, https);
  await crashBff(customer); // Caddy's own 502 must not offer HTTP/3 either
  await reloadDuringOrder(customer, 'caddy');
  await customer.order();
  assert.equal(await quicPackets(), 0);

  await deleteCaddyLine(site, 'Alt-Svc');
  await eventually(async () => {
    await customer.order();
    assert.notEqual(await quicPackets(), 0, 'the control');
  });

  // Without probes and checks, a connection becomes idle. The side that closes it first is left in TIME-WAIT.
  await reader.app.leave();
  await site.each(({ root }) => root.run('systemctl stop glbpd'));
  async function firstToClose({ root, name }) {
    const port = await root.run(`curl -fsS https://${name}.shop.example.com/api/port`);
    const socket = await eventually(() => root.run(`ss -Htn state time-wait | grep -w 3000 | grep -w ${port}`));
    return socket.trim().endsWith(':3000') ? 'Caddy' : 'the BFF';
  }
  assert.equal(await firstToClose(site.hosts[0]), 'Caddy');
  await deleteCaddyLine(site, 'keepalive');
  assert.equal(await firstToClose(site.hosts[0]), 'the BFF', 'the control');
});

readerTest('the HTTPS site with nginx applies an order once in a hang, and twice only if the proxy restarts', 3, async (reader) => {
  const customer = await openInOffice(reader, 'nginx');
  await hangBff(customer);
  await stopProxy(customer, 'nginx');
  await restartNginx(customer);
});

readerTest('the HTTPS site needs its route to the agent, its limit for uploads, and trust proxy', 3, async (reader, site) => {
  const customer = await openInOffice(reader, 'nginx');
  const installNginxFile = (file, loop = https.loops.nginx) => {
    reader.saveConfig(file);
    return reader.paste(loop);
  };

  await customer.order({ bytes: 5 * MEGABYTE });
  await installNginxFile(https.nginx.replace(/^.*client_max_body_size.*\n/m, ''));
  await eventually(async () => assert.equal((await customer.startOrder({ bytes: 5 * MEGABYTE }).result).status, 413));

  // The remedy for a BFF that checks the host's name. Express prefers X-Forwarded-Host to Host.
  const headerLines = readPage('docs/runbook.md').spans.filter((span) => span.startsWith('proxy_set_header '));
  const withSiteName = (nginx) => headerLines.reduce((text, line) => text.replaceAll(line.replace(/\S+;$/, '$host;'), line), nginx);
  const request = (path) => reader.paste(`curl -sSf https://bff-1.shop.example.com${path}`);
  await installNginxFile(withSiteName(https.nginx));
  await eventually(async () => assert.equal(JSON.parse(await request('/api/origin'))[1], 'shop.example.com'));
  assert.equal(JSON.parse(await request('/pool/web')).gateways.length, 3);
  await customer.order();
  await installNginxFile(https.nginx);

  await deployBff(site, replace(https.bff, "app.set('trust proxy', 1)", ''));
  await reader.app.open();
  await reader.app.untilGateways(3);
  await customer.logIn();
  assert.equal((await customer.startOrder().result).status, 401);

  await installNginxFile(https.nginx.replace(/^.*location = .*\n/m, ''), onlyOn('bff-1', https.loops.nginx));
  const [doctor] = /ssh .* doctor .*/.exec(https.check);
  await eventually(async () => {
    const { code, output } = await paste(site, doctor);
    assert.equal(code, 1, output);
    assert.match(output, /404/);
  });
});
