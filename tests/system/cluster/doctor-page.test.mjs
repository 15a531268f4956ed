// doctor URL --origin PAGE: the note about the page's Content-Security-Policy, and certificates from a private CA.
// tests/unit/doctor has the rules for policies and meta tags.
import assert from 'node:assert/strict';
import { appendFileSync, chmodSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe } from 'node:test';
import { gzipSync } from 'node:zlib';
import { makeCertificate } from '../../support/cluster/certificate.mjs';
import { consumerTest, nginxConfig } from '../../support/cluster/consumers.mjs';
import {
  attempt, configureNginx, dropIncoming, HOSTS, namesFile, patch, publicName, reloadNginx, start, TO_AGENT, trustFile,
} from '../../support/cluster/installed.mjs';
import { ip4 } from '../../support/cluster/net.mjs';
import { run } from '../../support/cluster/sh.mjs';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { eventually, until } from '../../support/wait.mjs';

/** @typedef {import('../../support/cluster/cluster.mjs').Cluster} Cluster */

const OPTIONS = { started: false, period: 500, peers: HOSTS.map(ip4), patch };
const PAGE_HOST = 4;
const SHOP = 'shop.example.com';
const POOL = `https://${publicName(3)}/pool/web`;
const GATEWAYS = HOSTS.map((i) => `https://${publicName(i)}`);
const HEALTHY = { code: 0, output: 'nothing is wrong\n' };

const HTML = '<!DOCTYPE html><title>Shop</title>';
const INDEX = `return 200 '${HTML}';`;
const policy = (text) => `add_header Content-Security-Policy "${text}" always;`;
const SELF = policy("default-src 'self'");
const META = `${HTML}<meta http-equiv="Content-Security-Policy" content="default-src 'self'">`;
const TO_GATEWAY_WITH_CORS = `location / { proxy_pass http://127.0.0.1:3000;
  proxy_hide_header Access-Control-Allow-Origin; add_header Access-Control-Allow-Origin * always; }`;

/**
 * All that doctor prints for a page that blocks these origins.
 * @param {string} url
 * @param {string[]} origins
 */
const noted = (url, origins) => ({ code: 0, output: `note: ${url}: its Content-Security-Policy blocks requests to ${origins.join(' ')}. `
  + 'If this page uses the client, add those origins to connect-src. A new connect-src also needs the sources of default-src, '
  + `such as 'self'\n${HEALTHY.output}` });

/** Each page has a port of its own. `path` is that in the note, and `blocks` defaults to all gateways. */
const NOTED = {
  "default-src 'self'": { nginx: SELF + INDEX },
  'a second header that lacks one gateway': {
    nginx: policy('default-src *') + policy(`connect-src ${GATEWAYS[0]} ${GATEWAYS[2]}`) + policy('img-src *') + INDEX, blocks: [GATEWAYS[1]],
  },
  'a meta tag in a page that is only served compressed': { nginx: 'gzip_static always; location = / { rewrite ^ /meta.html break; }' },
  'a page that expands to 200 MB': { nginx: 'gzip_static always; location = / { rewrite ^ /huge.html break; }' },
  'a page only for Accept: text/html': { nginx: `${SELF} if ($http_accept != text/html) { return 406; } ${INDEX}` },
  'a redirect within the origin': { nginx: `location = / { return 302 /app/; } location /app/ { ${SELF}${INDEX} }`, path: '/app/' },
};

/** [the last status in nginx's log, which shows that the page is as described; its directives] */
const SILENT = {
  'no policy': [200, INDEX],
  "the note's remedy": [200, policy(`default-src 'self'; connect-src 'self' ${GATEWAYS.join(' ')}`) + INDEX],
  'a report-only policy': [200, SELF.replace('Policy', 'Policy-Report-Only') + INDEX],
  'a policy only on the redirect': [200, `location = / { ${SELF} return 302 /app/; } location /app/ { ${INDEX} }`],
  'a redirect to another origin': [302, `return 302 https://${SHOP}/elsewhere;`],
  'endless redirects': [302, `${SELF} return 302 /;`],
  'an error page': [404, `${SELF} return 404;`],
  'another type': [200, `location / { ${SELF} default_type text/plain; ${INDEX} }`],
  'a text that claims to be HTML': [200, `${SELF} return 200 ok;`],
  'an unknown compression': [200, `${SELF} add_header Content-Encoding other; ${INDEX}`],
  'a header of 300 kB': [200, `${SELF} set $kb ${'x'.repeat(1000)}; ${`add_header Filler ${'$kb'.repeat(50)};`.repeat(6)} ${INDEX}`],
  'a page that takes an hour': [200, `${SELF} limit_rate 1000; location = / { rewrite ^ /long.html break; }`],
  'a closed connection': [444, 'return 444;'],
};

/** The first page has the default port. */
const portOf = (index) => 443 + index;

/**
 * Starts the cluster with CORS for all origins, and nginx with the `pages` on another host.
 * @param {Cluster} cluster
 * @param {object} tools
 * @param {string[]} pages nginx's directives for each
 * @param {{ cert: string, key: string }} certificate
 */
async function startSite(cluster, tools, pages, { cert, key }) {
  await start(cluster, tools);
  for (const host of cluster.hosts) {
    configureNginx(tools, host, TO_GATEWAY_WITH_CORS + TO_AGENT);
    await reloadNginx(host);
  }

  const root = join(tools.dir, 'www');
  mkdirSync(root);
  chmodSync(cluster.dir, 0o755); // for nginx's workers
  writeFileSync(join(root, 'meta.html.gz'), gzipSync(META));
  writeFileSync(join(root, 'huge.html.gz'), gzipSync(Buffer.alloc(200e6, ' ').fill(META, 0, META.length)));
  writeFileSync(join(root, 'long.html'), HTML.padEnd(3600e3));
  appendFileSync(namesFile(cluster), `${ip4(PAGE_HOST)} ${SHOP}\n`);
  tools.start('nginx', '-c', nginxConfig(tools, 'pages', pages.map((directives, i) => `server {
    listen ${portOf(i)} ssl; ssl_certificate ${cert}; ssl_certificate_key ${key}; access_log ${tools.dir}/page-${i}.log;
    root ${root}; default_type text/html; ${directives} }`).join('\n')));
  await until('the pages', () => tools.get('https://127.0.0.1/', '-k'));
}

const originOf = (index) => (index === 0 ? `https://${SHOP}` : `https://${SHOP}:${portOf(index)}`);
const doctor = (host, index = 0) => attempt(host, 'doctor', POOL, '--origin', originOf(index));

/**
 * @param {Cluster} cluster
 * @param {object} tools
 * @param {string[]} pages
 */
async function startTrustedSite(cluster, tools, pages) {
  const certificate = makeCertificate(join(tools.dir, 'shop'), SHOP);
  appendFileSync(trustFile(cluster), readFileSync(certificate.cert));
  await startSite(cluster, tools, pages, certificate);
}

/**
 * Writes PATH.crt and PATH.key, signed by the CA in ISSUER.crt and ISSUER.key.
 * @param {string} path
 * @param {string} issuer
 * @param {string} name
 */
function issue(path, issuer, name) {
  run('openssl', ['req', '-x509', '-nodes', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-subj', `/CN=${name}`, '-days', '90',
    '-addext', `subjectAltName=DNS:${name}`, '-CA', `${issuer}.crt`, '-CAkey', `${issuer}.key`, '-keyout', `${path}.key`, '-out', `${path}.crt`]);
  return { cert: `${path}.crt`, key: `${path}.key` };
}

/** Gives the page and the `hosts` certificates from a new CA, which no host trusts. Returns the CA's file. */
async function startPrivateSite(cluster, tools, hosts) {
  const ca = join(cluster.dir, 'private');
  const { cert } = makeCertificate(ca, 'ca.test');
  await startSite(cluster, tools, [SELF + INDEX], issue(join(tools.dir, 'shop'), ca, SHOP));
  for (const host of hosts) {
    issue(join(host.dir, 'site'), ca, publicName(host.i));
    await reloadNginx(host);
  }
  return cert;
}

/** Lets the host check its public URL, with these further settings. */
async function checkWith(host, settings) {
  host.config.groups[0].checks = [{ url: '/health', rise: 1, timeout_ms: 2000, ...settings }];
  host.writeConfig();
  assert.equal((await attempt(host, 'reload')).code, 0);
}

/** Waits until the checks and the probes pass, and neither form of doctor misses the CA. */
async function untilTrusted({ hosts: [leader, , host] }) {
  await eventually(async () => {
    const { groups: [{ gateways }] } = await leader.status();
    assert.deepEqual(gateways.map(({ probe, weight }) => [probe, weight > 0]), HOSTS.map(() => ['ok', true]));
    assert.match((await host.status()).groups[0].checks[0].last, /^200/);
    assert.deepEqual(await doctor(host), noted(`${originOf(0)}/`, GATEWAYS));
    assert.deepEqual(await attempt(host, 'doctor'), HEALTHY);
  });
}

describe('doctor', SIDE_BY_SIDE, () => {
  consumerTest('notes the origins that the policy of the page blocks', OPTIONS, async (cluster, tools) => {
    await startTrustedSite(cluster, tools, Object.values(NOTED).map(({ nginx }) => nginx));
    for (const [i, [name, { path = '/', blocks = GATEWAYS }]] of Object.entries(NOTED).entries())
      assert.deepEqual(await doctor(cluster.hosts[2], i), noted(originOf(i) + path, blocks), name);
  });

  consumerTest('is silent about a page that it cannot judge, or that blocks nothing', OPTIONS, async (cluster, tools) => {
    await startTrustedSite(cluster, tools, [SELF + INDEX, ...Object.values(SILENT).map(([, nginx]) => nginx)]);
    for (const [i, [name, [status]]] of Object.entries(SILENT).entries()) {
      assert.deepEqual(await doctor(cluster.hosts[2], i + 1), HEALTHY, name);
      await eventually(() => assert.match(tools.lastLine(`page-${i + 1}`), new RegExp(`" ${status} `), name));
    }
    assert.doesNotMatch(tools.read('page-0.log'), /elsewhere/);
  });

  consumerTest("is silent about a page that does not respond, and about this host's server at an app's origin", OPTIONS, async (cluster, tools) => {
    await startTrustedSite(cluster, tools, [SELF + INDEX]);
    const host = cluster.hosts[2];
    dropIncoming({ cluster, i: PAGE_HOST }, 'tcp dport 443');
    assert.deepEqual(await doctor(host), HEALTHY);

    tools.startOn(host.i, ['nginx', '-c', nginxConfig(tools, 'local', `server { listen 80; default_type text/html; ${SELF}${INDEX} }`)]);
    await until('the server on this host', () => tools.get(`http://${ip4(host.i)}/`));
    assert.deepEqual(await attempt(host, 'doctor', POOL, '--origin', 'http://localhost'), HEALTHY);
  });

  consumerTest("keeps its note to one line, and names the pool's URL if the pool has no agents", OPTIONS, async (cluster, tools) => {
    const poolOf = (n) => `return 200 '${JSON.stringify({ gateways: Array.from({ length: n }, (_, i) => ({ url: `http://127.0.0.1:${100 + i}` })) })}';`;
    await startTrustedSite(cluster, tools, [
      `location = / { return 302 "/\u009b2J\u202e"; } location / { ${SELF}${INDEX} }`, poolOf(1), poolOf(40)]);
    const noteFor = async (index) => /^note: .*/m.exec((await attempt(cluster.hosts[2], 'doctor', originOf(index), '--origin', originOf(0))).output)?.[0];
    assert.match(await noteFor(1), /^[ -~]* requests to http:\/\/127.0.0.1:100 https:\/\/shop.example.com:444\. If /);
    assert.match(await noteFor(2), / http:\/\/127.0.0.1:122 and 18 more\. If .* such as 'self'$/);
  });

  consumerTest("trusts a private CA in the check's ca, beside the system's CAs", OPTIONS, async (cluster, tools) => {
    const [, ...hosts] = cluster.hosts;
    const ca = await startPrivateSite(cluster, tools, hosts);
    const unknown = await doctor(hosts[1]);
    assert.match(unknown.output, /^https:\/\/bff-3\S+ this host cannot verify .* omits an intermediate .* private CA: if your users' .*\n$/);
    assert.equal(unknown.code, 1);

    for (const host of hosts) await checkWith(host, { ca });
    await untilTrusted(cluster);

    issue(join(hosts[0].dir, 'site'), ca.replace(/\.crt$/, ''), 'other.example.com');
    await reloadNginx(hosts[0]);
    assert.match((await doctor(hosts[1])).output, /^https:\/\/bff-2\S+ browsers reject its certificate \(it is for another name\)/m);

    renameSync(ca, `${ca}.old`);
    assert.match((await doctor(hosts[1])).output, /^https:\/\/bff-3\S+ this host cannot verify .* a CA file is missing/m);
  });

  consumerTest("trusts a private CA among the system's CAs", OPTIONS, async (cluster, tools) => {
    appendFileSync(trustFile(cluster), readFileSync(await startPrivateSite(cluster, tools, cluster.hosts)));
    for (const host of cluster.hosts) await checkWith(host, {});
    await untilTrusted(cluster);
  });
});
