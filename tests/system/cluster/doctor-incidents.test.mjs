// Incidents that no agent notices by itself, on hosts that are set up as in the manual. Each row has the exit code and the whole
// output of doctor on the affected host. incidents.test.mjs has those that the agents diagnose.
import assert from 'node:assert/strict';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe } from 'node:test';
import { makeCertificate } from '../../support/cluster/certificate.mjs';
import { consumerTest, nginxConfig } from '../../support/cluster/consumers.mjs';
import {
  attempt, certify, configureNginx, dropIncoming, namesFile, patch, publicName, reloadNginx, start, TO_AGENT, TO_GATEWAY,
  trustFile,
} from '../../support/cluster/installed.mjs';
import { ip4 } from '../../support/cluster/net.mjs';
import { run } from '../../support/cluster/sh.mjs';
import { OPTIONS, shareHosts } from '../../support/cluster/shared-hosts.mjs';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { until } from '../../support/wait.mjs';

const ROUTER = 4;
const INDEX = 'default_type text/html; return 200 "<!DOCTYPE html><title>Shop</title>";';
const LARGE_INDEX = `default_type text/html; set $kb "${' '.repeat(1000)}"; set $part "${'$kb'.repeat(50)}";
  return 200 "<!DOCTYPE html>${'$part'.repeat(30)}";`;
const CORS = 'add_header Access-Control-Allow-Origin * always;';
const AS_BROWSER = [`https://${publicName(3)}/pool/web`, '--origin', 'https://shop.example.com'];
const HEALTHY = /^nothing is wrong$/;
const IF_UNUSED = '; if no page uses the client, remove http.url instead$';
const DENIED = String.raw`\S+/pool/web: access is denied \(status 40[13]\), by a login or by nginx's allow and deny`;
const NO_ALT_NAME = /^https:\/\/bff-3\S+ browsers reject its certificate, .* bff-3.example.com in its subjectAltName/;
const TO_HEALTH = 'location /health { proxy_pass http://127.0.0.1:3000; }';
const otherName = (i) => new RegExp(String.raw`^https://bff-3\S+ the server at ${ip4(i)} has a certificate for another name, `
  + `so browsers reject it: install one for bff-3.example.com there, or correct the DNS record${IF_UNUSED}`);

const serve = (locations) => (host, tools) => {
  configureNginx(tools, host, locations);
  return reloadNginx(host);
};

const present = (options) => (host) => {
  certify(host, options);
  return reloadNginx(host);
};

const onStandby = (inject) => (host, tools) => inject(host.cluster.hosts[1], tools);

/** Only glbpctl on that host gets the new address, or none, so the peers' probes still pass. */
function resolveTo(host, address) {
  const file = join(host.dir, 'hosts');
  writeFileSync(file, address ? `${address} ${publicName(host.i)}\n` : '');
  host.wrap = host.wrap.map((word) => (word === namesFile(host.cluster) ? file : word));
}

/** The host's certificate comes from an intermediate CA, and nginx sends only the former. */
function omitIntermediate(host) {
  const [root, intermediate, site] = ['root', 'intermediate', 'site'].map((name) => join(host.dir, name));
  const issue = (path, issuer, name, extension) => run('openssl', ['req', '-x509', '-nodes', '-newkey', 'ec', '-pkeyopt',
    'ec_paramgen_curve:P-256', '-subj', `/CN=${name}`, '-addext', extension, '-CA', `${issuer}.crt`, '-CAkey', `${issuer}.key`,
    '-keyout', `${path}.key`, '-out', `${path}.crt`]);
  writeFileSync(trustFile(host.cluster), readFileSync(makeCertificate(root, 'root.test').cert));
  issue(intermediate, root, 'intermediate.test', 'basicConstraints=CA:TRUE');
  issue(site, intermediate, publicName(host.i), `subjectAltName=DNS:${publicName(host.i)}`);
  return reloadNginx(host);
}

/** The host's certificate is trusted, and has its name only as the common name. */
const omitAltName = (...extensions) => (host) => {
  const site = join(host.dir, 'site');
  run('openssl', ['req', '-x509', '-nodes', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-subj', `/CN=${publicName(host.i)}`,
    ...extensions, '-keyout', `${site}.key`, '-out', `${site}.crt`]);
  appendFileSync(trustFile(host.cluster), readFileSync(`${site}.crt`));
  return reloadNginx(host);
};

/**
 * Replaces the host's checks, and returns once the new ones pass.
 * @param {object} host
 * @param {string} url
 * @param {string} ca
 */
async function checkWithCa(host, url, ca) {
  host.config.groups[0].checks = [{ url, ca, rise: 1, timeout_ms: 2000 }, { url: 'tcp://127.0.0.1:443', rise: 1 }];
  host.writeConfig();
  assert.equal((await attempt(host, 'reload')).code, 0);
  await until('the checks', async () => (await host.status()).groups[0].checks.filter(({ up }) => up).length === 2);
}

/**
 * Lets the host check a private port, whose CA has nothing to do with the site's. Returns the CA's file.
 * @param {object} host
 * @param {object} tools
 */
async function checkPrivatePort(host, tools) {
  const { cert, key } = makeCertificate(join(host.dir, 'private'), 'localhost');
  tools.startOn(host.i, ['nginx', '-c', nginxConfig(tools, 'private',
    `server { listen 8443 ssl; ssl_certificate ${cert}; ssl_certificate_key ${key}; ${TO_GATEWAY} }`)]);
  await until('the private port', async () => (await host.get('/', { port: 8443 })).code);
  await checkWithCa(host, 'https://localhost:8443/health', cert);
  return cert;
}

/**
 * An intermediate certificate is missing, and only glbpctl finds the check's CA file empty.
 * @param {object} host
 * @param {object} tools
 */
async function omitIntermediateAndCa(host, tools) {
  await omitIntermediate(host);
  const ca = await checkPrivatePort(host, tools);
  host.wrap = [...host.wrap, 'sh', '-c', 'mount --bind /dev/null "$0" && exec "$@"', ca];
}

/** Returns once the host's pool has the URL that `edit` sets and returns. */
const publish = (edit) => async (host) => {
  const url = edit(host.config);
  host.writeConfig();
  assert.equal(host.ctl('reload').status, 0);
  await until(`${url} in the pool`, () => host.ctl('pool', '--json').stdout.includes(`"${url}"`));
};

const publishPoolTwice = publish(({ http }) => {
  http.url += '/pool';
  return `${http.url}/pool/web`;
});

const pool = (group, id) => `location = /pool/web { return 200 '${JSON.stringify({ group, gateways: [{ id, url: `https://${id}` }] })}'; }`;

const restrictPool = (rule) => serve(`${TO_GATEWAY} location = /pool/web { ${rule} proxy_pass http://127.0.0.1:8080; }`);

const INCIDENTS = {
  'nothing has happened': { code: 0, lines: [HEALTHY] },
  'the certificate is for another name': { inject: present({ name: 'www.example.com' }), code: 1, lines: [otherName(3)] },
  "nginx's default server has a self-signed certificate": {
    async inject(host, tools) {
      certify(host, { name: 'localhost', trusted: false });
      await serve(TO_GATEWAY)(host, tools);
    },
    code: 1, lines: [otherName(3)],
  },
  "the DNS record leads to another gateway, under a company's own CA": {
    inject(host) {
      writeFileSync(trustFile(host.cluster), '');
      resolveTo(host, ip4(2));
    },
    code: 1, lines: [otherName(2)],
  },
  'the DNS record leads to another gateway, which has a wildcard certificate': {
    async inject(host) {
      await onStandby(present({ name: '*.example.com' }))(host);
      resolveTo(host, ip4(2));
    },
    code: 0, lines: [/^note: \S+ it is served by the agent of bff-2\. .*DNS record/, HEALTHY],
  },
  "the site has a company's own CA": {
    inject: present({ trusted: false }), code: 0, lines: [/^note: \S+ its certificate could not be verified \(.+\)/, HEALTHY],
  },
  'an intermediate certificate is missing': {
    inject: omitIntermediate, code: 0, lines: [/^note: \S+ its certificate could not be verified .*intermediates/, HEALTHY],
  },
  'a NAT router drops connections from inside': {
    inject(host) {
      dropIncoming({ cluster: host.cluster, i: ROUTER }, 'tcp dport 443');
      resolveTo(host, ip4(ROUTER));
    },
    code: 0, lines: [/^note: https:\/\/bff-3.example.com: could not be verified from this host .*NAT/, HEALTHY],
  },
  'a NAT router shows its own login page': {
    async inject(host, tools) {
      const { cert, key } = makeCertificate(join(tools.dir, 'router'), 'router.local');
      tools.start('nginx', '-c', nginxConfig(tools, 'router',
        `server { listen 443 ssl; ssl_certificate ${cert}; ssl_certificate_key ${key}; ${INDEX} }`));
      await until('the router', () => tools.get('https://127.0.0.1/', '-k'));
      resolveTo(host, ip4(ROUTER));
    },
    code: 0, lines: [/^note: .* 10\.77\.0\.4 has an untrusted certificate for another name/, HEALTHY],
  },
  'a NAT router shows its own login page without TLS': {
    async inject(host, tools) {
      tools.start('nginx', '-c', nginxConfig(tools, 'router', `server { listen 80; ${INDEX} }`));
      await until('the router', () => tools.get('http://127.0.0.1/'));
      host.config.http.url = `http://${ip4(ROUTER)}`;
      host.writeConfig();
      assert.equal((await attempt(host, 'reload')).code, 0);
    },
    code: 0, lines: [/^note: http:\/\/10\.77\.0\.4\/pool\/web: the response is an HTML page/, HEALTHY],
  },
  "the host's own name leads to loopback, where nginx has a placeholder certificate": {
    async inject(host) {
      await present({ name: 'localhost', trusted: false })(host);
      resolveTo(host, '127.0.1.1');
    },
    code: 0, lines: [/^note: .* 127\.0\.1\.1 has an untrusted certificate for another name/, HEALTHY],
  },
  "the host's own name leads to loopback, where nginx has an internal certificate that the check's ca trusts": {
    async inject(host) {
      await present({ name: 'localhost', trusted: false })(host);
      await checkWithCa(host, 'https://localhost/health', join(host.dir, 'site.crt'));
      resolveTo(host, '127.0.1.1');
    },
    code: 0, lines: [/^note: .* 127\.0\.1\.1 has an untrusted certificate for another name/, HEALTHY],
  },
  "only the check's ca trusts a certificate without subjectAltName, as behind a CDN": {
    async inject(host) {
      const trusted = readFileSync(trustFile(host.cluster));
      await omitAltName()(host);
      writeFileSync(trustFile(host.cluster), trusted);
      await checkWithCa(host, `https://${publicName(host.i)}/health`, join(host.dir, 'site.crt'));
    },
    code: 0, lines: [/^note: .* in its subjectAltName/, HEALTHY],
  },
  "the certificate has expired, and the check's ca is for another server": {
    async inject(host, tools) {
      await checkPrivatePort(host, tools);
      await present({ days: 1, since: 5 })(host);
    },
    code: 0, lines: [/^note: \S+ its certificate could not be verified \(.*expired/, HEALTHY],
  },
  "an intermediate certificate is missing, and doctor cannot read the check's ca": {
    inject: omitIntermediateAndCa, code: 0, lines: [/^note: \S+ its certificate could not be verified \(.*issuer/, HEALTHY],
  },
  "a browser misses an intermediate certificate, and doctor cannot read the check's ca": {
    inject: omitIntermediateAndCa, args: AS_BROWSER, code: 1,
    lines: [/^\S+ this host cannot verify .*issuer.* omits an intermediate .* a CA file is missing, .*private\.crt/],
  },
  "the location of the pool is lost, and index.html is served under a company's own CA": {
    inject(host, tools) {
      certify(host, { trusted: false });
      return serve(`location /health { proxy_pass http://127.0.0.1:3000; } location / { ${INDEX} }`)(host, tools);
    },
    code: 1,
    lines: [new RegExp(`^https://bff-3.example.com/pool/web: the response is an HTML page.* not a pool.*${IF_UNUSED}`), /^note: \S+ its certificate/],
  },
  'the location of the pool is lost, and the gateway has no such path': {
    inject: serve(TO_GATEWAY), code: 0, lines: [/^note: \S+\/pool\/web: could not be verified: it returned 404/, HEALTHY],
  },
  'a deploy loses index.html': {
    inject: (host, tools) => serve(`${TO_AGENT} ${TO_HEALTH} location / { root ${host.dir}/dist; try_files $uri /index.html; }`)(host, tools),
    code: 0, lines: [/^note: https:\/\/bff-3.example.com: .* it returned 500, although the checks pass/, HEALTHY],
  },
  'the gateway does not implement HEAD': {
    inject: serve(`${TO_AGENT} ${TO_HEALTH} location / { return 501; }`), code: 0, lines: [HEALTHY],
  },
  'the site rejects requests without a User-Agent': {
    inject: serve(`if ($http_user_agent = "") { return 403; } ${TO_GATEWAY} ${TO_AGENT}`), args: AS_BROWSER, code: 0, lines: [HEALTHY],
  },
  'nginx allows only some addresses to read the pool': {
    inject: restrictPool('allow 192.0.2.0/24; deny all;'), code: 0, lines: [new RegExp(`^note: ${DENIED}`), HEALTHY],
  },
  'a browser needs a login for the pool': {
    inject: restrictPool('auth_basic shop; auth_basic_user_file /dev/null;'), args: AS_BROWSER, code: 1, lines: [new RegExp(`^${DENIED}`)],
  },
  "this host's resolver fails": {
    inject: (host) => resolveTo(host, null),
    code: 0, lines: [/^note: \S+ could not be verified from this host \(.*\)\. Check this host's resolver, and the DNS record$/, HEALTHY],
  },
  "the resolver fails for the pool's URL": {
    inject: (host) => resolveTo(host, null), args: AS_BROWSER, code: 1, lines: [/no response .*: check this host's resolver, and the DNS record$/],
  },
  'only the API has CORS': {
    inject: serve(`${TO_AGENT} ${TO_HEALTH} location / { return 401; }`),
    args: AS_BROWSER, code: 0, lines: [/^note: https:\/\/bff-3.example.com: CORS blocks its 401 response to \/glbpctl-doctor/, HEALTHY],
  },
  "nginx serves another group's pool": {
    inject: serve(TO_GATEWAY + pool('api', 'bff-3')), code: 0, lines: [/^note: \S+ it serves the pool of the group api/, HEALTHY],
  },
  'the name of another group has a line break': {
    inject: serve(TO_GATEWAY + pool('a\nb', 'bff-3').replace('\\n', '\\u000a')), code: 0, lines: [/the pool of the group a\?b/, HEALTHY],
  },
  "nginx serves another cluster's pool": {
    inject: serve(TO_GATEWAY + pool('web', 'staging-1')), code: 0, lines: [/^note: \S+ its pool does not list this gateway/, HEALTHY],
  },
  'a browser gets index.html instead of the pool': {
    inject: serve(`${TO_GATEWAY} location /pool { ${INDEX} }`),
    args: AS_BROWSER, code: 1, lines: [/^\S+\/pool\/web: the response is an HTML page, such as the app's index.html, and not a pool.*the agent$/],
  },
  'a browser gets a page of 1.5 MB instead of the pool': {
    inject: serve(`${TO_GATEWAY} location /pool { ${LARGE_INDEX} }`),
    args: AS_BROWSER, code: 1,
    lines: [/^\S+\/pool\/web: the response is an HTML page, .* not a pool/],
  },
  'a browser gets index.html instead of /health': {
    inject: onStandby(serve(`${TO_AGENT} location / { ${INDEX} }`)),
    args: AS_BROWSER, code: 1,
    lines: [/^bff-2: its agent reports a problem/, /^https:\/\/bff-2.example.com\/health: the response is an HTML page/, /CORS blocks \/health/],
  },
  'the gateway has a health page in HTML': {
    inject: onStandby(async (host, tools) => {
      await serve(`${TO_AGENT} location / { ${CORS} ${INDEX} }`)(host, tools);
      host.config.groups[0].checks[0].body = '<title>'; // tells its own agent that the page is intended
      host.writeConfig();
      await attempt(host, 'reload');
    }),
    args: AS_BROWSER, code: 0, lines: [/^note: \S+\/health: the response is an HTML page/, HEALTHY],
  },
  'nginx serves index.html at every unknown path': {
    inject: serve(`${TO_AGENT} location /health { proxy_pass http://127.0.0.1:3000; } location / { ${INDEX} }`),
    args: AS_BROWSER, code: 0, lines: [HEALTHY],
  },
  'both nginx and the agent send the CORS header': {
    inject: serve(`${TO_GATEWAY} location /pool { proxy_pass http://127.0.0.1:8080; ${CORS} }`),
    args: AS_BROWSER, code: 1, lines: [/^https:\/\/bff-3.example.com: CORS blocks \/pool\/web, because it has \S+ twice/],
  },
  'both nginx and the gateway send the CORS header, except at /health': {
    inject: serve(`${TO_AGENT} location /health { proxy_pass http://127.0.0.1:3000; } location / { proxy_pass http://127.0.0.1:3000; ${CORS} }`),
    args: AS_BROWSER, code: 0, lines: [/^note: https:\/\/bff-3.example.com: CORS blocks its 404 response to \S+ because it has \S+ twice/, HEALTHY],
  },
  'the certificate has no subjectAltName': { inject: omitAltName(), args: AS_BROWSER, code: 1, lines: [NO_ALT_NAME] },
  "the certificate's subjectAltName has no host": {
    inject: omitAltName('-addext', 'subjectAltName=email:ops@example.com'), code: 1, lines: [NO_ALT_NAME],
  },
  'a certificate of six days is new': { inject: present({ days: 6 }), args: AS_BROWSER, code: 0, lines: [HEALTHY] },
  "/health returns 500 to browsers, but not to the agent's check": {
    inject: serve(`${TO_AGENT} location / { if ($http_origin) { ${CORS} return 500; } proxy_pass http://127.0.0.1:3000; }`),
    args: AS_BROWSER, code: 0, lines: [/^note: https:\/\/bff-3\S+\/health: it returned 500, so pages avoid this gateway/, HEALTHY],
  },
  "the pool's URL ends with a slash": { args: [`${AS_BROWSER[0]}/`, ...AS_BROWSER.slice(1)], code: 0, lines: [HEALTHY] },
  "the gateway's URL ends with a slash": {
    async inject(host, tools) {
      await serve(`merge_slashes off; ${TO_AGENT} ${TO_HEALTH} location / { ${INDEX} }`)(host, tools);
      await publish(({ groups: [group] }) => group.url += '/')(host);
    },
    args: AS_BROWSER, code: 0, lines: [HEALTHY],
  },
  'http.url ends with /pool': { inject: publishPoolTwice, code: 1, lines: [/has \/pool twice: end that agent's http.url before \/pool/] },
  'http.url ends with /pool, and nginx strips that prefix': {
    async inject(host, tools) {
      await serve(`${TO_GATEWAY} location /pool/ { proxy_pass http://127.0.0.1:8080/; }`)(host, tools);
      await publishPoolTwice(host);
    },
    code: 0, lines: [HEALTHY],
  },
  'gateway.json was edited and has a syntax error': {
    inject: (host) => writeFileSync(host.file, '{\n  "node": "bff-3"\n  "secret": 1\n}'),
    code: 1, lines: [/^this host: \/\S+\/bff-3\/gateway.json:3:10 has a syntax error, so the agent would fail at its next start: .*check-config \/\S+ /],
  },
};

// These get their own hosts. The probes that an earlier row has requested would find the fault, even if this doctor requested none.
const FOUND_BY_PROBES = {
  'port 443 was closed a moment ago': {
    inject: (host) => dropIncoming(host, 'tcp dport 443'), code: 1, lines: [/the checks pass, but \S+ has stopped responding/],
  },
  "another host's port 443 was closed a moment ago, and probes wait 2 s": {
    timers: { witness_timeout_ms: 2000 },
    inject: onStandby((host) => dropIncoming(host, 'tcp dport 443')), code: 1, lines: [/no check has taken bff-2 out, but \S+ has stopped responding/],
  },
};

async function assertDiagnosis(cluster, tools, { inject, args = [], code, lines }) {
  const host = cluster.hosts[2];
  await inject?.(host, tools);
  const result = await attempt(host, 'doctor', ...args);
  const printed = result.output.trimEnd().split('\n');
  assert.deepEqual([result.code, printed.length], [code, lines.length], result.output);
  lines.forEach((line, i) => assert.match(printed[i], line));
  assert.doesNotMatch(result.output, /secret/);
}

describe('doctor', SIDE_BY_SIDE, () => {
  const sharedTest = shareHosts();
  for (const [name, incident] of Object.entries(INCIDENTS)) sharedTest(name, (cluster, tools) => assertDiagnosis(cluster, tools, incident));

  for (const [name, incident] of Object.entries(FOUND_BY_PROBES)) {
    const withTimers = (config, i) => {
      patch(config, i);
      if (incident.timers) config.groups[0].timers = incident.timers;
    };
    consumerTest(name, { ...OPTIONS, patch: withTimers }, async (cluster, tools) => {
      await start(cluster, tools);
      await assertDiagnosis(cluster, tools, incident);
    });
  }
});
