// The steps of docs/https.md and docs/variants.md, and what a user of that site must experience with either proxy.
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { sleep } from '../../support/cluster/sh.mjs';
import { AGENT_FILE, BFF_BY_HAND, BFF_WITH_INCLUDES, CDN_HINTS, CDN_LISTS, TRIAL_CLIENT } from '../../support/https-setup.mjs';
import { codeBlock } from '../../support/manual.mjs';
import { readPage } from '../../support/markdown.mjs';
import { eventually } from '../../support/wait.mjs';
import { replace } from './page.mjs';
import { ACME_DIRECTORY, installCertbot, startPebble } from './start-acme.mjs';
import { deployBff, installCaddy, installNginx, issueCertificate } from './start-hosts.mjs';
import { addClient } from './start-reader.mjs';
import { Customer, shopBff } from './start-shop.mjs';

export const HTTPS_SITE = 'https://shop.example.com';
const DEPLOY = codeBlock('deploy-one-host');
/** A BFF whose connection the heartbeats keep open takes 35 s or more. */
const EXIT_LIMIT_S = 15;
/** The BFF holds an order for this long, so the order is still running when the test kills that BFF. */
const UNTIL_CRASH_MS = 60_000;
const IDLE_PAGES = 3;
/** After 20 s without a request, a page probes only once a minute. */
const IDLE_MS = 22_000;

/** @type {(file: string, option: string) => string} */
const lineWith = (file, option) => new RegExp(`^ *${option}: .*\n`, 'm').exec(file)[0];

/**
 * The blocks of both pages for a new host, by their purpose. `loops.nginx` is for a certificate of one's own, and `limits` are commands that edit nginx.conf.
 * `nginx`, `config` and `agentsLoop` are the files by hand, and `createKey` and `setupLoop` run the command in their place.
 * These tests serve the app from a static host. ./live-site.mjs follows every step of docs/https.md.
 */
export function readHttps() {
  const certbotLoop = codeBlock('new-host-certbot');
  const agents = readPage('docs/https.md').section(/^3\. /);
  const [createKey, setupLoop] = codeBlock('https-start-agents').split(/(?=^\(for )/m);
  const [connections, firstLine] = [/^worker_connections \d+;$/, /^worker_rlimit_nofile \d+;$/].map((line) =>
    agents.spans.find((span) => line.test(span)) ?? assert.fail(`docs/https.md has no ${line}`));
  return {
    nginx: BFF_BY_HAND,
    caddy: codeBlock('caddy-site'),
    limits: {
      connections: `sed -i 's/worker_connections [0-9]*;/${connections}/' /etc/nginx/nginx.conf`,
      files: `sed -i '1i ${firstLine}' /etc/nginx/nginx.conf`,
    },
    loops: { certbot: certbotLoop, nginx: certbotLoop.replace(/^.*certbot.*\n/m, '') },
    createKey,
    setupLoop,
    config: AGENT_FILE,
    agentsLoop: codeBlock('by-hand-start-agents').replace(/^.*<key &&\n/m, ''),
    bff: shopBff(codeBlock('https-bff')),
    check: codeBlock('by-hand-pool'),
    clientLines: lineWith(CDN_LISTS, 'agents') + lineWith(TRIAL_CLIENT, 'credentials'),
    gatewaysLine: lineWith(CDN_LISTS, 'gateways'),
    allowLine: lineWith(TRIAL_CLIENT, 'allow'),
    hints: CDN_HINTS,
  };
}

/** The app of docs/tutorial.md, with these lines in place of the one with `agents`. */
export function appWith(lines, sources = addClient()[0]) {
  return { ...sources, 'src/http.ts': sources['src/http.ts'].replace(/^ *agents: .*\n/m, lines) };
}

/** Puts the administrator's certificate where the `server` block expects it. */
export function copyCertificate(site, block) {
  const [chain, key] = block.match(/(?<=ssl_certificate\w* +)\S+(?=;)/g);
  return site.each(({ root }) => root.run(`cd ${site.dir}/admin; install -D -m 600 cert.pem ${chain}; install -D -m 600 key.pem ${key}`));
}

/** The first step of the files by hand. */
export const copyErrorsFile = (site) => site.each(({ root }) => root.run(`cp '${resolve('deploy/install/nginx/glbpd-errors.conf')}' /etc/nginx`));

async function prepareNginx(reader, { limits, nginx }) {
  await reader.site.each(installNginx);
  await reader.site.each(({ root }) => root.run(Object.values(limits).join('\n')));
  if (nginx.includes('glbpd-errors.conf')) await copyErrorsFile(reader.site);
  reader.saveConfig(nginx);
}

const PROXIES = {
  async nginx(reader, https) {
    await prepareNginx(reader, https);
    await copyCertificate(reader.site, https.nginx);
    await reader.paste(https.loops.nginx);
  },

  async certbot(reader, https) {
    await prepareNginx(reader, https);
    await startPebble(reader.site);
    await reader.site.each(installCertbot);
    // Each turn of the loop is pasted by itself, because a command has a time limit.
    for (const { name } of reader.site.hosts) await reader.paste(onlyOn(name, https.loops.certbot));
  },

  async caddy({ site }, https) {
    await startPebble(site);
    await site.each(async (host) => {
      await installCaddy(host, `acme_ca ${ACME_DIRECTORY}`);
      const block = site.share(`${host.name}.caddy`, replace(https.caddy, 'bff-1', host.name));
      await host.root.run(`cat ${block} >>/etc/caddy/Caddyfile; systemctl reload caddy`);
    });
  },
};

/** Installs and sets up a proxy: `nginx` with the administrator's certificate, nginx with that of `certbot`, or `caddy`. */
export const addProxy = (reader, https, proxy) => PROXIES[proxy](reader, https);

/** Runs `glbpd-setup --client` on the first three hosts. Each turn of the loop is pasted by itself, because a command has a time limit. */
export async function runSetup(reader, loop) {
  let output = '';
  for (const { name } of reader.site.hosts.slice(0, 3)) output = await reader.paste(onlyOn(name, loop));
  assert.match(output, /^nothing is wrong$/m);
}

/** Follows "A new host" with certbot and the command. */
export async function setUpNewHosts(reader, https) {
  await deployBff(reader.site, https.bff);
  await addProxy(reader, { ...https, nginx: BFF_WITH_INCLUDES }, 'certbot');
  await reader.paste(https.createKey);
  await runSetup(reader, https.setupLoop);
}

/** Follows "A new host" with the files by hand, on hosts that have nothing but the agent's programs. */
export async function serveHttps(reader, https, proxy) {
  await reader.site.each((host) => host.install());
  await addProxy(reader, https, proxy);
  reader.saveConfig(https.config);
  await reader.paste(https.agentsLoop);
  await deployBff(reader.site, https.bff);
  await reader.type(https.check);
}

/** Deploys the app, and resolves with a customer who has logged in. */
export async function openShop(reader, https, sources = appWith(https.clientLines)) {
  const { app } = reader;
  await app.build(sources, https.hints);
  await app.start();
  await app.open(HTTPS_SITE);
  await app.untilGateways(3);
  const customer = new Customer(reader);
  await customer.logIn();
  return customer;
}

/** From now on, the user's network is that of an office. */
export function allowOnlyPort443(site) {
  return site.network.router.run('nft', `table inet office { chain leaving { type filter hook forward priority 0;
    iifname wan tcp dport != 443 drop; iifname wan meta l4proto udp drop; }; }`);
}

/** Neither the exports nor a private address may reach the users, not even by a path with dots. */
export async function assertAddressesHidden(reader) {
  const request = (path) => reader.paste(`curl -sSi --path-as-is 'https://bff-1.shop.example.com${path}'`);
  const pool = await request('/pool/web');
  assert.match(pool, /bff-2\.shop\.example\.com/);
  assert.doesNotMatch(pool, /10\.0\.0\./);
  for (const path of ['/nginx/web?addresses', '/v1/health/service/web', '/v1/health/service/../../../pool/web', '/pool/web/../../nginx/web?addresses'])
    assert.doesNotMatch(await request(path), /10\.0\.0\./, path);
}

/** The BFF trusts its proxy, so that must not pass on a visitor's own claims. */
export async function assertForwardedHeadersReplaced(reader) {
  const forged = '-H "X-Forwarded-Proto: http" -H "X-Forwarded-Host: other.test" -H "X-Forwarded-For: 192.0.2.1"';
  const seen = await reader.paste(`curl -sS ${forged} https://bff-1.shop.example.com/api/origin`);
  assert.deepEqual(JSON.parse(seen), ['https', 'bff-1.shop.example.com', '10.9.0.1']);
}

/** Kills the BFF that serves the page. Only the order that meets the crash may fail, and the login must survive. */
export async function crashBff(customer) {
  await customer.order();
  const { host, id, result } = await customer.orderInFlight(UNTIL_CRASH_MS);
  await host.root.run('kill -KILL "$(cat /run/bff.pid)"');
  const lost = await result;
  assert.ok(lost.status === 502 || lost.outcomeUnknown, `the crash hit the gateway in use: ${JSON.stringify(lost)}`);
  const { failed } = await customer.orderDuring(() => customer.app.untilGateways(2));
  assert.deepEqual([failed, customer.timesApplied(id)], [[], 1]);
  assert.notEqual(await customer.order(), host);
  await host.root.run('systemctl start bff');
  await customer.app.untilGateways(3);
}

/** Kills the BFF of an idle page, and lets each page send an order. Resolves with the responses of those that failed. */
export async function orderAfterCrash(customer) {
  const others = [];
  while (others.length < IDLE_PAGES) others.push(await customer.onAnotherDevice());
  await Promise.all(others.map((other) => other.order()));
  await sleep(IDLE_MS);

  // A paused agent cannot warn the pages, so the orders meet the dead BFF however slow this machine is.
  await customer.site.each(({ root }) => root.run('kill -STOP "$(cat /run/glbpd.pid)"'));
  const name = await others[0].app.hostInUse();
  const host = customer.site.hosts.find((candidate) => candidate.name === name);
  await host.root.run(': >/var/log/nginx/access.log; kill -KILL "$(cat /run/bff.pid)"; systemctl stop bff');
  const orders = others.map((other) => other.startOrder({ json: { item: 'book' } }));
  const responses = await Promise.all(orders.map(({ result }) => result));
  assert.match(await host.root.run('cat /var/log/nginx/access.log'), new RegExp(`/api/orders/${orders[0].id}\\?.*" 502 `), 'the crash hit the gateway in use');
  assert.deepEqual(orders.map(({ id }) => customer.timesApplied(id)), responses.map(({ status }) => Number(status === 200)));

  // Agents that resume before the BFF listens can count two outages, and then doctor may report flapping.
  await host.root.run('systemctl start bff');
  await eventually(() => host.root.run('curl -fsS http://127.0.0.1:3000/health'));
  await customer.site.each(({ root }) => root.run('kill -CONT "$(cat /run/glbpd.pid)"'));
  await Promise.all(others.map(({ app }) => app.leave()));
  return responses.filter(({ status }) => status !== 200);
}

/** Stops the BFF without a drain, while it has an order. It must respond, and then exit although the page keeps sending heartbeats. */
export async function stopBffDuringOrder(customer) {
  await customer.order();
  const { host, result } = await customer.orderInFlight(2000);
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
    const connect = `openssl s_client -connect 10.0.0.${number}:${port} -servername ${name}.shop.example.com </dev/null 2>/dev/null`;
    await eventually(async () => assert.equal(await reader.paste(`${connect} | openssl x509 -noout -serial`), serial));
  }
}

/** Reloads the proxies while an order is in flight, which must neither fail nor be repeated. */
export async function reloadDuringOrder(customer, proxy) {
  const { id, result } = await customer.orderInFlight(4000);
  await customer.site.each(({ root }) => root.run(`systemctl reload ${proxy}`));
  assert.deepEqual([(await result).status, customer.timesApplied(id)], [200, 1]);
}

/** Replaces the administrator's certificate in nginx. */
export async function renewCertificate(reader, customer, https) {
  await issueCertificate(reader.site);
  await copyCertificate(reader.site, https.nginx);
  await reloadDuringOrder(customer, 'nginx');
  await untilCertificateServed(reader, 443);
}

/** One turn of a loop over the hosts, or the loop for a host that comes later. */
export const onlyOn = (name, loop) => replace(loop, /for host in .*?; do/.exec(loop)[0], `for host in ${name}; do`);
