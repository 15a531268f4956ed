#!/usr/bin/env node
// Orders that fail, are applied twice or wait, with the example of docs/idempotency.md and PostgreSQL, compared with keepalived.
// Needs root, Chromium, and what `tests/run orders` installs.
//
//   tests/bench/orders.mjs [--rows NAME,…] [--systems NAME,…]
//
// Each system has one site, which gets the faults in turn. The sites run side by side, for about three minutes.
// A wait of about 6 s is an order whose key the failed host had locked, or whose attempt timed out. On an overloaded machine, orders can fail.
// An unknown name lists the rows or the systems. The exit code is 1 if an order failed or was not applied exactly once.
import '../support/script.mjs';
import { execFileSync } from 'node:child_process';
import { loadavg } from 'node:os';
import { parseArgs } from 'node:util';
import { FAULTS, measureOrders, SETUPS, withOrderShop } from '../support/experiments/orders.mjs';
import { postgresPackage } from '../support/postgres.mjs';
import { useServers } from '../support/servers.mjs';
import { select } from './comparison.mjs';
import { measureCells, printTable, seconds } from './cells.mjs';

const SLOW_MS = 2000;

function describe(orders) {
  const count = (isCounted) => orders.filter(isCounted).length;
  // A success without a row in the database is a failure too.
  const [failed, twice] = [count(({ error, applied }) => error || applied === 0), count(({ applied }) => applied > 1)];
  if (failed + twice > 0) process.exitCode = 1;
  return `${failed}, ${twice}, ${count(({ ms }) => ms > SLOW_MS)}, ${seconds(Math.max(...orders.map(({ ms }) => ms)))} s`;
}

const { values: options } = parseArgs({ options: { rows: { type: 'string' }, systems: { type: 'string' } } });
const selected = select(options.rows, FAULTS);
const rows = Object.keys(FAULTS).filter((row) => selected.includes(row));
const columns = select(options.systems, SETUPS).map((name) => ({ name, orders: {} }));
useServers('keepalived', 'nginx', postgresPackage());
execFileSync('npm', ['run', '--silent', '--prefix', 'deploy/orders', 'build'], { stdio: 'inherit' });

await measureCells(columns, columns.length, ({ name, orders }) => withOrderShop(SETUPS[name], async (shop) => {
  for (const row of rows) {
    orders[row] = await measureOrders(shop, FAULTS[row]);
    const errors = new Set(orders[row].flatMap(({ error }) => error ?? []));
    console.error(`${row}, ${name}: ${describe(orders[row])} (${[`${orders[row].length} sent`, ...errors, `load ${loadavg()[0]}`].join(', ')})`);
  }
}));

const totals = columns.map(({ orders, error }) => (error ? undefined : Object.values(orders).flat()));
const cell = (orders) => (orders ? describe(orders) : 'ERROR');
console.log(`A cell has the orders that failed, were applied twice, and waited over ${SLOW_MS / 1000} s, and the longest wait.\n`);
printTable(['fault', ...columns.map(({ name }) => name)], [
  ...rows.map((row) => [FAULTS[row].title, ...columns.map(({ orders }) => cell(orders[row]))]),
  ['all', ...totals.map(cell)],
  ['orders sent', ...totals.map((orders) => orders?.length ?? 'ERROR')],
]);
process.exit();
