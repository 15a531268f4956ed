// The status page keeps working, and says only what is true. Every case uses a phone's width.
//   SHOTS=DIR   saves screenshots
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile, rm } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { writeKey } from '../../support/cluster/faults.mjs';
import { ip4 } from '../../support/cluster/net.mjs';
import { doctorSays, logs, sees, untilMatch } from '../../support/cluster/operator.mjs';
import { sleep } from '../../support/cluster/sh.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { until } from '../../support/wait.mjs';
import { statusPage } from './status-page.mjs';

/** Without a key, every page would show a warning. */
function addKey(config) {
  config.auth = { keys: [{ id: 1, file: writeKey(join(config.state_dir, '..'), 1, 1) }] };
}

const PHONE = { width: 360, height: 740 };
const THREE = { n: 3, period: 500, patch: addKey };
const WITH_PEERS = { ...THREE, peers: [1, 2, 3].map(ip4) };

/** Like statusPage(), and review() also fails if the page is wider than the phone. */
async function onPhone(t, host) {
  const view = await statusPage(t, host, PHONE);
  return {
    ...view,
    titled: (pattern) => untilMatch(() => view.page.title(), pattern),
    warnings: () => view.page.locator('#troubles li').allInnerTexts(),
    async review(name) {
      await view.review(name);
      assert.equal(await view.page.locator('html').evaluate(({ scrollWidth }) => scrollWidth), PHONE.width);
    },
  };
}

const rowOf = ({ url }) => `tr:has(a[href="${url}"])`;

/** Causes one event for each of `count` commands. */
async function causeEvents(host, count) {
  const control = connect(host.config.control);
  for (let i = 0; i < count; i++) {
    control.write(`${JSON.stringify({ cmd: 'undrain', group: 'web' })}\n`);
    await once(control, 'data');
  }
  control.end();
}

clusterTest('the title and every scroll position show that the data is old', THREE, async ({ hosts: [host] }, t) => {
  const { page, shows, titled, review } = await onPhone(t, host);
  const faults = {
    frozen: ['SIGSTOP', () => host.kill('SIGCONT')],
    killed: ['SIGKILL', () => host.startAgent()],
  };
  for (const [name, [signal, restore]] of Object.entries(faults)) {
    await titled(/^✔ bff-1 – glbpd$/);
    host.kill(signal);
    await titled(/^\? bff-1 is not responding/);
    await shows('#live', /^This agent is not responding; last update at .* UTC$/);
    const end = await page.evaluate('document.documentElement.scrollHeight - innerHeight');
    assert.ok(end > PHONE.height / 2, 'the page scrolls');
    for (const top of [0, end / 4, end / 2, end]) {
      await page.evaluate(`scrollTo(0, ${top})`);
      const { x, y, height } = await page.locator('#live b').boundingBox();
      assert.ok(y >= 0 && y + height <= PHONE.height, `the notice is at ${y} after scrolling to ${top}`);
      assert.match(await page.evaluate(`document.elementFromPoint(${x + 5}, ${y + 5}).textContent`), /^This agent is not responding/);
    }
    await review(name);
    restore();
    await shows('#live', /^live$/);
  }

  // The events are those of the new process, each once.
  await shows('#log', /did not exit cleanly/);
  assert.equal(await page.locator('#log li', { hasText: /glbpd \S+ started/ }).count(), 1);
  assert.equal(await page.locator('#log li', { hasText: /stalled/ }).count(), 0);
});

clusterTest('the events follow a restart, also if the agent gets no pool', { n: 2, period: 500 }, async ({ hosts: [host], net }, t) => {
  const { page, shows } = await onPhone(t, host);
  await shows('#log', /member bff-2/);
  await host.agent.end();
  await rm(`${host.config.state_dir}/state`);
  net.flush(host.i);
  host.startAgent();
  await shows('#groups', /^web: 0 of 0 /);
  await until('the old events are gone', async () => await page.locator('#log li', { hasText: 'member bff-2' }).count() === 0);
  host.ctl('drain', 'web');
  await shows('#log', /drain/);
  assert.equal(await page.locator('#log li', { hasText: /glbpd \S+ started/ }).count(), 1);
});

clusterTest('eight tabs of one agent all work', { n: 2, period: 500 }, async ({ hosts: [host, other] }, t) => {
  const { page } = await onPhone(t, host);
  const tabs = [page];
  while (tabs.length < 8) {
    tabs.push(await page.context().newPage());
    await tabs.at(-1).goto(page.url());
  }
  other.ctl('drain', 'web');
  for (const tab of tabs) {
    await untilMatch(() => tab.locator(rowOf(other)).innerText(), /draining/);
    await untilMatch(() => tab.locator('#log').innerText(), /active → draining/);
    await untilMatch(() => tab.locator('#live').innerText(), /^live$/);
  }
});

clusterTest('an agent that starts alone after a power cut shows each lost host once', WITH_PEERS, async ({ hosts }, t) => {
  const [host, ...lost] = hosts;
  await untilMatch(() => readFile(`${host.config.state_dir}/state`, 'latin1').catch(() => ''), /^(?=[^]*bff-2)(?=[^]*bff-3)/);
  // No member has this address, so it stays a missing peer. Its warning also shows that the agent has stopped waiting for peers.
  host.config.transport.peers = [1, 2, 3, 9].map(ip4);
  for (const one of hosts) one.crash();
  await Promise.all([host.agent.exited, host.bff.exited]);
  await host.startBff();
  host.startAgent();
  await until('the warning about the stranger', () => host.agentLog().includes(`peer ${ip4(9)} port 3222 has never responded`), 60000);

  const { page, shows, warnings, review } = await onPhone(t, host);
  await shows('h2', new RegExp(`^web: 1 of 3 gateways in rotation; missing: ${ip4(9)}:3222$`));
  const agents = page.locator('section', { has: page.getByRole('heading', { name: 'Agents' }) });
  assert.deepEqual(await agents.locator('td:first-child b').allInnerTexts(), ['bff-1', 'bff-2', 'bff-3', `${ip4(9)}:3222`]);
  const doctor = host.ctl('doctor').stdout.split('\n');
  for (const { name, i } of lost) {
    const isAboutIt = (text) => text.includes(name) || text.includes(ip4(i));
    assert.equal((await warnings()).filter(isAboutIt).length, 1, (await warnings()).join('\n'));
    assert.equal(doctor.filter(isAboutIt).length, 1, doctor.join('\n'));
  }
  await review('alone');
});

clusterTest('a drained host is called drained, with the command that undoes it', THREE, async ({ hosts: [host, drained] }, t) => {
  const { page, shows, review } = await onPhone(t, host);
  drained.ctl('drain', 'web');
  const [, command] = await shows(rowOf(drained), /draining\s+drained on its host; to undo that, run glbpctl (.*) on bff-2,/);
  await review('drained');
  drained.ctl(...command.split(' '));
  await shows(rowOf(drained), /active/);
  assert.doesNotMatch(await page.locator(rowOf(drained)).innerText(), /drained/);

  drained.ctl('drain', 'web');
  await sees(host, drained, 'draining');
  drained.kill('SIGTERM');
  await shows(rowOf(drained), /drained, and its agent has shut down/);
});

function withSecondGroup(config) {
  addKey(config);
  const [web] = config.groups;
  config.groups.push({ ...web, name: 'mobile', id: 11, url: `${web.url}/mobile` });
}

clusterTest('each of several groups has its own state, and a lost host is one warning', { ...THREE, patch: withSecondGroup }, async (cluster, t) => {
  const [host, drained, lost] = cluster.hosts;
  const { page, shows, warnings, review } = await onPhone(t, host);
  const headings = (pattern) => untilMatch(async () => (await page.locator('h2').allInnerTexts()).join('\n'), pattern);
  await headings(/^web: 3 of 3 .*\nmobile: 3 of 3 /);
  drained.ctl('drain', 'mobile');
  await headings(/^web: 3 of 3 .*\nmobile: 2 of 3 /);
  await shows(rowOf({ url: `${drained.url}/mobile` }), /glbpctl undrain mobile on bff-2/);
  await shows('.timeline[data-group=mobile] .legend', /draining/);
  assert.equal(await page.locator('.timeline[data-group=web] .draining').count(), 0);

  lost.crash();
  await shows('#troubles', /web, mobile: bff-3 does not respond at all/);
  assert.equal((await warnings()).length, 1);
  await review('groups');
});

clusterTest('both sides of a partition show what they see, until it heals', THREE, async (cluster, t) => {
  const cutOff = cluster.avg();
  const others = cluster.others(cutOff);
  const [minority, majority] = [await onPhone(t, cutOff), await onPhone(t, others[0])];
  cluster.net.partition([[cutOff.i], others.map(({ i }) => i)], 'all');
  await minority.shows('#troubles', /2 of 3 agents are lost/);
  await minority.shows('h2', /^web: 1 of 3 gateways in rotation$/);
  await majority.shows('#troubles', new RegExp(`${cutOff.name} does not respond at all`));
  await majority.shows('h2', /^web: 2 of 3 gateways in rotation$/);
  await majority.shows('#groups', new RegExp(`Leader: (?!${cutOff.name})bff`));
  await minority.review('minority');
  await majority.review('majority');

  cluster.net.heal();
  for (const side of [minority, majority]) {
    await side.shows('h2', /^web: 3 of 3 gateways in rotation$/);
    await side.titled(/^✔/);
  }
});

clusterTest('panic mode fits a phone', { ...THREE, patch: (config) => { config.groups[0].panic_threshold = 50; } }, async ({ hosts }, t) => {
  const { shows, review } = await onPhone(t, hosts[0]);
  await Promise.all(hosts.slice(1).map((host) => host.fault({ status: 503 })));
  await shows('h2', /^web: 3 of 3 gateways in rotation, 2 of them unhealthy$/);
  await shows('#troubles', /panic mode/i);
  await review('panic-phone');
});

clusterTest('a frozen follower invents no election', THREE, async (cluster, t) => {
  const leader = cluster.avg();
  const [follower] = cluster.others(leader);
  follower.kill('SIGSTOP');
  await logs(leader, new RegExp(`member ${follower.name} is lost`));
  await sleep(cluster.hold);
  follower.kill('SIGCONT');
  await logs(follower, /stalled for/);
  await doctorSays(follower, /^nothing is wrong$/m);
  const { shows, bars } = await onPhone(t, follower);
  await shows('#log', /stalled for/);
  assert.equal(await bars(leader, 'leader').count(), 1);
  assert.doesNotMatch(follower.agentLog(), /AVG is (\S+), previous leader: \1\b/);
});

clusterTest('the page follows 1,000 events, also after it has missed as many', { n: 2, period: 500 }, async ({ hosts: [host, other] }, t) => {
  const { page, shows, draws, review } = await onPhone(t, host);
  await shows('#log', /started/);
  await causeEvents(host, 1000);
  other.ctl('drain', 'web');
  await draws(other, 'draining', /so far/);
  assert.ok(await page.locator('#log li').count() >= 500);
  await shows('#live', /^live$/);
  await review('thousand');

  // The agent cannot resume after so many events. The end of the drain is among those that the page has missed.
  await page.context().setOffline(true);
  await causeEvents(host, 1000);
  other.ctl('undrain', 'web');
  await sees(host, other, 'active');
  await page.context().setOffline(false);
  await draws(other, 'active', /so far: its drain ended/);
  assert.equal(await page.locator('#log li', { hasText: 'draining → active' }).count(), 1);
});

clusterTest('a restarted follower invents no time or cause for what it finds', THREE, async (cluster, t) => {
  const leader = cluster.avg();
  const [follower, lost] = cluster.others(leader);
  follower.kill('SIGTERM');
  await follower.agent.exited;
  lost.crash();
  await sees(leader, lost, 'down');
  follower.startAgent();
  await logs(follower, new RegExp(`gateway ${lost.name}.* down`));
  const { page, shows, draws, review } = await onPhone(t, follower);
  await draws(leader, 'leader', /^.* from before .*: since before this agent joined\n$/);
  await draws(lost, 'state', /^.* down from before .*: since before this agent joined\n$/);
  await shows(rowOf(lost), /its agent is silent; already down when this agent joined/);
  await shows('#log', new RegExp(`gateway ${lost.name}, .* → down .*\\s+The agent found this when it joined`));
  await review('restarted');

  // What happens from now on is dated.
  leader.crash();
  await shows(rowOf(leader), /went down .* ago \(probes of its URL fail/);
  await draws(follower, 'leader', new RegExp(`leader from \\d.*: took over from ${leader.name}`));
  assert.doesNotMatch(await page.locator(rowOf(lost)).innerText(), /went down/);
});

clusterTest('a slow agent gives slower updates', { n: 2, period: 500 }, async ({ hosts: [host, other] }, t) => {
  const { page, shows } = await onPhone(t, host);
  await shows('#live', /^live$/);
  let delayMs = 2200;
  await page.route('**/status', (route) => sleep(delayMs).then(() => route.continue()));
  await shows('#live', /^live, but the agent responds slowly$/);
  await page.evaluate(`new MutationObserver(() => { window.wasOld ||= isOld }).observe(document.documentElement, { attributes: true })`);
  other.ctl('drain', 'web');
  await shows(rowOf(other), /draining/);
  delayMs = 3200; // longer than a fast agent may take
  await page.waitForRequest('**/status');
  other.ctl('undrain', 'web');
  await shows(rowOf(other), /active/);
  assert.ok(!await page.evaluate('window.wasOld'), 'the page said that the agent is not responding');
  delayMs = 0;
  await shows('#live', /^live$/);
});

clusterTest('a finger can press the controls of the timeline, and reach every bar with them', THREE, async (cluster, t) => {
  const [host] = cluster.hosts;
  host.ctl('drain', 'web');
  host.ctl('undrain', 'web');
  const { page, draws, review } = await onPhone(t, host);
  await draws(host, 'mark', /undrain/);
  const smallest = (selector, side) => page.locator(selector).evaluateAll((all, side) => Math.min(...all.map((one) => one[side])), side);
  for (const [selector, sides, pixels] of [['header button', ['offsetWidth', 'offsetHeight'], 44], ['.lane button', ['offsetHeight'], 24], ['.lane .mark', ['offsetWidth'], 24]])
    for (const side of sides) assert.ok(await smallest(`.timeline ${selector}`, side) >= pixels, `${side} of ${selector}`);

  const selected = () => page.locator('[aria-pressed=true]').first().getAttribute('data-span');
  const [earlier, later] = ['Earlier', 'Later'].map((name) => page.getByRole('button', { name, exact: true }));
  const all = await page.locator('.lane button').evaluateAll((bars) => bars.map(({ dataset }) => dataset.span));
  const visited = [];
  while (await earlier.isEnabled()) {
    await earlier.click();
    visited.push(await selected());
  }
  assert.deepEqual(all.filter((key) => !visited.includes(key)), []);
  await later.click();
  assert.equal(await selected(), visited.at(-2));
  await review('controls');

  // With a mouse, the timeline stays compact.
  await page.setViewportSize({ width: 1000, height: 800 });
  assert.ok(await smallest('.lane', 'offsetHeight') < 80);
});
