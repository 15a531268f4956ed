// The steps of docs/modes/entry.md that prepare a host. tests/system/entry tests the runners and their programs.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codeBlock } from '../../support/manual.mjs';
import { readPage } from '../../support/markdown.mjs';
import { eventually } from '../../support/wait.mjs';
import { bootHosts, followSetup, pasteAndSucceed } from './first-page.mjs';
import { Site } from './site.mjs';

const page = readPage('docs/modes/entry.md');

test("the check names the hosts that have not run the floating IP's unit", async (t) => {
  const site = new Site();
  t.after(() => site.remove());
  const [bff1, bff2] = await bootHosts(site, 3);
  const [, command] = /^ExecStart=(.*)/m.exec(codeBlock('floating-ip-unit'));
  await Promise.all([bff1, bff2].map((host) => host.root.run(command)));
  const output = await pasteAndSucceed(site, codeBlock('floating-ip-check'));
  assert.match(output, /^(lo .* 203\.0\.113\.10\/32 *\n){2}bff-3 lacks the floating IP\n$/);

  await site.network.router.ip('route add 203.0.113.10 via 10.0.0.2');
  assert.equal(await site.network.client.run('curl', '-sSf', '--noproxy', '*', 'http://203.0.113.10:3000/api/host'), 'bff-2');
});

test('after the setup for a cloud, the example of the label ip publishes the address in /etc/default/glbpd', async (t) => {
  const site = new Site();
  t.after(() => site.remove());
  const [host] = await bootHosts(site, 3);
  await followSetup(site, page.spans.find((span) => span.startsWith('--address')));

  const recipe = page.section('DNS records');
  const config = await host.root.run('cat /etc/glbpd/gateway.json');
  await host.root.save(config.replace('"web"', () => `"web", ${codeBlock('dns-records-label')}`), '/etc/glbpd/gateway.json');
  await host.root.save(recipe.spans.find((span) => span.startsWith('PUBLIC_IP=')), '/etc/default/glbpd');
  await host.root.run('systemctl stop glbpd');
  host.startAgent();
  await eventually(async () => assert.deepEqual((await host.pool()).gateways.find(({ id }) => id === host.name).labels, { ip: '192.0.2.1' }));
});
