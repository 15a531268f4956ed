// The tables of glbpd's setups and keepalived's.
import { loadavg } from 'node:os';
import { measureWrites, SETUPS } from '../../support/experiments/writes.mjs';
import { measureCells, printTable, seconds } from '../cells.mjs';
import { PEER_ROWS } from './rows.mjs';

const TITLES = {
  keepalived: 'keepalived with backups',
  track_script: 'keepalived with a `track_script`',
  address: 'virtual address',
  backups: 'virtual address with backups',
};

const slowOf = ({ requests }) => requests.filter(({ ms }) => ms > 1000).length;

function describe({ failed, twice, longestMs }) {
  return [failed.length && `${failed.length} failed`, twice.length && `${twice.length} twice`, `${seconds(longestMs)} s`].filter(Boolean).join(', ');
}

function details({ requests, failed }) {
  const errors = [...new Set(failed.map(({ error }) => error))].map((kind) => `${failed.filter(({ error }) => error === kind).length} with ${kind}`);
  const applied = failed.filter((request) => request.applied > 0).length;
  return [`${requests.length} sent`, `${slowOf({ requests })} took over 1 s`, ...errors, `${applied} failed but were applied`, `load ${loadavg()[0]}`].join(', ');
}

export async function comparePeers({ rows, systems, atOnce }) {
  const cells = rows.flatMap((row) => systems.map((system) => ({ name: `${row}, ${system}`, row, system })));
  await measureCells(cells, atOnce, async (cell) => {
    cell.result = await measureWrites(SETUPS[cell.system], PEER_ROWS[cell.row].fault);
    console.error(`${cell.name}: ${describe(cell.result)} (${details(cell.result)})`);
  });

  function printRows(corner, names, format) {
    const textsOf = (row) => cells.filter((cell) => cell.row === row).map(({ result }) => (result ? format(result) : 'ERROR'));
    printTable([corner, ...systems.map((system) => TITLES[system] ?? system)], names.map((row) => [PEER_ROWS[row].title, ...textsOf(row)]));
    console.log();
  }

  printRows('POSTs that failed', rows, ({ failed }) => failed.length);
  printRows('POSTs that were applied twice', rows, ({ twice }) => (twice.length > 0 ? `**${twice.length}**` : 0));
  printRows('longest wait (s)', rows, ({ longestMs }) => seconds(longestMs));
  const hangs = rows.filter((row) => PEER_ROWS[row].hangs);
  if (hangs.length > 0) printRows('POSTs that took over 1 s', hangs, slowOf);
}
