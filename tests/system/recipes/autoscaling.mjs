// The recipe for autoscaling of docs/recipes.md, and its control. The cloud adds bff-4 and bff-5 to three permanent hosts.
import assert from 'node:assert/strict';
import { eventually } from '../../support/wait.mjs';
import { visit } from './node-app.mjs';
import { configWith } from './page.mjs';
import { startPrometheus } from './servers.mjs';

/** @typedef {import('./site.mjs').Site} Site */
/** @typedef {Site['hosts'][number]} Host */

const PLAIN_GROUP = '"groups": [ { "name": "web" } ]';
const CLIENT = `import { createGlbp } from 'glbp-client'
  console.warn = () => {} // the output has only results
  export const glbp = createGlbp({ agents: ['http://10.0.0.1:8080/pool/web'], sharedSessions: true })
  glbp.start()`;

/** @type {(settings: string) => string} */
const scrapedConfigWith = (settings) => configWith(`"http": { "admin_listen": "0.0.0.0:8081" }, ${settings}`);

/**
 * Resolves when all five gateways are in rotation. Its result waits until Prometheus sees that many gateways, and returns
 * the alerts, including the pending ones.
 * @type {(site: Site, settings: string) => Promise<(gateways: number) => Promise<string[]>>}
 */
async function scaleOut(site, settings) {
  const hosts = await site.install(scrapedConfigWith(PLAIN_GROUP), 5);
  for (const host of hosts.slice(3)) await host.root.save(scrapedConfigWith(settings));
  await hosts[0].root.run('echo 10.0.0.5 bff-5 >>/etc/hosts');
  await site.start();
  await site.each((host) => host.untilWeights([100, 100, 100, 100, 100]));
  const query = await startPrometheus(hosts[0]);
  return async (gateways) => {
    await untilScraped(query, gateways);
    return (await query('ALERTS')).map(({ metric }) => `${metric.alertname} ${metric.node}`).sort();
  };
}

/** @type {(query: (text: string) => Promise<unknown[]>, gateways: number) => Promise<void>} */
function untilScraped(query, gateways) {
  return eventually(async () => assert.equal((await query(`glbp_gateways == ${gateways}`)).length, 3));
}

/**
 * Stands for the cloud's service discovery, which takes bff-4 and bff-5 out of the targets of the Prometheus on that host.
 * @type {(host: Host) => Promise<string>}
 */
function removeTargets({ root }) {
  return root.run(`sed -i -E 's/,"bff-[45]:8081"//g' prometheus.yml
    kill -HUP "$(ss -Hltnp sport 9090 | grep -oP 'pid=\\K[0-9]+')"`);
}

/**
 * Shuts down bff-4 after a drain, and bff-5 without one. Another machine then gets the address of bff-5.
 * @type {(site: Site) => Promise<void>}
 */
async function scaleIn({ hosts: [bff1, , , bff4, bff5] }) {
  await bff4.root.run('glbpctl drain all');
  await bff1.untilWeights([100, 100, 100, 0, 100]);
  for (const host of [bff4, bff5]) {
    await host.agent.end();
    await host.stopGateway();
  }
  await removeTargets(bff1);
  await bff5.root.run('hostname stranger');
  await bff5.startGateway();
}

/** @type {(host: Host) => Promise<string[]>} */
const machinesReachedFrom = async (host) => (await visit(host, CLIENT, { users: 1, requests: 100 })).flat().sort();

/** @type {(recipe: import('./page.mjs').Recipe, site: Site) => Promise<void>} */
export async function followAutoscaling(recipe, site) {
  const alertsWith = await scaleOut(site, recipe.take('autoscaling-config'));
  const [bff1, bff2, bff3, bff4] = site.hosts;

  // A restart of the agent takes the gateway out of the pool, and the page's commands bring it back.
  const [drain, undrain] = recipe.spans.filter((span) => span.endsWith('drain all --wait'));
  await bff4.root.run(drain);
  await bff4.agent.end();
  await bff1.untilWeights([100, 100, 100, 100]);
  bff4.startAgent();
  await bff1.untilWeights([100, 100, 100, 0, 100]);
  await bff4.root.run(undrain);

  await scaleIn(site);
  await bff1.root.type(recipe.take('autoscaling-check'));
  await eventually(async () => assert.deepEqual(await alertsWith(3), []));
  for (const host of [bff1, bff2, bff3]) assert.deepEqual((await host.getJson('http://127.0.0.1:8081/status')).conditions, []);
  assert.deepEqual(await machinesReachedFrom(bff1), ['bff-1', 'bff-2', 'bff-3']);
  assert.deepEqual(await alertsWith(3), []);

  // The setting does not cover a host that loses power.
  await bff4.start();
  await eventually(() => bff4.root.run('glbpctl undrain all'));
  await bff1.untilWeights([100, 100, 100, 100]);
  bff4.halt();
  await eventually(async () => assert.deepEqual(await alertsWith(4), ['GlbpAgentSilent bff-4', 'GlbpGatewayDown bff-4']));
}

/** @type {(site: Site) => Promise<void>} */
export async function scaleInWithoutRecipe(site) {
  const alertsWith = await scaleOut(site, PLAIN_GROUP);
  const [bff1] = site.hosts;
  await scaleIn(site);
  await eventually(async () =>
    assert.deepEqual(await alertsWith(5), ['GlbpAgentSilent bff-4', 'GlbpAgentSilent bff-5', 'GlbpGatewayDown bff-4']));
  assert.equal((await bff1.root.attempt('glbpctl doctor')).code, 1);
  await bff1.untilWeights([100, 100, 100, 0, 100]);
  assert.deepEqual(await machinesReachedFrom(bff1), ['bff-1', 'bff-2', 'bff-3', 'stranger']);
}
