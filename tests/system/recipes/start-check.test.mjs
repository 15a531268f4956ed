// The variants of an existing site in docs/variants.md, and the printed checks of the API. A check must fail where orders fail in Chromium, and pass after the page's remedy.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { API_LINE, FIVE_LINES, SHOP_BY_HAND, SHOP_WITH_INCLUDES } from '../../support/https-setup.mjs';
import { codeBlock, codeBlocks } from '../../support/manual.mjs';
import { readPage } from '../../support/markdown.mjs';
import { isNginxAtLeast } from '../../support/nginx.mjs';
import { eventually } from '../../support/wait.mjs';
import { paste } from './first-page.mjs';
import { replace, stepsOf } from './page.mjs';
import { deployBff, installNginx, reconfigure } from './start-hosts.mjs';
import { copyCertificate, copyErrorsFile, HTTPS_SITE, onlyOn, openShop, orderAfterCrash, readHttps, runSetup, serveHttps } from './start-https.mjs';
import { readerTest } from './start-reader.mjs';

const https = readHttps();
const page = readPage('docs/variants.md');

const [SHOP, BY_HAND] = [SHOP_WITH_INCLUDES, SHOP_BY_HAND].map((block) => replace(block, '/var/www', '/run'));
const SHOP_PATH = '/etc/nginx/conf.d/shop.conf';
const WWW = 'https://www.example.com';
const RUNNING = stepsOf(codeBlock('by-hand-headers'));
const STOPPED = stepsOf(codeBlock('rehearse-stopped-bff'));
const DOCTOR = stepsOf(https.check).at(-1).command;
const CREDENTIALS = 'access-control-allow-credentials: true';

const allows = (origin) => `access-control-allow-origin: ${origin}`;
/** The output of the second check if `$glbpd_page` is another origin than the page's. */
const errorsFor = (origin) => ['OPTIONS', 'GET'].map((method) => ['HTTP/2 502', `glbp-unsent: ${method} /api/hello`, allows(origin), CREDENTIALS]);
const withoutMarked = (lines) => lines.replaceAll(/^.*# add this\n/gm, '');
const addBelow = (line, lines, block = SHOP) => replace(block, line, () => `${line}\n${lines}`);

function install({ site }, block) {
  const file = site.share('shop.conf', block);
  return site.each((host) => reconfigure(host, `cp ${file} ${SHOP_PATH}`));
}

/** Starts the site as it is before glbpd's lines, with the new BFF. */
async function startSite(reader, bff) {
  const { site } = reader;
  await site.each(async (host) => {
    await installNginx(host);
    await host.root.run(`mkdir /run/shop; echo Shop >/run/shop/index.html; echo Sorry >/run/shop/50x.html
      echo 10.0.0.${host.number} shop.example.com www.example.com >>/etc/hosts\n${Object.values(https.limits).join('\n')}`);
  });
  await copyCertificate(site, SHOP);
  await deployBff(site, bff);
  await install(reader, withoutMarked(SHOP));
}

/** Follows step 3 of docs/https.md. */
async function adopt(reader, { bff = https.bff, block = SHOP, loop = https.setupLoop } = {}) {
  await startSite(reader, bff);
  await reader.site.each(({ root }) => root.save(block, SHOP_PATH));
  await reader.paste(https.createKey);
  await runSetup(reader, loop);
}

/** Follows "The files by hand" instead. */
async function adoptByHand(reader, bff = https.bff, config = https.config) {
  await startSite(reader, bff);
  await copyErrorsFile(reader.site);
  await install(reader, BY_HAND);
  reader.saveConfig(config);
  await reader.paste(https.createKey + codeBlock('by-hand-start-agents'));
  await reader.type(https.check);
}

/** Types the steps for a page at `origin`. Resolves with the lines of each response that differs from the printed one. */
async function wrongOutputs(reader, steps, origin = HTTPS_SITE) {
  const definitions = replace(codeBlock('headers-function'), HTTPS_SITE, origin);
  const wrong = [];
  for (const { command, output } of steps) {
    const printed = await reader.paste(`${definitions}\n${command}`);
    const lines = printed.trim().split(/\s*\n/);
    const expected = output.join('\n').replaceAll(HTTPS_SITE, origin);
    if (expected && lines.join('\n') !== expected) wrong.push(lines);
  }
  return wrong;
}

/** Runs both checks, and then crashes a BFF under pages at that origin. Orders must fail exactly if an output is `wrong`. */
async function assertVerdict(reader, customer, wrong, origin = HTTPS_SITE) {
  await reader.roles();
  assert.deepEqual(await wrongOutputs(reader, [...RUNNING, ...STOPPED], origin), wrong);

  await reader.app.open(origin);
  await reader.app.untilGateways(3);
  await customer.logIn();
  const failed = await orderAfterCrash(customer);
  assert.equal(failed.length > 0, wrong.length > 0, `failed orders: ${JSON.stringify(failed)}`);
}

/** @type {(title: string, start: string) => string} */
const spanIn = (title, start) => page.section(title).spans.find((span) => span.startsWith(start)) ?? assert.fail(`"${title}" has no "${start}"`);
const withTwoOrigins = () => replace(https.bff, `site: '${HTTPS_SITE}'`, spanIn('A web page at two origins', 'site: '));

/** The loop without its exit, which ends well although the first hosts report the others' headers. */
async function repeatSetup(reader) {
  const loop = replace(https.setupLoop, spanIn('If nginx adds CORS headers', '||'), '');
  for (const name of ['bff-1', 'bff-2']) await reader.attempt(onlyOn(name, loop));
  assert.match(await reader.paste(onlyOn('bff-3', loop)), /^nothing is wrong$/m);
}

const assertDoctorQuiet = (reader) => eventually(async () => assert.equal((await reader.paste(DOCTOR)).trim(), 'nothing is wrong'));

const mergeTest = isNginxAtLeast('1.29.3') ? readerTest : (title) => test(title, { skip: 'this nginx is too old: run tests/run newest-nginx' });

describe('the checks of the API', SIDE_BY_SIDE, () => {
  for (const [place, line] of [["the API's location", 'location /api/ {'], ['the server block', 'server {']]) {
    readerTest(`CORS headers in ${place} fail every request, until those of the BFF are hidden`, 3, async (reader, site) => {
      const [search, cured] = codeBlocks('own-cors-search', 'own-cors-nginx');
      const asOtherCaller = () => reader.app.fetchWithoutClient('https://bff-1.shop.example.com/api/hello');
      await adopt(reader);
      const customer = await openShop(reader, https);

      await install(reader, addBelow(line, withoutMarked(cured)));
      assert.ok((await paste(site, search)).output.includes(HTTPS_SITE));
      assert.deepEqual(await wrongOutputs(reader, RUNNING), [['HTTP/2 200', allows(HTTPS_SITE), CREDENTIALS, allows(HTTPS_SITE), CREDENTIALS]]);
      assert.equal(await asOtherCaller(), 'Failed to fetch');
      const { id, result } = customer.startOrder();
      assert.deepEqual([(await result).message, customer.timesApplied(id)], ['Network Error', 1]);

      await install(reader, addBelow(line, cured));
      await repeatSetup(reader);
      assert.equal(await asOtherCaller(), 200);
      await assertDoctorQuiet(reader);
      await assertVerdict(reader, customer, []);
    });
  }

  mergeTest('with add_header_inherit merge, CORS headers fail every order, until they are in a location', 3, async (reader) => {
    const cors = codeBlock('own-cors-nginx');
    const merging = addBelow('server {', 'add_header_inherit merge; add_header X-Frame-Options DENY always;');
    await adopt(reader);
    const customer = await openShop(reader, https);

    await install(reader, addBelow('server {', cors, merging));
    assert.deepEqual(await wrongOutputs(reader, RUNNING), [['HTTP/2 204', allows(HTTPS_SITE), CREDENTIALS, allows(HTTPS_SITE), CREDENTIALS]]);
    const { id, result } = customer.startOrder({ json: { item: 'book' } });
    assert.deepEqual([(await result).status, customer.timesApplied(id)], [undefined, 0]);

    await install(reader, addBelow('location /api/ {', cors, merging));
    await repeatSetup(reader);
    await assertDoctorQuiet(reader);
    await assertVerdict(reader, customer, []);
  });

  readerTest("the stock error page fails orders after a crash, until the API's location has glbpd's line", 3, async (reader) => {
    await adoptByHand(reader);
    const customer = await openShop(reader, https);
    await install(reader, replace(BY_HAND, API_LINE, ''));
    await assertVerdict(reader, customer, [['HTTP/2 502']]);

    await install(reader, BY_HAND);
    await assertVerdict(reader, customer, []);
    assert.equal((await customer.startOrder({ bytes: 2_000_000 }).result).status, 413, "nginx's other errors stay readable");
  });

  readerTest('a slash after the origin fails orders after a crash, on a new host', 3, async (reader, site) => {
    await serveHttps(reader, { ...https, nginx: replace(https.nginx, HTTPS_SITE, `${HTTPS_SITE}/`) }, 'nginx');
    const customer = await openShop(reader, https);
    await assertVerdict(reader, customer, errorsFor(`${HTTPS_SITE}/`));

    const file = site.share('bff.conf', https.nginx);
    await site.each((host) => reconfigure(host, `cp ${file} /etc/nginx/conf.d`));
    await assertVerdict(reader, customer, []);
  });

  readerTest('a second origin fails orders after a crash, until nginx knows it', 3, async (reader) => {
    await adoptByHand(reader, withTwoOrigins(), replace(https.config, '"cors": [ ', `"cors": [ "${WWW}", `));
    const customer = await openShop(reader, https);
    await assertVerdict(reader, customer, errorsFor(HTTPS_SITE), WWW);

    await install(reader, addBelow(`set $glbpd_page ${HTTPS_SITE};`, spanIn("nginx's lines", 'if ('), BY_HAND));
    await assertVerdict(reader, customer, [], WWW);
  });

  readerTest('with the option --page, no order fails after a crash at a second origin', 3, async (reader) => {
    await adopt(reader, { bff: withTwoOrigins(), loop: replace(https.setupLoop, '--unit', `${spanIn('A web page at two origins', '--page')} --unit`) });
    await assertVerdict(reader, await openShop(reader, https), [], WWW);
  });

  readerTest('it writes nothing and does not pass if the BFF still runs, and it notices an origin that the BFF lacks', 3, async (reader, { hosts: [host] }) => {
    await adoptByHand(reader);
    const withoutStop = STOPPED.filter(({ command }) => !command.startsWith('ssh'));
    assert.deepEqual(await wrongOutputs(reader, withoutStop), [RUNNING[0].output]);
    assert.deepEqual(await wrongOutputs(reader, RUNNING, WWW), [['HTTP/2 200'], ['HTTP/2 200']]);
    const loggedMethods = async () => (await host.root.run('cat /var/log/nginx/access.log')).match(/\w+(?= \/api\/)/g);
    await eventually(async () => assert.deepEqual(await loggedMethods(), ['OPTIONS', 'GET', 'GET', 'OPTIONS']));
  });

  readerTest("an upstream of three hosts passes only the first check, until the hosts' names lead to the local BFF", 3, async (reader, { hosts: [host] }) => {
    const local = spanIn('An upstream of several hosts', 'http://');
    const upstream = 'upstream bffs { server 10.0.0.1:3000; server 10.0.0.2:3000; server 10.0.0.3:3000; }\n';
    const spreading = replace(SHOP, `proxy_pass ${local};`, 'proxy_pass http://bffs;');
    await adopt(reader, { bff: replace(https.bff, ", '127.0.0.1')", ')'), block: upstream + spreading });
    await assertDoctorQuiet(reader);
    assert.deepEqual(await wrongOutputs(reader, RUNNING), []);
    assert.deepEqual(await wrongOutputs(reader, STOPPED), [RUNNING[0].output], 'another host responds for the stopped BFF');

    // The site's name keeps the upstream for other callers, and a copy of its block gets the hosts' names.
    const locations = replace(FIVE_LINES.match(/^location .*\n/gm).join(''), 'error_page 502 @glbpd;', '');
    await install(reader, upstream + addBelow('server {', locations, withoutMarked(spreading)) + replace(SHOP, 'server_name shop.example.com;', ''));
    await assertDoctorQuiet(reader);
    assert.deepEqual(await wrongOutputs(reader, [...RUNNING, ...STOPPED]), []);
    await host.root.run('systemctl stop bff');
    assert.match(await reader.paste(`curl -fsS --resolve shop.example.com:443:10.0.0.1 ${HTTPS_SITE}/api/hello`), /bff-[23]/);
    await reader.paste(`curl -fsS --resolve shop.example.com:443:10.0.0.1 ${HTTPS_SITE}/pool/web`);
  });

  readerTest('it notices a preflight that meets a login', 3, async (reader) => {
    const withLogin = addBelow('location /api/ {', 'if ($cookie_login = "") { return 401; }', BY_HAND);
    const preflight = RUNNING.slice(1);
    await adoptByHand(reader);
    await install(reader, replace(withLogin, `$glbpd_page ${HTTPS_SITE}`, `$glbpd_page ${WWW}`));
    assert.deepEqual(await wrongOutputs(reader, preflight), [['HTTP/2 401']]);
    await install(reader, withLogin);
    assert.deepEqual(await wrongOutputs(reader, preflight), []);
  });

  readerTest("doctor fails for the site's own /health and for return 444, and passes after each remedy", 3, async (reader, site) => {
    const assertDoctorFails = (message) => eventually(async () => {
      const { code, output } = await paste(site, DOCTOR);
      assert.match(output, message);
      assert.equal(code, 1);
    });
    const withOwnHealth = (lines) =>
      addBelow('server {', `location = /health { ${lines} return 200 ok; }`, replace(BY_HAND, 'location = /health', 'location = /bff-health'));
    await adoptByHand(reader);

    await install(reader, withOwnHealth(''));
    await assertDoctorFails(/CORS blocks \/health: let the gateway send .* let no proxy respond in its place/);
    await install(reader, withOwnHealth('add_header Access-Control-Allow-Origin $glbpd_page;'));
    await assertDoctorQuiet(reader);
    await install(reader, BY_HAND);
    await assertDoctorQuiet(reader);

    await install(reader, addBelow('server {', 'if ($host != shop.example.com) { return 444; }', BY_HAND));
    await assertDoctorFails(/no response/);
    await install(reader, addBelow('server {', 'if ($host !~ ^(bff-\\d\\.)?shop\\.example\\.com$) { return 444; }', BY_HAND));
    await assertDoctorQuiet(reader);
  });
});
