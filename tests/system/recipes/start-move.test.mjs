// A site that serves HTTPS without a proxy moves behind one, as docs/recipes.md says, while its users keep ordering.
import assert from 'node:assert/strict';
import { readPage } from '../../support/markdown.mjs';
import { eventually } from '../../support/wait.mjs';
import { Recipe, replace } from './page.mjs';
import { deployBff, deployBffTo } from './start-hosts.mjs';
import { addProxy, allowOnlyPort443, appWith, HTTPS_SITE, readHttps, stopBffDuringOrder } from './start-https.mjs';
import { readerTest } from './start-reader.mjs';
import { Customer, shopBffAt } from './start-shop.mjs';

const OLD_ORIGINS = readPage('docs/security.md').intro.spans.filter((span) => /^https:.*:\d+$/.test(span));

const withUrlAllow = (config, origins) => replace(config.replace(/^.*"url_allow".*\n/m, ''), '"auth"', `"url_allow": ${JSON.stringify(origins)}, "auth"`);

/** A site may have limited the agents' `Host` header to its own names, and the move keeps that setting. */
const withHosts = (config) =>
  replace(config, '"http": {', '"http": { "hosts": [ "bff-1.shop.example.com", "bff-2.shop.example.com", "bff-3.shop.example.com" ],');

readerTest('a site on the ports 3000 and 8443 moves behind nginx, with an open page, a stored pool and an old bundle', 3, async (reader, site) => {
  const { app } = reader;
  const [old, move] = [new Recipe('Serve HTTPS without a proxy'), new Recipe('Move the site behind a proxy')];
  const [oldConfig, https] = [old.take('no-proxy-config'), readHttps()];
  const origins = [...OLD_ORIGINS, move.spans.find((span) => span.startsWith('https://'))];

  await site.each((host) => host.install());
  await deployBff(site, shopBffAt(old.take('no-proxy-bff')));
  reader.saveConfig(withUrlAllow(oldConfig, OLD_ORIGINS));
  await reader.paste(old.take('no-proxy-copy'));
  await reader.roles();

  // Step 1.
  await site.each(async (host) => {
    await host.root.save(withUrlAllow(oldConfig, origins), '/etc/glbpd/gateway.json');
    await host.root.run('glbpctl reload');
  });
  await app.build(appWith(`${old.take('no-proxy-agents')}credentials: 'include', allow: ${JSON.stringify(origins)},\n`));
  await app.checkTypes();
  await app.start();
  await app.open(HTTPS_SITE);
  await app.untilGateways(3);
  const customer = new Customer(reader);
  await customer.logIn();
  await stopBffDuringOrder(customer);
  const returnWithOldPool = await app.leave();
  await returnWithOldPool();
  await reader.roles();

  // Steps 2 and 3.
  const [oldPool, drainAndMove, undrain] = [move.take('move-nginx'), move.take('move-drain'), move.take('move-undrain')];
  const { hosts, failed } = await customer.orderDuring(async () => {
    await addProxy(reader, https, 'nginx');
    reader.saveConfig(withHosts(withUrlAllow(https.config, origins)));
    reader.saveConfig(oldPool);
    for (const host of site.hosts) {
      await reader.paste(replace(drainAndMove, 'bff-1', host.name));
      await deployBffTo(host, https.bff);
      await reader.paste(replace(undrain, 'bff-1', host.name));
    }
  });
  assert.deepEqual(failed, []);
  assert.ok(hosts.size > 1, 'the page moved');
  assert.deepEqual(move.unused, []);
  await reader.type(https.check);

  // The old bundle serves a visitor whose stored pool has only the old URLs, and a new visitor.
  await returnWithOldPool();
  await customer.order();
  await app.open();
  await customer.logIn();
  await customer.order();
  await eventually(async () => assert.match((await site.each((host) => host.root.run('cat /var/log/nginx/old-pool.log'))).join(), /GET \/pool[^"]*" 200 /));

  // Step 4.
  await app.build(appWith(https.clientLines), https.hints);
  await site.each((host) => host.root.run('rm /etc/nginx/conf.d/old-pool.conf /etc/glbpd/*.pem; systemctl reload nginx'));
  await allowOnlyPort443(site);
  await returnWithOldPool();
  await customer.order();
});
