// The operator's page of an agent, while gateways and agents fail.
import assert from 'node:assert/strict';

const PHONE = { width: 360, height: 740 };
const PATIENCE_MS = 10000;

/** The page of a node; `says` waits for a text in the part of the page that has this id. */
async function open(context, node) {
  const page = await context.newPage();
  const errors = [];
  page.on('pageerror', (error) => errors.push(error.message));
  await page.goto(node.admin);
  const says = async (id, text) => {
    try {
      await page.locator(`#${id}`, { hasText: text }).waitFor({ state: 'attached', timeout: PATIENCE_MS });
    } catch {
      assert.fail(`#${id} does not say ${text}, but: ${await page.locator(`#${id}`).innerText()}`);
    }
  };
  await says('groups', 'web: 3 of 3 gateways in rotation');
  return { page, errors, says };
}

/** The text in each bar of the timeline that can be seen. A part that the bar's edge cuts off ends in CUT. */
const visibleLabels = (page) => page.locator('.lane button').evaluateAll((bars) => bars.map((bar) => {
  const box = bar.getBoundingClientRect();
  return [...bar.childNodes].map((part) => {
    const range = document.createRange();
    range.selectNode(part);
    const { top, bottom, right } = range.getBoundingClientRect();
    if (top >= box.bottom - 1) return '';
    return part.textContent + (right > box.right + 1 || bottom > box.bottom + 1 ? 'CUT' : '');
  }).join('');
}));

export const operator = {
  async 'the operator sees a host die'({ world, context }) {
    const pool = await (await fetch(world.agents[0])).json();
    const avg = world.nodes.find(({ name }) => name === pool.avg);
    const { page, errors, says } = await open(context, world.nodes.find((node) => node !== avg));
    await says('groups', `Leader: ${avg.name}`);
    await avg.crash();
    await says('troubles', `${avg.name} does not respond at all`);
    await says('troubles', 'Check that the host is running and connected');
    assert.equal(await page.locator('#troubles li', { hasText: avg.name }).count(), 1);
    await says('groups', 'web: 2 of 3 gateways in rotation');
    await says('groups', 'probes of its URL fail');
    await says('log', `previous leader: ${avg.name}`);
    assert.deepEqual(errors, []);
    await page.close();
  },

  async 'the operator sees first why no agent leads'({ world, context }) {
    const { page, errors, says } = await open(context, world.nodes[0]);
    // As an agent answers whose link is dead: loopback has none that could die.
    await page.route('**/status', async (route) => {
      const status = await (await route.fetch()).json();
      Object.assign(status.groups[0], { avg: '', standby: '', state: 'Initial' });
      const causes = [{ code: 'socket', severity: 'warning', text: 'interface eth0 is down', remedy: '' },
        { code: 'no_leader', severity: 'warning', text: 'no leader is elected', remedy: 'wait', secondary: true }];
      await route.fulfill({ json: { ...status, conditions: [...causes, ...status.conditions] } });
    });
    await says('groups', 'No leader.');
    await says('groups', 'waiting');
    assert.match(await page.locator('#troubles').innerText(), /^Interface eth0 is down/);
    assert.doesNotMatch(await page.locator('#troubles').innerText(), /leader is elected/);
    await page.unrouteAll({ behavior: 'ignoreErrors' });
    assert.deepEqual(errors, []);
    await page.close();
  },

  async 'the operator sees a drain, on a phone'({ world, context }) {
    const [node] = world.nodes;
    const { page, errors, says } = await open(context, node);
    await page.setViewportSize(PHONE);
    node.ctl('drain', 'web');
    await says('groups', 'drained manually; clear with glbpctl undrain web');
    assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), 'the page is too wide');
    node.ctl('undrain', 'web');
    await says('groups', 'web: 3 of 3 gateways in rotation');
    assert.deepEqual(errors, []);
    await page.close();
  },

  async 'the operator sees who took over from a drained leader, in labels that are never cut'({ world, context }) {
    const leader = await world.avg();
    const { page, errors, says } = await open(context, leader);
    leader.ctl('drain', 'web');
    const cause = `took over from ${leader.name}: ${leader.name} is draining`;
    await says('groups', `leader: ${cause}`);
    const successor = await world.avg();
    const bar = page.locator(`.lane[aria-label="${successor.name}"] .leader`).last();
    assert.match(await bar.getAttribute('title'), new RegExp(`so far: ${cause}$`));

    // A bar's length depends on the time, so the test sets it.
    const style = await page.addStyleTag({ content: '/* replaced below */' });
    const labelsAt = async (width) => {
      await style.evaluate((sheet, px) => { sheet.textContent = `.lane button { width: ${px}px !important }`; }, width);
      const labels = await visibleLabels(page);
      assert.deepEqual(labels.filter((label) => label.includes('CUT')), [], `in bars of ${width} px`);
      return labels;
    };
    assert.ok((await labelsAt(600)).includes(`leader: ${cause}`));
    assert.ok((await labelsAt(80)).includes('leader'));
    assert.equal((await labelsAt(20)).join(''), '');
    assert.deepEqual(errors, []);
    await page.close();
  },

  async 'the operator sees an outage'({ world, context }) {
    const [node] = world.nodes;
    const { page, errors, says } = await open(context, node);
    for (const { bff } of world.nodes) bff.kill('SIGKILL');
    await says('troubles', 'No gateway is in rotation');
    await says('troubles', `The check ${node.url}/health (health) is down (connection refused)`);
    assert.match(await page.title(), /^✖ bff-1/);
    await node.agent.end();
    await says('live', 'This agent is not responding');
    node.startAgent();
    await says('live', 'live');
    assert.deepEqual(errors, []);
    await page.close();
  },
};
