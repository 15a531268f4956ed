// Behind PgBouncer, the example of docs/idempotency.md needs both changes that the page gives.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { Process } from '../../support/cluster/process.mjs';
import { codeBlock } from '../../support/manual.mjs';
import { Postgres, UNPRIVILEGED } from '../../support/postgres.mjs';
import { until } from '../../support/wait.mjs';

const dir = mkdtempSync(join(tmpdir(), 'glbp-orders-'));
const database = new Postgres(dir);

/** Prints the timeouts that apply inside the example's transactions, or the status of its error. */
const PRINT_TIMEOUTS = `
  import { transaction } from './deploy/orders/dist/database.js';
  const sql = "SELECT current_setting('idle_in_transaction_session_timeout') AS idle, current_setting('statement_timeout') AS statement";
  console.log(JSON.stringify(await transaction((query) => query(sql)).then(([row]) => row, ({ status }) => status)));
  process.exit();`;

async function timeoutsAt(port) {
  const env = { ...database.env, PGPORT: port };
  return JSON.parse((await promisify(execFile)(process.execPath, ['--input-type=module', '-e', PRINT_TIMEOUTS], { env })).stdout);
}

/** `settings` is the start of PgBouncer's file. */
async function timeoutsThroughPgBouncer(settings) {
  const [file, users] = [join(dir, 'pgbouncer.ini'), join(dir, 'users')];
  writeFileSync(users, '"shop" ""\n');
  writeFileSync(file, [settings, 'pool_mode = transaction', 'listen_port = 6432', `unix_socket_dir = ${dir}`,
    'auth_type = trust', `auth_file = ${users}`, '[databases]', `postgres = host=${dir} port=5432`, ''].join('\n'));
  const pooler = new Process([...UNPRIVILEGED, 'pgbouncer', file], { log: join(dir, 'pgbouncer.log') });
  try {
    await until(() => `PgBouncer listens: ${pooler.text()}`, () => existsSync(join(dir, '.s.PGSQL.6432')));
    return await timeoutsAt('6432');
  } finally {
    await pooler.end();
    rmSync(join(dir, '.s.PGSQL.6432'), { force: true });
  }
}

before(() => database.create());

after(async () => {
  await database.stop();
  rmSync(dir, { recursive: true });
});

test("with both of the page's changes, the example has its timeouts, and with only one it does not", async () => {
  const [ignoring, alterRole] = [codeBlock('pgbouncer-config'), codeBlock('pgbouncer-role')];
  const direct = await timeoutsAt('5432');
  assert.deepEqual(direct, { idle: '5s', statement: '6500ms' });
  assert.deepEqual(await timeoutsThroughPgBouncer(ignoring), { idle: '0', statement: '0' });
  await database.query(alterRole);
  assert.equal(await timeoutsThroughPgBouncer('[pgbouncer]'), 503);
  assert.deepEqual(await timeoutsThroughPgBouncer(ignoring), direct);
});
