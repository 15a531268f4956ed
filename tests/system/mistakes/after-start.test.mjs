// A site with the client's files by hand follows docs/modes/setup.md, while its deployed pages keep working.
// doctor's remedies for its proxy keep them working too.
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { sleep } from '../../support/cluster/sh.mjs';
import { AGENT_FILE, BFF_BY_HAND } from '../../support/https-setup.mjs';
import { withCertificate } from '../../support/nginx.mjs';
import { eventually } from '../../support/wait.mjs';
import { paste, pasteAndSucceed } from '../recipes/first-page.mjs';
import { hostsBehindAddress, RELOAD, servesAtOldAddresses, setUp, trial, untilDiagnosed } from './trial.mjs';

/** @typedef {import('../recipes/site.mjs').Site} Site */

const ORIGIN = 'https://shop.example.com';
const SITE_FILE = '/etc/nginx/conf.d/shop.conf';

/** It allows the page's origin, as the BFF of docs/tutorial.md does, and responds with the headers that `trust proxy` reads. */
const BFF = `http.createServer((request, response) => request.resume().on('end', () => {
  response.setHeader('Access-Control-Allow-Origin', '${ORIGIN}');
  response.end(request.url === '/api/host' ? os.hostname() : request.headers['x-forwarded-proto'] + ' ' + request.headers['x-forwarded-for']);
})).listen(3000, '127.0.0.1')`;

const CERTIFICATE = ['/etc/ssl/shop/cert.pem', '/etc/ssl/shop/key.pem'];
const CERTIFY_ALL_NAMES = `install -d /etc/ssl/shop; cd /etc/ssl/shop
  openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -days 90 -subj /CN=shop.example.com \
    -addext 'subjectAltName=DNS:shop.example.com,DNS:*.shop.example.com' -CA /run/logs/ca.crt -CAkey /run/logs/ca.key -keyout key.pem -out cert.pem`;

/** Leaves what docs/https.md leaves, beside a block that serves only the page. */
async function buildStartSite(host) {
  await host.stopGateway();
  await host.root.save(BFF, '/run/bff.js');
  host.bff = host.root.start('bff', 'echo $$ >/run/bff.pid; exec node -e "$(cat /run/bff.js)"');
  await host.root.run(`${CERTIFY_ALL_NAMES}; sed -i '/location .api/d' ${SITE_FILE}`);
  await host.root.run(`cp '${resolve('deploy/install/nginx/glbpd-errors.conf')}' /etc/nginx`);
  await host.root.save(withCertificate(BFF_BY_HAND, ...CERTIFICATE), '/etc/nginx/conf.d/bff.conf');
  await host.install();
  await host.root.save(AGENT_FILE, '/etc/glbpd/gateway.json');
}

async function startAgents(site) {
  site.share('upload', 'x'.repeat(1_100_000));
  await site.each(({ root }) => root.run('systemctl enable --now glbpd'));
  await site.each((host) => host.untilWeights([100, 100, 100]));
}

/**
 * A request of the page to a host's name. Resolves with the response's headers and body.
 * @param {Site} site
 * @param {number} number
 * @param {string} path
 * @param {string} [options]
 * @returns {Promise<string>}
 */
async function request(site, number, path, options = '') {
  const url = `https://bff-${number}.shop.example.com${path}`;
  return (await paste(site, `curl -sSi -m 20 --path-as-is -H 'Origin: ${ORIGIN}' --connect-to ::10.0.0.${number}: ${options} '${url}'`)).output;
}

/** A browser could read the response, which has this body. */
function assertReadable(response, body, version = '2') {
  assert.ok(response.startsWith(`HTTP/${version} 200`), response);
  assert.equal(response.match(/^access-control-allow-origin: (\*|https:\/\/shop\.example\.com)\r$/gim)?.length, 1, response);
  assert.match(response, body);
}

/** What a deployed page needs of each host: the pool at its old URL, and an upload above nginx's default limit. */
async function usePage(site, version = '2') {
  const options = `--http${version} -H Expect:`;
  for (const { number } of site.hosts) {
    assertReadable(await request(site, number, '/pool/web', options), /"url": ?"https:\/\/bff-2\.shop\.example\.com"/, version);
    assertReadable(await request(site, number, '/api/orders', `${options} --data-binary @${site.dir}/upload`), /\nhttps 10\.9\.0\.1$/, version);
  }
}

/**
 * Uses the page before, during and after the action. During the action it uses HTTP/1.1. An nginx that reloads refuses a new HTTP/2
 * connection with GOAWAY, before it has read a request. A browser then connects again, but curl fails.
 */
async function whileInUse(site, action) {
  let isOver = false;
  await usePage(site);
  async function keepUsing() {
    for (; !isOver; await sleep(200)) await usePage(site, '1.1');
    await usePage(site);
  }
  await Promise.all([keepUsing(), action().finally(() => { isOver = true; })]);
}

const OWN_BLOCK = withCertificate(BFF_BY_HAND, ...CERTIFICATE).replace('listen 443', 'server_name shop.example.com; listen 80; $&')
  .replace('location / {', "location / { default_type text/html; return 200 '<!doctype html><title>shop</title>'; } location /api/ {");

async function buildInOwnBlock(host) {
  await buildStartSite(host);
  await host.root.run('rm /etc/nginx/conf.d/bff.conf');
  await host.root.save(OWN_BLOCK, SITE_FILE);
}

trial('a site with the files by hand gets the address, and loses no request', { before: buildInOwnBlock }, async (hosts, site) => {
  const agentPids = () => site.each(({ root }) => root.run('cat /run/glbpd.pid'));
  await startAgents(site);
  const pids = await agentPids();

  await whileInUse(site, async () => {
    assert.match(await setUp(hosts, { key: null }), /^nothing is wrong$/m);
    assert.match(await pasteAndSucceed(site, `curl -fsS --connect-to ::10.0.0.101: ${ORIGIN}/`), /<title>shop/);
  });

  assert.deepEqual(await agentPids(), pids);
  await servesAtOldAddresses(site);
  await eventually(async () => assert.deepEqual(await hostsBehindAddress(site), ['bff-1', 'bff-2', 'bff-3']));
  const check = `ssh bff-1 sudo glbpctl doctor https://bff-1.shop.example.com/pool/web --origin ${ORIGIN}`;
  await untilDiagnosed(async () => assert.match(await pasteAndSucceed(site, check), /^nothing is wrong$/m));
  for (const path of ['/nginx/web?addresses', '/pool/web/../../nginx/web?addresses', '/v1/health/service/../../../pool/web'])
    assert.doesNotMatch(await request(site, 1, path), /10\.0\.0\./, path);
  assert.match((await paste(site, 'curl -sS http://10.0.0.1:8080/pool/web')).output, /^curl: \(7\)/);

  await hosts[0].bff.end();
  assert.match(await request(site, 1, '/api/orders', '-X POST'), /^glbp-unsent: POST \/api\/orders\r$/m);
});

/** [finding, mistake, remedy], as sed scripts for bff.conf. */
const PROXY_MISTAKES = [
  [/is not a pool .* let the web server proxy it there/, '/location = .pool/d', '/location \\/ /i location = /pool/web { proxy_pass http://127.0.0.1:8080; }'],
  [/access is denied .* let browsers request this path/, 's/location = .pool.web {/& deny all;/', 's/deny all;/allow all; &/'],
  [/twice: let only the web server or the program behind it send that/,
    `s|location = .pool.web {|& add_header Access-Control-Allow-Origin ${ORIGIN};|`, 's/add_header/proxy_hide_header Access-Control-Allow-Origin; &/'],
];

trial("doctor's remedies for the pool's route keep the site working", { before: buildStartSite }, async ([host], site) => {
  const edit = (script) => host.root.run(`sed -i '${script}' /etc/nginx/conf.d/bff.conf; ${RELOAD}`);
  const doctor = async () => (await host.root.attempt(`glbpctl doctor https://bff-1.shop.example.com/pool/web --origin ${ORIGIN}`)).output;
  await startAgents(site);
  for (const [finding, mistake, remedy] of PROXY_MISTAKES) {
    await edit(mistake);
    assert.match(await doctor(), finding);
    await edit(remedy);
    await untilDiagnosed(async () => assert.match(await doctor(), /^nothing is wrong$/m));
    await usePage(site);
  }
});
