// A PostgreSQL server with a data folder of its own, from the package that `unpack` provides.
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Process } from './cluster/process.mjs';
import { eventually } from './wait.mjs';

const require = createRequire(new URL('../../deploy/orders/', import.meta.url));

/** Debian's package for this machine's release. orders.sh and setup.sh in tests/suites make the same choice. */
export const postgresPackage = () => `postgresql-${readFileSync('/etc/debian_version', 'utf8').startsWith('12') ? 15 : 17}`;

/** PostgreSQL refuses to run as root. In a user namespace it has another ID, and can still read a checkout in root's home. */
export const UNPRIVILEGED = process.getuid() === 0 ? ['unshare', '--user', '--map-user=65534', '--map-group=65534'] : [];
const SETTINGS = ['fsync=off', 'jit=off', 'shared_buffers=16MB', 'dynamic_shared_memory_type=mmap'];
const START_MS = 90_000;

export class Postgres {
  #process;

  /** It listens on a Unix socket in `dir`, and with a network namespace `net` also on that one's addresses. */
  constructor(dir, net) {
    Object.assign(this, { dir, net, data: join(dir, 'postgres') });
  }

  /** The variables with which a program connects to the Unix socket. */
  get env() {
    return { PGHOST: this.dir, PGPORT: '5432', PGUSER: 'shop', PGDATABASE: 'postgres' };
  }

  async create() {
    const [program, ...args] = [...UNPRIVILEGED, 'initdb', '--no-sync', '--locale=C', '--encoding=UTF8', '--auth=trust', '--username=shop', this.data];
    await promisify(execFile)(program, args);
    writeFileSync(join(this.data, 'pg_hba.conf'), 'local all all trust\nhost all all samenet trust\n');
    await this.start();
  }

  async start() {
    const settings = [...SETTINGS, 'port=5432', `unix_socket_directories=${this.dir}`, `listen_addresses=${this.net ? '*' : ''}`];
    const argv = [...UNPRIVILEGED, 'postgres', '-D', this.data, ...settings.map((setting) => `--${setting}`)];
    this.#process = new Process(this.net?.argv(...argv) ?? argv, { log: join(this.dir, 'postgres.log') });
    await eventually(() => this.query('SELECT 1'), START_MS);
  }

  /** The fast shutdown of `systemctl stop`, which ends all sessions. */
  async stop() {
    this.#process?.kill('SIGINT');
    await this.#process?.exited;
  }

  /** Runs `body` with a session of its own. */
  async withSession(body) {
    const { Client } = require('pg');
    const session = new Client({ host: this.dir, port: 5432, user: 'shop', database: 'postgres' });
    await session.connect();
    try {
      return await body(async (sql, values) => (await session.query(sql, values)).rows);
    } finally {
      await session.end();
    }
  }

  /** Resolves with the rows. */
  query(sql, values) {
    return this.withSession((query) => query(sql, values));
  }
}
