// Follows an incident of docs/runbook.md on real agents.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from '../../support/wait.mjs';
import { Recipe, shows } from './page.mjs';
import { PLAIN_CONFIG, Site } from './site.mjs';

const TITLE = '`/health` passes, but the app is broken or slow on one host';

test(TITLE, { timeout: 180_000 }, async (t) => {
  const [incident, site] = [new Recipe(TITLE, 'runbook.md'), new Site()];
  t.after(() => site.remove());
  const config = PLAIN_CONFIG.replace('"name": "web"', '$&, "url": "http://${HOSTNAME}.shop.example.com:3000"');
  const [bff1, bff2, bff3] = await site.install(config);
  await site.start();
  await site.each((host) => host.untilWeights([100, 100, 100]));
  const loop = incident.take('compare-hosts');
  const shown = incident.take('compare-hosts-output').replaceAll(/https:(\S+)/g, 'http:$1:3000').trim().split('\n');

  await bff2.root.run('echo 401 >/run/api');
  await eventually(async () => assert.match(await bff2.root.run('glbpctl doctor'), /nothing is wrong/));
  const printed = await bff1.root.run(loop);
  assert.ok(shows(printed, shown), printed);

  // A reader's shell goes on after curl's timeout.
  await bff2.root.run('echo 500 >/run/api');
  await bff3.root.run('echo 0 >/run/api');
  const { output } = await bff1.root.attempt(`set +e; ${loop}`);
  assert.deepEqual(output.trim().split('\n').sort().map((line) => line.split(' ')[1]), ['200', '500', '000']);
  await bff1.untilWeights([100, 100, 100]);

  // The deeper check takes out the two broken gateways, and keeps the healthy one.
  const checks = incident.spans.find((span) => span.startsWith('"checks": ['));
  await site.each(async (host) => {
    await host.root.save(config.replace('"name": "web"', `$&, ${checks}`));
    await host.root.run('glbpctl reload');
  });
  await bff1.untilWeights([100, 0, 0]);
  await bff1.root.run('echo 500 >/run/api');
  await bff1.untilWeights([0, 0, 0]);
});
