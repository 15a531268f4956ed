// Runs a site on one host, first as its owner wrote it and then with glbpd, and compares the two.
import assert from 'node:assert/strict';
import { exec } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { codeBlock } from '../../../support/manual.mjs';
import { withSiteNames } from '../../../support/nginx.mjs';
import { Site } from '../lib/site.mjs';
import { createBff } from './bff.mjs';
import { send, survey } from './requests.mjs';
import { PROXY_PARAMS } from './site-file.mjs';
import { addInclude, HOST_STEPS } from './steps.mjs';

/** The lines that the page's grep command lists for the running nginx. It must not block the BFFs of concurrent trials. */
async function listLines({ site, nginxFile }) {
  const command = withSiteNames(codeBlock('setup-client-list-nginx'), site.id).replace('ssh bff-1 sudo nginx', `nginx -e stderr -q -c ${nginxFile}`);
  return (await promisify(exec)(command)).stdout;
}

/** The response to a write at the site's own name. A visit has ended the BFF, so nginx cannot deliver it. */
const writeInOutage = (site, login) => send(`${site.url}/api/cart`, { method: 'POST', headers: { Origin: site.url, ...login } });

/** Resolves with what the site does without glbpd. nginx is restarted to reset its rate limits and caches. */
async function runControl(host, { file, login, socket, before = {}, read = 200 }, visit) {
  const { site } = host;
  await host.startBff();
  await host.startNginx(file, null);
  const lines = await listLines(host);
  const responses = await survey(site, login);
  for (const [name, status] of Object.entries(before)) assert.equal(responses[name].status, status, name);

  await host.startNginx(file, null);
  const { app } = await visit({ site, origin: site.url, login, socket });
  assert.deepEqual([app.read.status, app.redirect.status], [read, read]);
  assert.equal(app.socket, socket);
  if (read === 200) {
    assert.match(app.write.body, /"PUT".*"session=alice".*"north"/);
    assert.deepEqual([app.read.etag, app.write.status, app.conflict.status], ['"7"', 200, 412]);
  }
  return { lines, responses, app, outage: await writeInOutage(site, login) };
}

/** The status of /health, requested as the check does. */
const healthStatus = async (host, url) => (await send(url, { headers: { Host: new URL(host.url).host } })).status;

/** The page's doctor may object only to the host being alone. */
async function assertDoctorIsQuiet(host) {
  const [, args] = /glbpctl (doctor.*)/.exec(withSiteNames(codeBlock('setup-client-doctor'), host.site.id));
  const { output } = await host.ctl(...args.split(' '));
  assert.deepEqual(output.trim().split('\n').filter((line) => !/^note:|: no peers:|: no other agent found:/.test(line)), []);
}

/** The internal location leads to all of the agent's routes, so neither a request nor an owner's rewrite may reach it. */
async function assertAgentIsClosed({ url, site }) {
  for (const target of [`${site.url}/glbpd-agent/pool/web`, `${site.url}/zh/glbpd-agent/pool/web`, `${url}/zh/glbpd-agent/pool/web`]) {
    const { headers } = await send(target);
    assert.deepEqual(headers.filter((line) => line.startsWith('GLBP-')), [], `the agent is closed at ${target}`);
  }
}

async function assertCheckFollowsBff(host, url) {
  host.isUnready = true;
  assert.equal(await healthStatus(host, url), 503, 'a BFF\'s 503 arrives at the check');
  await host.untilInRotation(false);
  host.isUnready = false;
  await host.untilInRotation(true);

  await host.bff.end();
  assert.equal(await healthStatus(host, url), 502, 'a dead BFF fails the check');
  await host.untilInRotation(false);
}

/** The message names the first part that differs, so that a row can state which failure it expects. */
function assertSameVisit(actual, expected) {
  const assertSame = (what, part) => assert.deepEqual(part(actual), part(expected),
    `${what}: ${JSON.stringify({ actual: part(actual), expected: part(expected) }, null, 1)}`);
  assertSame('the browser gets the same statuses at a gateway', ({ app, routes }) =>
    [routes, app.read.status, app.write.status, app.internal.status]);
  assertSame('the BFF gets the same headers', ({ app }) => [app.read.body, app.write.body]);
  assertSame('the page follows the redirect', ({ app }) => app.redirect);
  assertSame('the browser gets the same at a gateway', (all) => all);
}

/** Tries a row of table.mjs with its routine steps, and then `ownSteps`. `visit` comes from startBrowser(). */
export async function tryShape(t, shape, ownSteps, visit) {
  const steps = [...shape.routine ?? HOST_STEPS, ...ownSteps];
  const site = new Site(t, { size: 1, app: createBff(shape.bff) });
  const [host] = site.hosts;
  const checkAddress = shape.checkAddress?.(host) ?? host.address;
  const file = checkAddress === host.address ? shape.file : shape.file.replace('root ', `listen ${checkAddress}:443 ssl; $&`);
  writeFileSync(join(site.root, 'passwords'), 'alice:{PLAIN}secret\n');
  writeFileSync(join(site.root, 'proxy_params'), PROXY_PARAMS);
  const control = await runControl(host, { ...shape, file }, visit);
  for (const { listed } of steps.filter((step) => step.listed)) assert.match(control.lines, listed);

  const startAdopted = () => host.startNginx(
    steps.reduce((text, step) => step.site?.(text) ?? text, addInclude(file)),
    (shipped, name) => steps.reduce((text, step) => step.shipped?.(text, name) ?? text, shipped),
  );
  await host.startBff();
  await startAdopted();
  assert.deepEqual(await survey(site, shape.login), control.responses);

  // The survey has used up the site's rate limit, if it has one.
  const url = `https://${checkAddress}/health`;
  assert.equal(await healthStatus(host, url), 200, 'a healthy BFF passes the check');
  host.startAgent((config) => ({ ...config, groups: config.groups.map((group) => ({ ...group, checks: [{ ...group.checks[0], url }] })) }));
  await host.untilInRotation(true);
  const { headers } = await send(`${host.url}/pool/web`);
  assert.match(headers.filter((line) => line.startsWith('Cache-Control')).join(), /max-age=1,/, 'the pool is cached for a second only');
  await assertAgentIsClosed(host);
  await assertDoctorIsQuiet(host);
  await assertCheckFollowsBff(host, url);

  await host.startBff();
  await startAdopted();
  await host.untilInRotation(true);
  const actual = await visit({ ...shape, site, origin: host.url });
  assertSameVisit(actual, { app: control.app, routes: { stream: 'pool', pool: 200, probe: 200 } });
  assert.deepEqual(await writeInOutage(site, shape.login), control.outage);
}
