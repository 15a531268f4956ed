// The rules of the demo that need neither a browser nor hosts.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SignsOfLife } from '../../../client/example/src/signs-of-life.ts';
import { RollingRestart } from '../../../deploy/page/rolling-restart.mjs';

const url = 'http://one';
const poolWith = (state, stamp = {}) => ({ term: 5, version: 5, ...stamp, gateways: [{ url, state, alive: state !== 'down' }] });

test('a gateway is confirmed by the agents, and no longer once they are silent', () => {
  const signs = new SignsOfLife();
  assert.equal(signs.isConfirmed(url), false);
  signs.noteServed({ url, successRate: 1 });
  for (const [state, isConfirmed] of [['active', true], ['down', false], ['draining', true]]) {
    signs.notePool(poolWith(state));
    assert.equal(signs.isConfirmed(url), isConfirmed, state);
  }
  signs.noteSilence();
  assert.equal(signs.isConfirmed(url), false);
});

test('without agents, a gateway is confirmed by its own latest response', () => {
  const signs = new SignsOfLife();
  const steps = [['noteProbe', 1, true], ['noteProbe', 0.85, false], ['noteProbe', 0.72, false], ['noteProbe', 0.76, true],
    ['noteServed', 0.99, true], ['noteProbe', 0.84, false], ['noteServed', 0.86, true]];
  for (const [note, successRate, isConfirmed] of steps) {
    signs[note]({ url, successRate });
    assert.equal(signs.isConfirmed(url), isConfirmed, `${note} ${successRate}`);
    assert.equal(signs.isConfirmed('http://other'), false);
  }
});

test('a state is unfetched only if it differs, and the pool of the agents is the newer one', () => {
  const signs = new SignsOfLife();
  signs.notePool(poolWith('draining'));
  for (const stamp of [{ version: 4 }, { term: 4, version: 9 }]) assert.equal(signs.unfetchedState(url, poolWith('active', stamp)), 'draining');
  for (const stamp of [{ version: 6 }, { term: 6, version: 1 }]) assert.equal(signs.unfetchedState(url, poolWith('active', stamp)), undefined);
  assert.equal(signs.unfetchedState(url, poolWith('draining', { version: 4 })), undefined);
  assert.equal(signs.unfetchedState(url, undefined), undefined);
});

/** Resolves with the steps of a rolling restart of the hosts a and b, as text. */
async function roll(hosts) {
  const rolling = new RollingRestart({ restart: async () => null, readFaults: async () => ({ a: [], b: [] }), ...hosts }, 0);
  const run = rolling.run(['a', 'b']);
  assert.equal(rolling.current, 'a');
  await run;
  assert.equal(rolling.current, '');
  return rolling.steps.map(({ what, node, error }) => [what, node ?? error].join(' ').trim());
}

test('a rolling restart names each host and its end', async () => {
  assert.deepEqual(await roll({}), ['restarting a', 'back a', 'restarting b', 'back b', 'finished']);
});

test('a rolling restart stops at a host that does not return, and before it would add to a fault', async () => {
  assert.deepEqual(await roll({ restart: async (node) => `${node} is gone` }), ['restarting a', 'failed a is gone']);
  assert.deepEqual(await roll({ readFaults: async () => ({ a: ['kill'], b: [] }) }),
    ['restarting a', 'back a', 'failed a has a fault, so b was not restarted']);
});
