// How the status page turns events into bars, without a browser. The events have the order and the fields of a real agent's.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';

const { Lanes, describeSpan } = runInNewContext(`${readFileSync('agent/http/timeline.js', 'utf8')}; ({ Lanes, describeSpan })`,
  { document: { addEventListener() {} }, time: String, ms: String });

const GROUP = { avg: 'leader', hold_ms: 1000, gateways: [], members: [] };
const START = { at: 0, event: 'start', text: 'started' };
const FOUND_LEADER = { at: 2, event: 'avg', node: 'leader' };
const NO_LEADER = { at: 250, event: 'state', reason: 'no_avg', from: 'Listen', to: 'Speak' };
const FAILS = { event: 'gateway', node: 'other', from: 'active', to: 'down', reason: 'no_answer', cause: 'probes fail' };
const JOINS = { event: 'gateway_new', node: 'other', from: 'active', to: 'active' };
const BEFORE = 'so far: since before this agent joined';

/** The descriptions of a node's bars on one track, at the time 9000, as the agent `self` sees them. */
function bars(node, track, ...events) {
  const { spans } = new Lanes(GROUP, [START, ...events], 'self');
  return [...spans].filter((span) => span.node === node && span.track === track).map((span) => describeSpan(span, 9000));
}

test('a leader that the agent finds was not elected at that time', () => {
  assert.deepEqual(bars('leader', 'role', FOUND_LEADER), [`leader leader from before 2, for at least 8998 ${BEFORE}`]);
});

test('an election that the agent sees has its time', () => {
  for (const node of ['leader', 'self'])
    assert.deepEqual(bars(node, 'role', NO_LEADER, { at: 500, event: 'avg', node }), [`${node} leader from 500, for 8500 so far: elected`]);
  assert.deepEqual(bars('other', 'role', FOUND_LEADER, { at: 600, event: 'avg', node: 'other', other: 'leader' }),
    ['other leader from 600, for 8400 so far: took over from leader']);
});

test('a change that the first pool reveals has no time or cause, and the state file is not drawn', () => {
  const changes = {
    down: FAILS,
    draining: { event: 'gateway', node: 'other', from: 'active', to: 'draining' },
    active: JOINS,
    'not in the pool': { event: 'gateway_left', node: 'other', cause: 'removed' },
  };
  for (const [state, change] of Object.entries(changes))
    assert.deepEqual(bars('other', 'state', FOUND_LEADER, { at: 3, ...change }), [`other ${state} from before 3, for at least 8997 ${BEFORE}`]);
});

test('an agent that starts alone does not date the outage of the others', () => {
  assert.deepEqual(bars('other', 'state', NO_LEADER, { at: 500, event: 'avg', node: 'self' }, { at: 500, ...FAILS }),
    [`other down from before 500, for at least 8500 ${BEFORE}`]);
});

test('a change after the first pool has its time and cause', () => {
  const ownReturn = { at: 50, event: 'gateway', node: 'self', from: 'suspect', to: 'active' };
  assert.equal(bars('other', 'state', FOUND_LEADER, ownReturn, { at: 60, ...FAILS }).at(-1), 'other down from 60, for 8940 so far: probes fail');
  assert.equal(bars('other', 'state', FOUND_LEADER, { at: 2000, ...FAILS }).at(-1), 'other down from 2000, for 7000 so far: probes fail');
});

test('what the start itself causes has its time and cause', () => {
  const passes = { at: 49, check: 'health', up: true, text: 'Unknown -> Up' };
  assert.deepEqual(bars('self', 'state', FOUND_LEADER, passes, { at: 50, event: 'gateway', node: 'self', from: 'suspect', to: 'active' }),
    ['self active from 50, for 8950 so far: Unknown -> Up']);
  assert.deepEqual(bars('other', 'state', NO_LEADER, { ...FOUND_LEADER, at: 500 }, { at: 501, ...JOINS }),
    ['other active from 501, for 8499 so far: joined the pool']);
});
