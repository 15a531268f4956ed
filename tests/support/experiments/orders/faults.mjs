// The faults that measureOrders() runs, in the form of ../writes/faults.mjs. repair(shop) readies the site for the next one.
import { readFileSync } from 'node:fs';
import { sleep } from '../../cluster/sh.mjs';
import { eventually } from '../../wait.mjs';
import { crash, hang, powerCut, watched } from '../writes/faults.mjs';
import { BOOT_MS } from '../writes/shop.mjs';

/** Outlasts the database's timeouts, and the grace period after which a forwarder resets the connections. */
const LASTING_MS = 20_000;

/** A repair that starts these services of the page's host again. */
const starting = (...services) => async ({ site, host }) => {
  host.start(...services);
  await eventually(() => host.get(3000, '/health'), BOOT_MS);
  await eventually(() => site.settled(), BOOT_MS);
};

function killWorker({ host }) {
  const { pid } = host.processes.nginx;
  const [worker] = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ');
  process.kill(Number.parseInt(worker), 'SIGKILL');
}

async function cutOffFromDatabase({ database, host }) {
  const heal = await database.net.drop('inet', `ip saddr 10.0.0.${host.number}`);
  await sleep(LASTING_MS);
  await heal();
}

async function restartDatabase({ database }) {
  await database.stop();
  await database.start();
}

/** The power cut has no repair, so it must come last. */
export const FAULTS = {
  crash: { title: 'the BFF crashes', ...crash, repair: starting('app') },
  nginx: { title: 'nginx is killed', ...watched({ inject: ({ host }) => host.stop('nginx', 'SIGKILL') }), repair: starting('nginx') },
  worker: { title: "nginx's worker is killed", ...watched({ inject: killWorker }), repair: starting() },
  hang: { title: 'the BFF hangs for 20 s', ...hang(LASTING_MS), repair: starting() },
  cut: { title: 'the host is cut off from the database for 20 s', inject: cutOffFromDatabase, repair: starting() },
  database: { title: 'PostgreSQL restarts', ...watched({ inject: restartDatabase }), repair: starting() },
  power: { title: 'the host loses power', ...powerCut },
};
