// Checks that pass although the gateway is dead: doctor says so while all is well, and neither an alert nor a weight changes.
import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe } from 'node:test';
import { consumerTest, nginxConfig } from '../../support/cluster/consumers.mjs';
import { writeKey } from '../../support/cluster/faults.mjs';
import { attempt } from '../../support/cluster/installed.mjs';
import { ip4 } from '../../support/cluster/net.mjs';
import { untilMatch } from '../../support/cluster/operator.mjs';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { until } from '../../support/wait.mjs';

const PAGE = '<!doctype html>\n<html lang="en"><head><title>Shop</title></head><body><div id="app"></div></body></html>\n';
const PATIENT = { interval_ms: 200, timeout_ms: 2000 };
const HEALTHY = { code: 0, output: 'nothing is wrong\n' };

const OPTIONS = {
  n: 2, spare: 0, period: 500, hello: 500, hold: 2000,
  patch: (config) => Object.assign(config, { auth: { keys: [{ id: 1, file: writeKey(join(config.state_dir, '..'), 1, 'shared') }] } }),
};

/** The usual server of a Vue site. `more` takes effect at the next start or SIGHUP. */
function configureSite(tools, more = '') {
  const root = join(tools.dir, 'dist');
  mkdirSync(root, { recursive: true });
  writeFileSync(join(root, 'index.html'), PAGE);
  chmodSync(join(tools.dir, '..'), 0o755); // for nginx's workers
  return nginxConfig(tools, 'site', `server {
    listen 80; root ${root}; default_type text/html;
    location / { try_files $uri /index.html; }
    location /api/ { proxy_pass http://127.0.0.1:3000; }
    ${more}
  }`);
}

async function startSite(tools, host, more) {
  const nginx = tools.startOn(host.i, ['nginx', '-c', configureSite(tools, more)]);
  await until('nginx', async () => (await host.get('/', { port: 80 })).code === 200);
  return nginx;
}

/** Returns once all of the new checks pass. */
async function useChecks(host, checks, settings = {}) {
  Object.assign(host.config.groups[0], { checks }, settings);
  host.writeConfig();
  assert.equal((await attempt(host, 'reload')).code, 0);
  const passing = async () => (await host.status()).groups[0].checks.filter(({ up }) => up).map(({ name }) => name).join();
  await untilMatch(passing, new RegExp(`^${checks.map(({ name }) => name).join()}$`));
}

const weightOf = async (host, other) => String((await other.status()).groups[0].gateways.find(({ node }) => node === host.name).weight);

describe('checks that cannot fail', SIDE_BY_SIDE, () => {
  consumerTest('doctor reports a health route that falls through to index.html, until it is routed', OPTIONS, async ({ hosts: [host, other] }, tools) => {
    const nginx = await startSite(tools, host);
    await useChecks(host, [{ name: 'site', url: '/health', ...PATIENT }], { url: `http://${ip4(host.i)}` });
    assert.deepEqual(await attempt(host, 'doctor'), {
      code: 1,
      output: 'web: the check site gets an HTML page, so it may pass while the gateway is down: route its path to the gateway\'s health route, '
        + 'in nginx with a location of its own; if the page is intended, set the check\'s body to a text from it\n',
    });
    assert.deepEqual((await host.status()).conditions.map(({ code, warning }) => [code, warning]), [['check_gets_page', false]]);
    assert.match((await host.get('/metrics', { port: 8081 })).body, /^glbp_warnings 0$/m);
    assert.equal(await weightOf(host, other), '100');
    assert.deepEqual(await attempt(other, 'doctor'), { code: 1, output: `${host.name}: its agent reports a problem: run glbpctl doctor on that host\n` });

    configureSite(tools, 'location = /health { proxy_pass http://127.0.0.1:3000; }');
    nginx.kill('SIGHUP');
    await untilMatch(async () => (await attempt(host, 'doctor')).output, /^nothing is wrong\n$/);
    host.bff.kill('SIGKILL');
    await untilMatch(() => weightOf(host, other), /^0$/);
  });

  consumerTest('a page that is asked for, or HTML that is no page, is no finding', OPTIONS, async ({ hosts: [host] }, tools) => {
    await startSite(tools, host, 'location = /ok { return 200 "ok"; } location = /fragment { return 200 "<p>ok</p>"; }');
    const checks = [{ url: '/' }, { url: '/?probe=1' }, { url: '/index.html' }, { url: '/health', body: '<title>Shop' }, { url: '/ok' },
      { url: '/fragment' }, { url: '/api/who' }];
    await useChecks(host, checks.map((check, i) => ({ name: `site${i}`, ...check, ...PATIENT })), { url: `http://${ip4(host.i)}` });
    assert.deepEqual(await attempt(host, 'doctor'), HEALTHY);
  });

  consumerTest('doctor notes that a program has replaced the default check, and objects if only a file has', OPTIONS, async ({ hosts: [host] }) => {
    const disk = { name: 'disk', exec: ['/bin/true'], ...PATIENT };
    const flag = { name: 'flag', file: join(host.dir, 'drain'), drain: true };
    await useChecks(host, [disk, flag]);
    const { code, output } = await attempt(host, 'doctor');
    assert.match(output, /^note: web: no check requests the gateway, .* add \{ "url": "\/health" \}$/m);
    assert.equal(code, 0, output);

    await useChecks(host, [flag]);
    const fileOnly = await attempt(host, 'doctor');
    assert.match(fileOnly.output, /^web: no check covers port 3000/);
    assert.equal(fileOnly.code, 1);

    await useChecks(host, [disk, { name: 'health', url: '/health', ...PATIENT }]);
    assert.deepEqual(await attempt(host, 'doctor'), HEALTHY);
  });
});
