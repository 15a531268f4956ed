// Each button does what it says, as often as it is pressed.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { eventually, until } from '../../support/wait.mjs';
import { NODES } from './running-demo.mjs';

const otherThan = (node) => NODES.find((other) => other !== node);
const pids = (demo) => NODES.flatMap((node) => [demo.pid(node, 'agent'), demo.pid(node, 'bff')]);

/** For each button of a host: the responses of its gateway, its state in the pool, and the buttons that it leaves disabled. */
const EFFECTS = {
  Kill: { health: 'refused', state: 'down', disables: ['Kill', 'Freeze', '503', 'API 500', '+250 ms', '+3 s'] },
  Freeze: { health: 'silent', state: 'down', disables: ['Freeze', '503', 'API 500', '+250 ms', '+3 s'] },
  503: { health: 503, state: 'down', disables: ['503'] },
  'API 500': { health: 200, api: 500, state: 'active', disables: ['API 500'] },
  '+250 ms': { health: 200, atLeastMs: 240, state: 'active', disables: ['+250 ms'] },
  '+3 s': { health: 200, atLeastMs: 2900, state: 'down', disables: ['+3 s'] },
  Drain: { health: 200, state: 'draining', disables: ['Drain'] },
  'Power off': { health: 'refused', state: 'down', hasAgent: false, disables: ['Kill', 'Freeze', '503', 'API 500', '+250 ms', '+3 s', 'Drain', 'Power off'] },
};

async function checkEffect(demo, node, { health, api = health, atLeastMs = 0, state, hasAgent = true }) {
  const responses = await Promise.all(['/health', '/api/whoami'].map((path) => demo.request(node, path)));
  assert.deepEqual(responses.map(({ status }) => status), [health, api]);
  assert.ok(responses[1].ms >= atLeastMs, `it responded after ${responses[1].ms} ms`);
  assert.equal(!!await demo.pool(node), hasAgent);
  await eventually(async () => assert.equal((await demo.pool(otherThan(node)))?.gateways.find(({ id }) => id === node).state, state));
}

export const buttons = {
  async 'a host is powered off and restored twice, with a reload between'({ demo, open }) {
    const visitor = await open();
    for (const round of [1, 2]) {
      await visitor.press('bff-1', 'Power off');
      await checkEffect(demo, 'bff-1', EFFECTS['Power off']);
      await visitor.press('bff-1', 'Restore');
      await demo.untilWhole();
      if (round === 1) await visitor.reload();
    }
  },

  async 'every button has its effect, and the hosts can be restored after each'({ demo, open, t }) {
    const visitor = await open();
    const labels = await visitor.labels('bff-1');
    const faults = labels.filter((label) => label !== 'Restore');
    assert.deepEqual(faults.toSorted(), Object.keys(EFFECTS).sort());
    assert.deepEqual(await visitor.labels('all'), ['Rolling restart', 'All off', 'Restore all']);

    for (const [k, label] of faults.entries()) {
      const node = NODES[k % NODES.length];
      await t.test(`${label} on ${node}`, async () => {
        await visitor.offers(node, faults);
        await visitor.press(node, label);
        await checkEffect(demo, node, EFFECTS[label]);
        await visitor.offers(node, labels.filter((other) => !EFFECTS[label].disables.includes(other)));
        await visitor.offers('all', ['All off', 'Restore all']);
        assert.ok(await visitor.button('top', 'Restore all').isEnabled());
        await visitor.press(node, 'Restore');
        await demo.untilWhole();
      });
    }

    await t.test('Kill the gateway in use', async () => {
      await visitor.inUse();
      await visitor.press('top', 'Kill the gateway in use');
      const [victim] = /bff-\d/.exec((await visitor.events()).find((text) => text.startsWith('you ordered')));
      await checkEffect(demo, victim, EFFECTS.Kill);
      await visitor.press('top', 'Restore all');
      await demo.untilWhole();
    });

    for (const round of [1, 2]) {
      await t.test(`All off, round ${round}`, async () => {
        await visitor.press('all', 'All off');
        for (const node of NODES) assert.deepEqual([(await demo.request(node, '/health')).status, await demo.pool(node)], ['refused', undefined]);
        await visitor.offers('all', ['Restore all']);
        await visitor.offers('top', ['Restore all']);
        await visitor.press('all', 'Restore all');
        await demo.untilWhole();
      });
    }

    await t.test('Rolling restart', async () => {
      await visitor.tab.shows('ok');
      const before = pids(demo);
      const begun = Date.now();
      await visitor.press('all', 'Rolling restart');
      assert.equal((await visitor.events()).find((text) => text.includes('rolling restart')), 'the rolling restart has finished', demo.output.slice(-2000));
      assert.deepEqual(pids(demo).filter((pid) => before.includes(pid)), []);
      await demo.untilWhole();
      const requests = (await visitor.tab.requests()).filter(({ at }) => at > begun);
      assert.ok(requests.length > 0);
      assert.deepEqual(requests.filter(({ error }) => error), []);
    });
  },

  async 'a double click kills one gateway, even if the order ends between its clicks'({ open }) {
    const visitor = await open();
    const button = visitor.button('top', 'Kill the gateway in use');
    await visitor.press('top', 'Kill the gateway in use');
    await until('the next gateway is in use', () => button.isEnabled());
    await button.hover();
    await visitor.page.mouse.down({ clickCount: 2 });
    await visitor.page.mouse.up({ clickCount: 2 });
    assert.equal((await visitor.events()).filter((text) => text.startsWith('you ordered')).length, 1);
    await visitor.press('top', 'Kill the gateway in use');
    assert.equal((await visitor.events()).filter((text) => text.startsWith('you ordered')).length, 2);
  },

  async 'holding Enter kills one gateway, and the next press another'({ open }) {
    const visitor = await open();
    const button = visitor.button('top', 'Kill the gateway in use');
    const orders = async () => (await visitor.events()).filter((text) => text.startsWith('you ordered')).length;
    await visitor.inUse();
    await until('the button is enabled', () => button.isEnabled());
    await button.focus();
    await visitor.page.keyboard.down('Enter');
    await visitor.untilIdle();
    await visitor.page.locator('.card.lost').waitFor();
    await until('the next gateway is in use', () => button.isEnabled());
    await visitor.page.keyboard.down('Enter'); // the key is still down, so this is a repeat
    assert.equal(await orders(), 1);
    await visitor.page.keyboard.up('Enter');
    await visitor.page.keyboard.press('Enter');
    assert.equal(await orders(), 2);
  },

  async 'a rolling restart goes on after a reload, and the events name each host and the end'({ demo, open }) {
    const visitor = await open();
    await visitor.offers('all', ['Rolling restart', 'All off']);
    const before = pids(demo);
    await visitor.button('all', 'Rolling restart').click();
    await until('the first host restarts', () => demo.pid('bff-1', 'bff') !== before[1]);
    await visitor.reload();
    await visitor.running.getByText('Rolling restart, now bff-').waitFor();
    await visitor.offers('all', []);
    const order = await visitor.page.evaluate(async () => (await fetch('control',
      { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: '{"what": "roll"}' })).json());
    assert.deepEqual(order, { error: 'a rolling restart is running' });

    await visitor.untilIdle();
    assert.deepEqual(pids(demo).filter((pid) => before.includes(pid)), []);
    assert.deepEqual((await visitor.events()).filter((text) => text.includes('rolling restart')).reverse(), [
      ...NODES.flatMap((node) => [`rolling restart: ${node} is restarting`, `rolling restart: ${node} has returned to the pool`]),
      'the rolling restart has finished',
    ]);
    assert.deepEqual((await visitor.tab.requests()).filter(({ error }) => error), []);
    await visitor.offers('all', ['Rolling restart', 'All off']);
  },

  async 'a rolling restart goes on while its tab is hidden'({ demo, open }) {
    const visitor = await open();
    const before = pids(demo);
    await visitor.button('all', 'Rolling restart').click();
    await visitor.hide();
    await until('all hosts have restarted', () => pids(demo).every((pid) => !before.includes(pid)), 60_000);
    await demo.untilWhole();
    assert.deepEqual((await visitor.tab.requests()).filter(({ error }) => error), []);
  },

  async 'a rolling restart stops at a fault from the terminal, and says so'({ demo, open }) {
    const visitor = await open();
    const [first, second] = ['bff-1', 'bff-2'].map((node) => demo.pid(node, 'bff'));
    await visitor.button('all', 'Rolling restart').click();
    await until('the first host restarts', () => demo.pid('bff-1', 'bff') !== first);
    demo.type('b 3');
    await visitor.logs('the rolling restart has stopped: bff-3 has a fault, so bff-2 was not restarted');
    assert.equal(demo.pid('bff-2', 'bff'), second);
    await visitor.offers('all', ['All off', 'Restore all']);
  },

  async 'the buttons follow faults from the terminal, and one press restores several'({ demo, open }) {
    const visitor = await open();
    await visitor.offers('all', ['Rolling restart', 'All off']);
    assert.deepEqual(await visitor.labels('top'), ['Kill the gateway in use']);
    demo.type('d 1');
    demo.type('b 1');
    process.kill(demo.pid('bff-2', 'agent'), 'SIGKILL');
    process.kill(demo.pid('bff-3', 'agent'), 'SIGSTOP');
    await visitor.offers('bff-1', ['Power off', 'Restore']);
    for (const node of ['bff-2', 'bff-3'])
      await visitor.offers(node, ['Kill', 'Freeze', '503', 'API 500', '+250 ms', '+3 s', 'Power off', 'Restore']);
    await visitor.press('top', 'Restore all');
    await demo.untilWhole();
  },

  async "a button keeps the keyboard's focus, and does nothing while it is disabled"({ demo, open }) {
    const visitor = await open();
    for (const [row, label] of [['bff-2', 'Drain'], ['top', 'Restore all']]) {
      const button = visitor.button(row, label);
      await until(`${label} is enabled`, () => button.isEnabled());
      await button.press('Enter');
      await visitor.untilIdle();
      assert.ok(await button.isDisabled());
      assert.ok(await button.evaluate((element) => element === document.activeElement), `${label} has lost the focus`);
      await visitor.page.keyboard.press('Enter');
    }
    assert.deepEqual((await visitor.events()).filter((text) => text.startsWith('you ordered')), ['you ordered: Restore bff-2', 'you ordered: Drain bff-2']);
    await demo.untilWhole();
  },

  async 'the page shows a running order, and gives up on one that does not end'({ demo, open, t }) {
    // One order waits for its host's lock. The other one gets no response from the server.
    const holder = spawn('flock', [join(demo.dir, 'bff-1/lock'), 'sh', '-c', 'echo locked; cat']);
    t.after(() => holder.stdin.end());
    await once(holder.stdout, 'data');
    const [blocked, unheard] = [await open(), await open()];
    await unheard.page.route('**/control', (route) => route.request().method() === 'POST' || route.continue());

    await Promise.all([[blocked, 'it did not end within 30 s'], [unheard, 'the demo does not respond']].map(async ([visitor, reason]) => {
      await visitor.button('bff-1', 'Kill').click();
      assert.equal(await visitor.running.innerText(), 'Running: Kill bff-1 …');
      await visitor.offers('bff-2', []);
      await visitor.untilIdle();
      assert.equal(await visitor.complaint.innerText(), `"Kill bff-1" failed: ${reason}`);
    }));
    holder.stdin.end();
    // This order would follow the abandoned one, if that still waited for the lock.
    await blocked.press('bff-1', 'Drain');
    await checkEffect(demo, 'bff-1', EFFECTS.Drain);
  },
};
