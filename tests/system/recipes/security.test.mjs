// Adds the settings of docs/security.md to the HTTPS file of docs/start.md, and runs that page's commands for a second key.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readPage } from '../../support/markdown.mjs';
import { eventually } from '../../support/wait.mjs';
import { pasteAndSucceed } from './first-page.mjs';
import { Site } from './site.mjs';
import { bootPlainHosts, deployBff } from './start-hosts.mjs';

const page = readPage('docs/security.md');

const BFF = `import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import cors from 'cors';
import express from 'express';
const app = express().use(cors({ origin: 'https://shop.example.com', credentials: true, maxAge: 7200 }));
app.get('/health', (request, response) => response.sendStatus(200));
createServer({ cert: readFileSync('cert.pem'), key: readFileSync('key.pem') }, app).listen(3000);`;

test('Security', { timeout: 180_000 }, async (t) => {
  const site = new Site();
  t.after(() => site.remove());
  await bootPlainHosts(site);
  await deployBff(site, BFF);
  const file = readPage('docs/start.md').section('Serve an HTTPS page').code({ containing: '// gateway.json' });
  await site.each(async (host) => {
    await host.install();
    await host.root.save(file.replace('{\n', `{\n${page.intro.code({ language: 'json' })}`), '/etc/glbpd/gateway.json');
    await host.root.run(`install -o glbpd -m 0400 ${site.dir}/admin/*.pem /etc/glbpd; systemctl restart glbpd`);
  });
  const [bff1, bff2] = site.hosts;

  await t.test('url_allow admits the three gateways', () => eventually(async () => {
    const { gateways } = JSON.parse(await bff1.root.run('curl -sSf https://bff-2.example.com:8443/pool'));
    assert.deepEqual(gateways.map(({ weight }) => weight), [100, 100, 100]);
  }));

  await t.test('only the admin address reveals the private addresses', async () => {
    const status = await bff1.root.run('curl -s -o /dev/null -w "%{http_code}" "https://bff-2.example.com:8443/nginx/web?addresses"');
    assert.equal(status, '404');
    await eventually(async () => assert.match(await bff2.root.run('curl -sSf "http://127.0.0.1:8081/nginx/web?addresses"'), /10\.0\.0\.1:3000/));
  });

  await t.test('doctor accepts the URL that the guide and the runbook give it', async () => {
    const command = readPage('docs/guide.md').section('What doctor checks').code();
    assert.equal(readPage('docs/runbook.md').intro.code({ language: 'sh' }), command);
    await eventually(async () => assert.match(await bff1.root.run(command), /^nothing is wrong$/m));
  });

  await t.test('the second key reaches the other host, and only the agent can read it', async () => {
    await pasteAndSucceed(site, page.section('After a compromise').code({ containing: 'genkey' }));
    const [original, copy] = await Promise.all([bff1, bff2].map((host) => host.shell('glbpd').run('cat /etc/glbpd/key-2')));
    assert.match(original, /^\S{32,}\n$/);
    assert.equal(copy, original);
    assert.equal(await bff2.root.run('stat -c "%U %a" /etc/glbpd/key-2'), 'glbpd 400\n');
  });
});
