// The recipe of docs/recipes.md that changes a host's IP address, while a user keeps sending requests.
import assert from 'node:assert/strict';
import { eventually } from '../../support/wait.mjs';
import { buildApp, visit } from './node-app.mjs';
import { configWith, replace } from './page.mjs';
import { bootPlainHosts } from './start-hosts.mjs';

const [OLD, NEW] = ['10.0.0.3', '10.0.0.13'];

/** With retries, a request to the old address would go unnoticed. */
const CLIENT = `import { createGlbp } from 'glbp-client'
  const client = createGlbp({ agents: ['http://10.0.0.1:8080/pool/web', 'http://10.0.0.2:8080/pool/web'], sharedSessions: true })
  client.start()
  export const glbp = { fetch: (path) => client.fetch(path, { glbp: { retry: false } }), stop: () => client.stop() }`;

/**
 * With `named`, the gateways' URLs have the hosts' names, and /etc/hosts stands for DNS.
 * @type {(recipe: import('./page.mjs').Recipe, site: import('./site.mjs').Site, named: boolean) => Promise<void>}
 */
export async function changeAddress(recipe, site, named) {
  const url = named ? ', "url": "http://${HOSTNAME%%.*}.shop.example.com:3000"' : '';
  const config = configWith(`"groups": [ { "name": "web"${url} } ]`);
  await bootPlainHosts(site);
  const [bff1, , bff3] = site.hosts;
  await site.each(async (host) => {
    await host.install();
    await host.root.save(config);
    await host.startGateway();
    await host.root.run('systemctl enable --now glbpd');
  });
  await site.each((host) => host.untilWeights([100, 100, 100]));
  const user = bff1.root.start('page', `exec node /run/tools/open-page.mjs '${await buildApp(site, CLIENT)}'`);
  const results = () => user.text().split('\n').slice(0, -1);
  const untilMoreResults = () => {
    const count = results().length;
    return eventually(() => assert.ok(results().length > count + 20), 90_000);
  };
  await untilMoreResults();

  await bff3.root.run(recipe.take('new-address-drain'));
  await bff3.net.ip(`address delete ${OLD}/24 dev eth0`, `address add ${NEW}/24 dev eth0`, 'route add default via 10.0.0.254');
  await site.each((host) => host.root.run(`sed -i 's/^${OLD} /${NEW} /' /etc/hosts`));
  await untilMoreResults();
  await site.each(async (host) => {
    await host.root.save(replace(config, `"${OLD}"`, `"${NEW}"`));
    await host.root.run('glbpctl reload');
  });
  await bff3.root.run(recipe.take('new-address-restart'));
  const check = recipe.take('new-address-check');
  await bff1.root.type(named ? replace(check, NEW, 'bff-3.shop.example.com') : check);

  await site.each((host) => host.untilWeights([100, 100, 100]));
  await site.each((host) => eventually(() => host.root.run('glbpctl doctor')));
  assert.deepEqual((await visit(bff1, CLIENT, { users: 1, requests: 60 })).flat().sort(), ['bff-1', 'bff-2', 'bff-3']);
  await untilMoreResults();
  assert.deepEqual([...new Set(results())], ['200']);
}
