// Tests the restrictions of the HTTPS setup, and follows the steps of docs/security.md for a second key.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codeBlock, codeBlocks } from '../../support/manual.mjs';
import { readPage } from '../../support/markdown.mjs';
import { eventually } from '../../support/wait.mjs';
import { pasteAndSucceed } from './first-page.mjs';
import { visit } from './node-app.mjs';
import { replace } from './page.mjs';
import { Site } from './site.mjs';
import { bootPlainHosts, deployBff } from './start-hosts.mjs';
import { addProxy, assertAddressesHidden, readHttps } from './start-https.mjs';
import { Reader } from './start-reader.mjs';

const page = readPage('docs/security.md');

/** Replaces `auth` in the host's file with that line of the page. */
async function setAuth({ root }, line) {
  const file = await root.run('cat /etc/glbpd/gateway.json');
  assert.match(file, /"auth": .*\}/);
  await root.save(file.replace(/"auth": .*\}/, line.trim()), '/etc/glbpd/gateway.json');
}

test('the first key is copied with the commands of a rotation, which run below', () => {
  const [first, next] = codeBlocks('first-key-copy', 'rotate-copy-key');
  assert.equal(first, next.replaceAll('key-2', 'key'));
});

async function followRotation(site) {
  const section = page.section('Rotate the key');
  const [afterAdding, showStatus, afterRemoving] = section.spans.filter((span) => span.startsWith('sudo glbpctl '));
  const signsWithNewKey = section.spans.find((span) => span.startsWith('signs with '));
  const [bothKeys, newKey] = codeBlocks('rotate-both-keys', 'rotate-new-key');
  const runOn = ({ name }, command) => pasteAndSucceed(site, `ssh ${name} ${command}`);
  const untilShown = (host, text) => eventually(async () => {
    const status = await runOn(host, showStatus);
    assert.ok(status.includes(text), status);
  });

  await pasteAndSucceed(site, codeBlock('rotate-copy-key'));
  for (const host of site.hosts) {
    if (host.name === 'bff-3') await untilShown(site.hosts[0], codeBlock('rotate-warning').trim());
    await setAuth(host, bothKeys);
    await runOn(host, afterAdding);
  }
  await site.each((host) => untilShown(host, signsWithNewKey));
  for (const host of site.hosts) {
    await setAuth(host, newKey);
    await runOn(host, afterRemoving);
  }
}

test('Security', { timeout: 180_000 }, async (t) => {
  const site = new Site();
  t.after(() => site.remove());
  await bootPlainHosts(site);
  const [reader, https] = [new Reader(site), readHttps()];
  await deployBff(site, https.bff);
  await addProxy(reader, https, 'nginx');
  await site.each((host) => host.install());
  reader.saveConfig(https.config);
  await reader.paste(https.agentsLoop);
  const [bff1, bff2, bff3] = site.hosts;

  await t.test('url_allow admits the three gateways', () => eventually(async () => {
    const { gateways } = JSON.parse(await bff1.root.run('curl -sSf https://bff-2.shop.example.com/pool/web'));
    assert.deepEqual(gateways.map(({ weight }) => weight), [100, 100, 100]);
  }));

  await t.test("the client's allow admits them, and a pattern for another domain does not", async () => {
    const visitWith = (host, line) => visit(host, `import { createGlbp } from 'glbp-client'
      export const glbp = createGlbp({ ${https.clientLines} ${line} sharedSessions: true })
      glbp.start()`, { users: 1, requests: 1 });
    const [[response]] = await visitWith(bff1, https.allowLine);
    assert.match(response, /Cannot GET \/api\/host/, 'Express got the request');
    await assert.rejects(visitWith(bff2, replace(https.allowLine, 'example.com', 'example.org')), /\ballow\b/);
  });

  await t.test('doctor accepts the URL that the guide and the runbook give it', async () => {
    const command = codeBlock('doctor-from-outside');
    assert.equal(codeBlock('runbook-doctor'), command);
    await eventually(async () => assert.match(await bff1.root.run(command), /^nothing is wrong$/m));
  });

  await t.test('the second key reaches the other host, and only the agent can read it', async () => {
    await pasteAndSucceed(site, codeBlock('compromise-new-key'));
    const [original, copy] = await Promise.all([bff1, bff2].map((host) => host.shell('glbpd').run('cat /etc/glbpd/key-2')));
    assert.match(original, /^\S{32,}\n$/);
    assert.equal(copy, original);
    assert.equal(await bff2.root.run('stat -c "%U %a" /etc/glbpd/key-2'), 'glbpd 400\n');
  });

  await t.test('a rotation loses no agent, and ends the old key', async () => {
    await site.each(({ root }) => root.run('rm -f /etc/glbpd/key-2'));
    const oldFile = await bff3.root.run('cat /etc/glbpd/gateway.json');
    await followRotation(site);
    await site.each(({ root }) => eventually(async () => assert.match(await root.run('glbpctl doctor'), /^nothing is wrong$/m)));
    await site.each(async ({ root }) => assert.doesNotMatch(await root.run('journalctl -u glbpd -o cat'), /is lost|BADAUTH/));

    await bff3.root.save(oldFile, '/etc/glbpd/gateway.json');
    await bff3.root.run('glbpctl reload');
    await eventually(async () => assert.match((await bff1.root.attempt('glbpctl doctor')).output, /datagrams from 10\.0\.0\.3 are rejected/));
  });

  // This comes last, because doctor reports the refused export.
  await t.test('only the admin address reveals the private addresses', async () => {
    await assertAddressesHidden(reader);
    const status = await bff2.root.run('curl -s -o /dev/null -w "%{http_code}" "http://127.0.0.1:8080/nginx/web?addresses"');
    assert.equal(status, '404');
    await eventually(async () => assert.match(await bff2.root.run('glbpctl status --json'), /export_refused/));
    await eventually(async () => assert.match(await bff2.root.run('curl -sSf "http://127.0.0.1:8081/nginx/web?addresses"'), /10\.0\.0\.1:443/));
  });
});
