// A site that followed the setup of 0.6.0 keeps working, and the steps of "Upgrading to 0.7.0" close what that setup opened.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { block, change } from './lib/page.mjs';
import { Site } from './lib/site.mjs';
import { createBff } from './shapes/bff.mjs';
import { startBrowser } from './shapes/browser.mjs';
import { send } from './shapes/requests.mjs';
import { addInclude, useActuator } from './shapes/steps.mjs';

// The owner had closed two prefixes, and the BFF serves the page too. It stands in for Spring Boot with base-path=/.
const OLD_FILE = change(readFileSync(new URL('shop-0.6.0.conf', import.meta.url), 'utf8'), /location \/ \{.*?\}/s,
  'location /api/internal/ { deny all; } location /actuator { deny all; } location / { proxy_pass http://127.0.0.1:3000; }');

/** Removes each paragraph that 0.6.0 marked with ADD, and restores the line that it marked with CHANGE. */
const undoMarkedChanges = (config) => change(change(config, /^( *)# ADD.*\n(\1.+\n)+/gm, ''), /# CHANGE: was "(.*)"\n.*/, '$1 {');

const statuses = (host, paths) => Promise.all(paths.map(async (path) => (await send(host.url + path)).status));

test('a site with the nginx file of 0.6.0', async (t) => {
  const site = new Site(t, { app: createBff() });
  const [first] = site.hosts;
  await Promise.all(site.hosts.flatMap((host) => [host.startBff(), host.startNginx(OLD_FILE, null)]));
  for (const host of site.hosts) host.startAgent();
  await site.untilOnlyOut();

  await t.test('passes doctor, and has the open route that the upgrade steps describe', async () => {
    assert.match(await site.run(block(5, site.id, 'doctor')), /nothing is wrong/);
    assert.deepEqual(await statuses(first, ['/api/internal/users']), [200]);
  });

  await t.test('serves the client, and loses the weight of a dead BFF', async (step) => {
    const visit = await startBrowser(step);
    const { app, routes } = await visit({ site, origin: first.url });
    assert.deepEqual(routes, { stream: 'pool', pool: 200, probe: 200 });
    assert.deepEqual([app.read.status, app.outage], [200, 502]);
    assert.match(app.write.body, /"PUT".*"session=alice".*"north"/);
    await site.untilOnlyOut(first);
    await first.startBff();
    await site.untilOnlyOut();
  });

  await t.test('upgrades one drained host while the others keep the old file', async () => {
    await first.run('glbpctl drain all --wait');
    first.healthPath = '/actuator/health';
    assert.deepEqual(await statuses(first, ['/health']), [404], 'Spring\'s setting cannot change without nginx');
    await first.startNginx(addInclude(undoMarkedChanges(OLD_FILE)), useActuator.shipped);
    assert.deepEqual(await statuses(first, ['/api/internal/users', '/actuator/env', '/api/orders', '/health']), [403, 403, 200, 200]);
    await first.run('glbpctl undrain all --wait');
    await site.untilOnlyOut();
    await first.run(`glbpctl doctor ${first.url}/pool/web --origin ${site.url}`);
  });
});
