// A shop with PostgreSQL on a fourth host.
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { sleep } from '../../cluster/sh.mjs';
import { Postgres } from '../../postgres.mjs';
import { until } from '../../wait.mjs';
import { Shop } from '../writes/shop.mjs';
import { DATABASE_HOST } from './hosts.mjs';

const path = (relative) => fileURLToPath(new URL(relative, import.meta.url));
const EXAMPLE = path('../../../../deploy/orders');

/**
 * Each order takes 0.3 s inside its transaction, and finds its item in stock. It also waits there for whoever holds
 * advisory lock 1. The table `claims` is for the control that responds with 409.
 */
const ADDITIONS = `
  CREATE TABLE claims (key text PRIMARY KEY, reply json);
  ALTER TABLE orders ADD node text DEFAULT current_setting('application_name');
  CREATE FUNCTION work() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
    PERFORM pg_sleep(0.3);
    PERFORM pg_advisory_xact_lock_shared(1);
    INSERT INTO stock VALUES (NEW.item, 1000) ON CONFLICT DO NOTHING;
    RETURN NEW;
  END $$;
  CREATE TRIGGER work BEFORE INSERT ON orders FOR EACH ROW EXECUTE FUNCTION work()`;

const BUSY_SESSIONS = "SELECT FROM pg_stat_activity WHERE client_addr IS NOT NULL AND state <> 'idle' AND query <> 'SELECT 1'";

export class OrderShop extends Shop {
  script = { entryPoints: [path('page.js')], alias: { axios: join(EXAMPLE, 'node_modules/axios') } };

  get database() {
    return this.site.database;
  }

  async start() {
    const { site } = this;
    site.database = new Postgres(site.dir, await site.network.addHost(DATABASE_HOST));
    await this.database.create();
    await this.database.query(readFileSync(join(EXAMPLE, 'schema.sql'), 'utf8') + ADDITIONS);
    await super.start();
  }

  async stop() {
    await super.stop();
    await this.database?.stop();
  }

  /** While this is set, the BFFs commit their orders, but send no response. */
  holdResponses(holds) {
    const file = join(this.site.dir, 'hold');
    if (holds) writeFileSync(file, '');
    else rmSync(file, { force: true });
  }

  /** A BFF may still apply attempts for which nobody waits, so this waits until no transaction is open and no order is added. */
  appliedIds() {
    return this.database.withSession((query) => until('the database is idle', async () => {
      const before = await query('SELECT item FROM orders');
      await sleep(1000);
      const busy = await query(BUSY_SESSIONS);
      const after = await query('SELECT item FROM orders');
      return busy.length === 0 && after.length === before.length && after.map(({ item }) => item);
    }, 60_000));
  }
}
