// The faults in the tables of writes.mjs.
import {
  blockingExport, briefCrash, crash, crashWithAgent, cutCable, databaseError, databaseHang, deploy, errorWithoutAgent, everywhere, flapping, hang,
  hostPause, oneStaysStalled, powerCut, repeated, restart, sharedHiccup, stallWithLateAgent, watched,
} from '../../support/experiments/writes.mjs';

/** These are compared with keepalived too. In those that `hangs` marks, it also matters how many POSTs wait. */
export const PEER_ROWS = {
  database: { title: 'its database hangs for 20 s', fault: databaseHang(20_000), hangs: true },
  restart: { title: 'it restarts without a drain, with POSTs of 2 s', fault: restart },
  crash: { title: 'it crashes', fault: crash },
  slow: { title: 'the same, with POSTs of 0.5 s', fault: { ...crash, orderMs: 500 } },
  hang20: { title: 'it hangs for 20 s', fault: hang(20_000), hangs: true },
  hang90: { title: 'it hangs for 90 s', fault: hang(90_000), hangs: true },
  export: { title: 'an export makes it hang for 20 s', fault: blockingExport(20_000), hangs: true },
  power: { title: 'its host loses power', fault: powerCut },
  deploy: { title: 'rolling deploy', fault: deploy },
};

const BRIEF_MS = 3000;
/** Outlasts the grace period after which a forwarder resets the connections, also that after an outage of all gateways. */
const LASTING_MS = 20_000;

/** A reload or a reset may also come after the recovery. */
const andAfter = (fault) => watched(fault, 5000);
const onAll = (fault) => watched(everywhere(fault, { apartMs: 333 }));
/** The pause lets the gateway return to the rotation. */
const twice = (fault) => andAfter(repeated(fault, { times: 2, pauseMs: 2500 }));
const briefRestart = { orderMs: restart.orderMs, inject: ({ host }) => host.restartBff() };
const crashWithSlowOrders = { ...briefCrash(BRIEF_MS), orderMs: 500 };

export const RELEASE_ROWS = {
  ...PEER_ROWS,
  ...Object.fromEntries(['database', 'hang20', 'hang90', 'export'].map((name) => [name, { ...PEER_ROWS[name], fault: andAfter(PEER_ROWS[name].fault) }])),
  error: { title: 'it returns 503 for 12 s', fault: andAfter(databaseError(12_000)) },
  flap: { title: 'it returns 503 for 1 s in every 2.3 s', fault: andAfter(flapping()) },
  pause: { title: 'all processes of its host pause for 2 s', fault: hostPause(2000) },
  cable: { title: "its host's cable is cut", fault: cutCable },
  'late-agent': { title: 'its database hangs for 12 s, and its agent is 1.5 s late', fault: andAfter(stallWithLateAgent(12_000)) },
  'agent-crash': { title: 'it crashes together with its agent', fault: crashWithAgent },
  'agent-error': { title: 'its agent is dead, and it returns 503 for 20 s', fault: andAfter(errorWithoutAgent(LASTING_MS)) },

  hiccup: { title: 'all return 503 for 3 s', fault: sharedHiccup() },
  'hiccup-early': { title: 'all return 503, it for 3 s and the others for 5 s', fault: sharedHiccup({ lateMs: 2000 }) },
  'hiccup-stays': { title: 'all return 503 for 3 s, but it for 15 s', fault: andAfter(everywhere(databaseError(BRIEF_MS), { own: databaseError(15_000) })) },
  'all-database': { title: 'the database hangs for all for 3 s', fault: watched(everywhere(databaseHang(BRIEF_MS))) },
  'all-stays': { title: 'the same, but for it for 20 s, and its reload takes 3 s', fault: andAfter(oneStaysStalled(LASTING_MS)) },
  'all-restart': { title: 'all restart without a drain, with POSTs of 2 s', fault: onAll(briefRestart) },
  'all-crash': { title: 'all crash for 3 s, with POSTs of 0.5 s', fault: onAll(crashWithSlowOrders) },
  'all-hang': { title: 'all hang for 3 s', fault: onAll(hang(BRIEF_MS)) },

  'twice-error': { title: 'twice in a row, it returns 503 for 3 s', fault: twice(databaseError(BRIEF_MS)) },
  'twice-hiccup': { title: 'twice in a row, all return 503 for 3 s', fault: twice(everywhere(databaseError(BRIEF_MS))) },
  'twice-database': { title: 'twice in a row, its database hangs for 3 s', fault: twice(databaseHang(BRIEF_MS)) },
  'twice-restart': { title: 'twice in a row, it restarts without a drain', fault: twice(briefRestart) },
  'twice-crash': { title: 'twice in a row, it crashes for 3 s, with POSTs of 0.5 s', fault: twice(crashWithSlowOrders) },
  'twice-hang': { title: 'twice in a row, it hangs for 3 s', fault: twice(hang(BRIEF_MS)) },
  'twice-export': { title: 'twice in a row, an export makes the BFF of the page hang for 3 s', fault: twice(blockingExport(BRIEF_MS)) },
};
