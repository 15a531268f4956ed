// The table of glbpd's setups and keepalived's.
import { loadavg } from 'node:os';
import { measureWrites, SETUPS } from '../../support/experiments/writes.mjs';
import { measureCells, printTable, seconds } from './cells.mjs';
import { PEER_ROWS } from './rows.mjs';

function describe({ failed, twice, longestMs }) {
  return [failed.length && `${failed.length} failed`, twice.length && `**${twice.length} twice**`, `${seconds(longestMs)} s`].filter(Boolean).join(', ');
}

function details({ requests, failed }) {
  const errors = [...new Set(failed.map(({ error }) => error))].map((kind) => `${failed.filter(({ error }) => error === kind).length} with ${kind}`);
  const slow = requests.filter(({ ms }) => ms > 1000).length;
  const applied = failed.filter((request) => request.applied > 0).length;
  return [`${requests.length} sent`, `${slow} took over 1 s`, ...errors, `${applied} failed but were applied`, `load ${loadavg()[0]}`].join(', ');
}

export async function comparePeers({ rows, systems, atOnce }) {
  const cells = rows.flatMap((row) => systems.map((system) => ({ name: `${row}, ${system}`, row, system })));
  await measureCells(cells, atOnce, async (cell) => {
    const result = await measureWrites(SETUPS[cell.system], PEER_ROWS[cell.row].fault);
    cell.text = describe(result);
    console.error(`${cell.name}: ${cell.text} (${details(result)})`);
  });
  const textsOf = (row) => cells.filter((cell) => cell.row === row).map(({ text }) => text ?? 'ERROR');
  printTable(['fault of the BFF', ...systems], rows.map((row) => [PEER_ROWS[row].title, ...textsOf(row)]));
}
