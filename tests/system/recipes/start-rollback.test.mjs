// Rollbacks on the site of docs/https.md, while a customer keeps ordering: of a bad release of the BFF, and of the agents.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codeBlock } from '../../support/manual.mjs';
import { lacks, LAST_RELEASE } from '../../support/releases.mjs';
import { eventually } from '../../support/wait.mjs';
import { replace } from './page.mjs';
import { CURRENT, installLastRelease, LAST, replaceAgent } from './programs.mjs';
import { openShop, readHttps, serveHttps } from './start-https.mjs';
import { readerTest } from './start-reader.mjs';

const https = readHttps();
const DEPLOY = codeBlock('deploy-one-host');
const QUEUE_MS = 1000;

/** A release that delays every response by the time in a file that all hosts share. No middleware reaches /health, so the server delays that. */
const BAD_RELEASE = `${replace(https.bff, 'express()\n', `express()
const delay = async (next) => setTimeout(next, Number(await files.readFile('/run/logs/delay')))
app.use((request, response, next) => delay(next))
`)}
const emit = server.emit.bind(server)
server.emit = (event, ...values) => (event === 'request' && values[0].url === '/health' ? delay(() => emit(event, ...values)) : emit(event, ...values))
`;

const statusOf = async (host) => JSON.parse(await host.root.run('glbpctl status --json'));
const poolOf = async (host) => JSON.parse(await host.root.run('glbpctl pool web --json'));

/** The BFFs slow down in two steps, so that the agents take them for overloaded. */
async function slowDown(site, delayMs) {
  site.share('delay', String(QUEUE_MS));
  await site.each((host) => eventually(async () => assert.ok((await statusOf(host)).groups[0].latency_us / 1000 > QUEUE_MS / 2)));
  site.share('delay', String(delayMs));
  await site.each((host) => eventually(async () => assert.ok((await statusOf(host)).conditions.some(({ code }) => code === 'overload'))));
}

async function rollBackBffs(reader, delayMs, command) {
  const { site } = reader;
  site.share('delay', '0');
  await serveHttps(reader, { ...https, bff: BAD_RELEASE }, 'nginx');
  const customer = await openShop(reader, https);
  await slowDown(site, delayMs);

  const { failed } = await customer.orderDuring(async () => {
    for (const host of site.hosts) {
      await host.root.save(https.bff, '/run/bff/server.mjs');
      await host.root.run(command);
    }
  });
  await reader.roles();
  await customer.app.untilGateways(3);
  await customer.order();
  return failed;
}

readerTest('the rollback of a release that slowed down to 4 s finishes, and loses no order', 3, async (reader) => {
  assert.deepEqual(await rollBackBffs(reader, 4000, DEPLOY), []);
});

readerTest('the rollback of a release that slowed down and then hung finishes', 3, async (reader, site, t) => {
  // A hung BFF does not exit, so systemd would kill it after 90 s.
  const command = replace(DEPLOY, 'systemctl restart', 'kill -KILL "$(cat /run/bff.pid)" && systemctl restart');
  const failed = await rollBackBffs(reader, 3_600_000, command);
  t.diagnostic(`${failed.length} orders failed`);
});

/** Restarts one agent after another with the programs of that folder. Resolves with the slots that all then serve. */
async function replaceAgents(reader, folder) {
  for (const host of reader.site.hosts) await replaceAgent(reader, host, folder);
  return reader.site.each(async (host) => (await poolOf(host)).gateways.map(({ id, slot }) => [id, slot]));
}

async function upgradeAndRollBack(reader, site) {
  await installLastRelease(site);
  assert.match(https.config, /"cluster": /, "the state file has a named cluster's tag");
  await serveHttps(reader, https, 'nginx');
  const slots = await replaceAgents(reader, LAST);
  const customer = await openShop(reader, https);

  const { hosts, failed } = await customer.orderDuring(async () => {
    assert.deepEqual(await replaceAgents(reader, CURRENT), slots);
    assert.deepEqual(await replaceAgents(reader, LAST), slots);
  });
  assert.ok(hosts.size > 0);
  assert.deepEqual([failed, customer.app.failedAttempts], [[], 0]);
}

const title = `a rolling upgrade from ${LAST_RELEASE} and its rollback keep the slots, and lose no order`;
if (lacks(LAST_RELEASE)) test(title, { skip: lacks(LAST_RELEASE) });
else readerTest(title, 3, upgradeAndRollBack);
