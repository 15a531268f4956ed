#!/usr/bin/env node
// What a page in Chromium loses during faults while it sends POSTs, compared with keepalived in two forms, or with another release.
// Needs root, Chromium, and what `tests/run writes` installs.
//
//   tests/bench/writes.mjs [--at-once 4] [--rows NAME,…] [--systems NAME,…]
//   tests/bench/writes.mjs --against COMMIT [--release COMMIT] [--at-once 2] [--rows NAME,…]
//
// The first form runs each cell once, on a site of its own. They mostly wait, so --at-once runs several at a time.
//
// --against builds that commit, and runs its virtual address beside that of this tree, or of --release. --at-once then counts rows,
// each with two sites. It marks each figure that got worse in three runs of three, and exits with 1 if there is one.
//
// The rows are in tests/bench/writes/rows.mjs, and an unknown name lists them.
import '../support/script.mjs';
import { parseArgs } from 'node:util';
import { SETUPS } from '../support/experiments/writes.mjs';
import { useServers } from '../support/servers.mjs';
import { select } from './comparison.mjs';
import { buildCommit, buildTree } from './writes/builds.mjs';
import { comparePeers } from './writes/peers.mjs';
import { compareReleases } from './writes/releases.mjs';
import { PEER_ROWS, RELEASE_ROWS } from './writes/rows.mjs';

function refuse(message) {
  console.error(message);
  process.exit(2);
}

function orRefuse(attempt) {
  try {
    return attempt();
  } catch (error) {
    return refuse(error.message);
  }
}

const text = { type: 'string' };
const { values: options } = orRefuse(() => parseArgs({ options: { 'at-once': text, rows: text, systems: text, against: text, release: text } }));
const comparesReleases = options.against !== undefined;
const { 'at-once': atOnce = comparesReleases ? '2' : '4' } = options;
if (!/^[1-9]\d*$/.test(atOnce)) refuse(`--at-once takes the number of cells that run at a time, such as 4, not "${atOnce}"`);

if (comparesReleases) {
  if (options.systems !== undefined) refuse('--against compares only the virtual address with the handover; leave out --systems');
  const rows = select(options.rows, RELEASE_ROWS);
  const setups = orRefuse(() => [buildCommit(options.against), options.release === undefined ? buildTree() : buildCommit(options.release)]);
  useServers('nginx');
  await compareReleases({ rows, setups, atOnce: Number(atOnce) });
} else {
  if (options.release !== undefined) refuse('--release needs a release to compare it with; add --against COMMIT');
  const [rows, systems] = [select(options.rows, PEER_ROWS), select(options.systems, SETUPS)];
  useServers('keepalived', 'nginx');
  await comparePeers({ rows, systems, atOnce: Number(atOnce) });
}
process.exit();
