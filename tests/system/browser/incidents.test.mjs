// Staged incidents. The status page and the log of one surviving host must explain each afterwards.
//   LOST_S=3600   how long the leader stays away; the default removal timeout then applies
//   SHOTS=DIR     saves a screenshot and the log of each incident
import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { once } from 'node:events';
import { join } from 'node:path';
import { writeKey } from '../../support/cluster/faults.mjs';
import { ip4 } from '../../support/cluster/net.mjs';
import { doctorSays, lastLine, logs, sees, untilMatch } from '../../support/cluster/operator.mjs';
import { converged } from '../../support/cluster/predicates.mjs';
import { now, sleep } from '../../support/cluster/sh.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { statusPage } from './status-page.mjs';

const LOST_MS = 1000 * Number(process.env.LOST_S ?? 0);
const UTC = /\d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC/;
const OPTIONS = { n: 3, peers: [1, 2, 3].map(ip4), period: 500, timeout: 180000 + LOST_MS, patch(config) {
  config.auth = { keys: [{ id: 1, file: writeKey(join(config.state_dir, '..'), 1, 1) }] };
  Object.assign(config.groups[0].checks[0], { rise: 1, fall: 1, interval_ms: 100 });
  if (!LOST_MS) config.groups[0].timers = { timeout_ms: 4000 };
} };

clusterTest('a gateway flaps 24 times', OPTIONS, async (cluster, t) => {
  const [witness, flapper] = cluster.others(cluster.avg());
  for (let i = 0; i < 24; i++) {
    await flapper.fault({ status: 503 });
    await sees(witness, flapper, 'down');
    await flapper.fault({ status: 0 });
    await sees(witness, flapper, 'active');
  }
  const { page, bars, shows, draws, review } = await statusPage(t, witness);
  await shows('#troubles', new RegExp(`${flapper.name} is flapping \\(24 outages`));
  await draws(flapper, 'down', /^(?:.*its agent reports it unhealthy or at weight 0\n){24}$/m);
  await draws(flapper, 'state', /active from .* so far.*\n$/);
  await shows('.timeline', /Events begin .* UTC, when this agent started/);
  await shows('#log', UTC);

  await logs(witness, /FLAPPING: .* is flapping[^]*suppressed by the rate limit/);
  await untilMatch(() => lastLine(witness, new RegExp(`gateway ${flapper.name}, slot`)), /down -> active$/);
  await untilMatch(() => lastLine(flapper, /TRACK/), /Down -> Up/);
  await untilMatch(() => lastLine(flapper, /WEIGHT/), /is healthy$/);
  await doctorSays(witness, new RegExp(`${flapper.name} is flapping \\(24 outages`));
  assert.match((await witness.get('/metrics', { port: 8081 })).body, new RegExp(`outages_total.*"${flapper.name}"} 24\n`));
  await review('flapping');

  await bars(flapper, 'down').last().press('Enter');
  await shows('.detail', new RegExp(`${flapper.name} down from ${UTC.source}, for .*unhealthy`));
  const width = () => page.locator('[aria-pressed=true]').evaluate(({ style }) => parseFloat(style.width));
  const before = await width();
  await page.getByRole('button', { name: 'Zoom in' }).click();
  assert.ok(await width() > 2 * before);

  // Commands displace the oldest events. Lanes without a change must still show their state.
  await page.goto('about:blank');
  const control = connect(witness.config.control);
  for (let i = 0; i <= 500; i++) {
    control.write(`${JSON.stringify({ cmd: i === 500 ? 'drain' : 'undrain', group: 'web' })}\n`);
    await once(control, 'data');
  }
  control.end();
  await page.goBack();
  await shows('.timeline', /older ones are only in the log/);
  await draws(witness, 'draining', /command drain web by uid 0/);
  await draws(cluster.avg(), 'leader', /so far: since before the first event/);
  await draws(cluster.avg(), 'active', /so far: since before the first event/);
});

clusterTest('a quick deploy has its own causes, and changes of weight do not displace it', OPTIONS, async (cluster, t) => {
  const [host] = cluster.others(cluster.avg());
  host.ctl('drain', 'web');
  await sees(host, host, 'draining');
  for (const [status, state] of [[503, 'down'], [0, 'draining']]) {
    await host.fault({ status });
    await sees(host, host, state);
  }
  host.ctl('undrain', 'web');
  await sees(host, host, 'active');
  for (let weight = 50; weight < 55; weight++) {
    cluster.avg().ctl('weight', 'web', String(weight));
    await logs(host, new RegExp(`changed its weight: \\d+ -> ${weight}`));
  }
  // Instead of waiting for 500 changes, let the page request so few recent events that these five fill them.
  const { page, draws, review } = await statusPage(t, host);
  await page.route(/events\?last=500/, (route) => route.continue({ url: route.request().url().replace('last=500', 'last=4') }));
  await page.reload();
  await draws(cluster.avg(), 'mark', /^(?![^]*-> 50\n)[^]*-> 54\n$/);
  await draws(host, 'draining', /^.*command drain web.*\n.*Down -> Up.*\n$/);
  await draws(host, 'down', /Up -> Down/);
  await draws(host, 'active', /so far: command undrain web/);
  await review('deploy');
});

clusterTest('URLs stay whole beside a long cause, and a very long one does not widen the page', { n: 3, period: 500 }, async (cluster, t) => {
  const lost = cluster.avg();
  const witness = cluster.host((await lost.status()).groups[0].standby);
  lost.crash();
  const { page, shows, review } = await statusPage(t, witness);
  await shows('#groups', /its agent is silent; went down/);
  for (const width of [390, 700, 900, 1280]) {
    await page.setViewportSize({ width, height: 800 });
    const lines = await page.locator('td a').evaluateAll((links) => links.map((link) => {
      const range = link.ownerDocument.createRange();
      range.selectNodeContents(link);
      return range.getClientRects().length;
    }));
    assert.deepEqual(lines, [1, 1, 1], `at ${width} px`);
    await review(`urls-${width}`);
  }

  witness.config.groups[0].url += `/${'long'.repeat(30)}`;
  witness.writeConfig();
  assert.equal(witness.ctl('reload').status, 0);
  await shows('#groups', /longlong/);
  for (const width of [360, 700, 900]) {
    await page.setViewportSize({ width, height: 800 });
    assert.equal(await page.locator('html').evaluate(({ scrollWidth }) => scrollWidth), width);
  }
});

const DURATIONS = [[850, '850 ms'], [9999, '9999 ms'], [10000, '10 s'], [59999, '59 s'], [90000, '1 min 30 s'], [3600000, '1 h 0 min'],
  [172799999, '47 h 59 min'], [172800000, '2 d 0 h'], [8658000000, '100 d 5 h']];

clusterTest('the page has the slots and states of the pool, and the durations of the log', { n: 3, period: 500 }, async ({ hosts }, t) => {
  const [witness, drained, failed] = hosts;
  drained.ctl('drain', 'web');
  await failed.fault({ status: 503 });
  await sees(witness, drained, 'draining');
  await sees(witness, failed, 'down');
  const { page, shows, draws, review } = await statusPage(t, witness);
  await page.setViewportSize({ width: 390, height: 800 });
  const { gateways } = await witness.json('/pool', 8080);
  assert.deepEqual(gateways.map(({ state }) => state).sort(), ['active', 'down', 'draining']);
  for (const { id, slot, url, state } of gateways) {
    await shows(`tr:has(a[href="${url}"])`, new RegExp(`^${id} slot ${slot}\\s+${url}\\s+${state}\\s`));
    await draws({ name: id }, 'state', new RegExp(`^${id} ${state} from .* so far`, 'm'));
  }
  assert.equal(await page.locator('html').evaluate(({ scrollWidth }) => scrollWidth), 390);
  for (const [ms, text] of DURATIONS) assert.equal(await page.evaluate(`ms(${ms})`), text);
  await review('phone');
});

clusterTest('a firewall drops datagrams in one direction', OPTIONS, async (cluster, t) => {
  const witness = cluster.avg();
  const [deaf, third] = cluster.others(witness);
  cluster.net.cut([[witness.i, deaf.i]]);
  await doctorSays(deaf, new RegExp(`${witness.name} is heard only through other peers.*firewalls`));

  cluster.net.cut([[third.i, deaf.i]]);
  const { page, shows, draws, review } = await statusPage(t, witness);
  await shows('#groups', new RegExp(`${ip4(deaf.i)}:3222\\s+second leader\\s+does not hear this agent`));
  await shows('#troubles', new RegExp(`${deaf.name} acts as a second leader`));
  await review('firewall-during');

  cluster.net.heal();
  await cluster.until(now(), converged(cluster.names), { timeout: 20000, what: 'the firewall is open' });
  await page.reload();
  await draws(deaf, 'oneway', /, for [\d.]+ m?s: .* does not hear this node/);
  await draws(deaf, 'rival', /, for [\d.]+ m?s: .* second leader/);
  await shows('#troubles', /^$/);
  await logs(witness, new RegExp(`${deaf.name} hears this node again`));
  await logs(witness, /ONEWAY: cleared after .* second leader/);
  await logs(deaf, new RegExp(`member ${witness.name} is back \\(kept running, out of contact for \\d`));
  await untilMatch(() => lastLine(deaf, /MINORITY/), /cleared after|majority again/);
  await review('firewall');
});

function withPanicThreshold(config) {
  OPTIONS.patch(config);
  config.groups[0].panic_threshold = 50;
}

clusterTest('all gateways fail in panic mode', { ...OPTIONS, patch: withPanicThreshold }, async ({ hosts }, t) => {
  const { page, shows, review } = await statusPage(t, hosts[0]);
  await Promise.all(hosts.map((host) => host.fault({ status: 503 })));
  await shows('h2', /3 of 3 gateways in rotation, 3 of them unhealthy$/);
  await shows('#troubles', /No gateway in rotation is healthy/);
  assert.match(await page.title(), /^✖/);
  assert.equal(await page.locator('td .bad', { hasText: /^suspect$/ }).count(), 3);
  assert.equal(await page.getByText('unhealthy, but kept in rotation by panic mode', { exact: true }).count(), 3);
  // An expired certificate takes the weight away, also in panic mode.
  assert.equal(await page.evaluate('reasonOf({}, { panic: true, weight: 0 })'), 'unhealthy');
  await review('panic');

  await Promise.all(hosts.map((host) => host.fault({ status: 0 })));
  await shows('h2', /3 of 3 gateways in rotation$/);
});

clusterTest('the leader is lost for longer than the pool lists it', OPTIONS, async (cluster, t) => {
  const lost = cluster.avg();
  const witness = cluster.host((await lost.status()).groups[0].standby);
  cluster.net.isolate(lost.i);
  lost.crash();
  await sleep(LOST_MS);
  const { page, shows, draws, review } = await statusPage(t, witness);
  await shows('h2', new RegExp(`2 of 2 gateways in rotation; missing: ${lost.name}`));
  assert.match(await page.title(), /^!/);
  await doctorSays(witness, new RegExp(`peer ${lost.name} at ${ip4(lost.i)} port 3222 is missing, last heard 2`));
  await review('lost-during');

  cluster.net.heal();
  await cluster.revive(lost);
  await page.reload();
  await shows('h2', /3 of 3 gateways in rotation$/);
  await review('lost');
  await draws(witness, 'leader', new RegExp(`took over from ${lost.name}: AVG ${lost.name} is lost`));
  await draws(lost, 'state', /down from .*probes of its URL fail: .*\n.*not in the pool .*its agent is silent\n[^]*active .* so far/);
  await draws(lost, 'mark', /restarted, away for \d/);
  await logs(witness, /is lost[^]*: timed out[^]*left the pool[^]*is missing[^]*is back \(restarted[^]*cleared after .* is missing/);
  await logs(lost, /%GLBP-4-START: the previous run did not exit cleanly/);
  await doctorSays(witness, /^nothing is wrong$/m);
});

clusterTest('the page shows what is true now, and dates what is past', { n: 3, period: 500 }, async (cluster, t) => {
  const leader = cluster.avg();
  const witness = cluster.host((await leader.status()).groups[0].standby);
  const { shows, draws, review } = await statusPage(t, witness);
  const row = ({ url }) => `tr:has(a[href="${url}"])`;
  for (const host of [leader, witness]) await host.fault({ slow_ms: 500 });
  for (const host of [leader, witness]) await shows(row(host), /\s[3-9]\d\d\.\d ms$/);

  leader.kill('SIGTERM');
  await shows(row(leader), /suspect\s+its agent has shut down\s[^]*–$/);
  await draws(witness, 'leader', new RegExp(`so far: took over from ${leader.name}: AVG ${leader.name} shut down`));
  await shows('#groups', new RegExp(`took this role .* ago \\(AVG ${leader.name} shut down\\)`));
  await leader.fault({ slow_ms: 0, status: 503 });
  await shows(row(leader), /its agent has shut down; went down .* ago \(probes of its URL fail: HTTP 503\)/);
  await review('past');

  // The gateway stays down, so no event reports that the reason is now another.
  leader.startAgent();
  await shows(row(leader), /down\s+its health checks do not pass/);
  await review('present');
});
