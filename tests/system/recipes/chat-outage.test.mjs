// The chat script of docs/recipes.md when many gateways fail together. recipes.test.mjs follows the recipe on three hosts.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codeBlock } from '../../support/manual.mjs';
import { eventually } from '../../support/wait.mjs';
import { startChat, toLocalChat } from './chat.mjs';
import { pathOf, replace } from './page.mjs';
import { PLAIN_CONFIG, Site } from './site.mjs';

const HOSTS = 24;
const HOOK = toLocalChat(codeBlock('chat-hook'));

const [OUT, MORE_OUT] = ['bff-N', 'at least one more gateway (see glbpctl pool)'].map((who) => `glbpd web: ${who} is out of rotation`);
const [IN, MORE_IN] = ['bff-N', 'at least one more gateway (see glbpctl pool)'].map((who) => `glbpd web: ${who} is in rotation`);
const [OUTAGE, RECOVERY] = ['glbpd web: no gateway is in rotation', 'glbpd web: gateways are in rotation again'];

/** @type {(messages: string[]) => string[]} */
const withoutNumbers = (messages) => messages.map((message) => message.replace(/bff-\d+/, 'bff-N'));

test('an outage of 24 gateways is among the first messages, and sends fewer than 20 with its recovery', { timeout: 400_000 }, async (t) => {
  const site = new Site();
  t.after(() => site.remove());
  // A file stands for the shared database. Only the leader has a chat, so the long hold time keeps that role on one host.
  const group = '"name": "web", "checks": [ { "file": "/run/unhealthy" } ], "timers": { "hello_ms": 1000, "hold_ms": 10000 }';
  const hosts = await site.install(replace(PLAIN_CONFIG, '"name": "web"', group), HOSTS);
  await site.each((host) => host.startAgent());
  const leader = await eventually(async () => {
    const { avg, gateways } = await hosts[0].pool();
    assert.equal(gateways.filter(({ state }) => state === 'active').length, HOSTS);
    return hosts.find(({ name }) => name === avg);
  }, 120_000);
  const { messages } = await startChat(site, [leader]);
  await leader.root.save(HOOK);
  const notify = leader.shell('glbpd').start('notify', `exec glbpctl notify /bin/sh ${pathOf(HOOK)}`);
  await eventually(() => leader.root.run('ss -Hx state established src /run/glbpd/control.sock | grep -q .'));

  await site.each((host) => host.root.run('touch /run/unhealthy'));
  await eventually(() => assert.ok(messages().includes(OUTAGE)), 90_000);
  await site.each((host) => host.root.run('rm /run/unhealthy'));
  await eventually(() => assert.equal(notify.text().match(/^in web /gm)?.length, HOSTS), 90_000);

  // The script handles one event at a time, so this failure's message comes after all those of the recovery.
  await hosts[0].root.run('touch /run/unhealthy');
  await eventually(() => assert.equal(messages().at(-1), 'glbpd web: bff-1 is out of rotation'));
  const sent = withoutNumbers(messages().slice(0, -1));
  assert.deepEqual(sent.filter((message) => message !== RECOVERY), [OUT, OUT, OUT, MORE_OUT, OUTAGE, IN, IN, IN, MORE_IN]);
  assert.equal(sent.filter((message) => message === RECOVERY).length, 1);
});

test('the chat script names gateways again after a minute, in another group, or if it cannot count', { timeout: 120_000 }, async (t) => {
  const site = new Site();
  t.after(() => site.remove());
  const [host] = await site.install(PLAIN_CONFIG, 1);
  const { messages, forgetMessages } = await startChat(site);
  await host.root.save(HOOK);
  const fail = async (count, group = 'web') => {
    forgetMessages();
    await host.shell('glbpd').run(`for n in $(seq ${count}); do GLBP_GATEWAY_STATE=down sh ${pathOf(HOOK)} out ${group} bff-$n; done`);
    return withoutNumbers(messages());
  };
  assert.deepEqual(await fail(5), [OUT, OUT, OUT, MORE_OUT]);
  assert.deepEqual(await fail(1, 'admin'), [replace(OUT, 'web', 'admin')]);
  assert.deepEqual(await fail(1), []);
  await host.root.run("touch -d '70 seconds ago' /run/glbpd/*");
  assert.deepEqual(await fail(1), [OUT]);
  await host.root.run('rm -r /run/glbpd');
  assert.deepEqual(await fail(5), Array(5).fill(OUT));
});
