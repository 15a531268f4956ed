// Takes a host of a trial back to an earlier state, which costs less than booting another host and setting it up.
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { until } from '../../support/wait.mjs';
import { startBff } from '../recipes/first-page.mjs';

/** @typedef {import('../recipes/site.mjs').Site['hosts'][number]} Host */

/** The files that are restored. A row that changes any other file of /etc or /opt fails the reset, and needs a site of its own. */
const FILES = '/etc/glbpd /etc/nginx /etc/nftables.conf /etc/systemd/system /run/units';
const MOUNTS = "awk '$5 !~ /^.run.netns/ { print $1, $5 }' /proc/self/mountinfo";

/** What a row could leave behind, apart from its programs. The layers hold every file that differs from the machine's. */
const STATE = `find /run/layers/{etc,opt}/upper /run/units /usr/local/bin -type f -exec cksum {} + -o -type l -printf '%p %l\\n' | sort
  ${MOUNTS}; ip -4 -brief address; nft list tables | sort; echo $HOSTNAME`;

const SAVE = `mkdir /run/saved; cd /run/saved
  tar -cPf files $(ls -d ${FILES} 2>/dev/null); ${MOUNTS} >mounts; printf '%s\\n' /run/* >run`;

/** The agent's state file goes too, because it has the drains and the members. */
const RESTORE = `${MOUNTS} | grep -vxFf /run/saved/mounts | tac | while read -r _ path; do umount "$path"; done
  [ ! -e /run/glbpd-forward ] || glbpctl forward --cleanup
  nft flush ruleset
  rm -rf ${FILES} /run/glbpd* /run/nginx.pid /run/nginx/* /var/lib/glbpd/* /var/lib/glbpd-drain
  rm -rf --one-file-system $(printf '%s\\n' /run/* | grep -vxFf /run/saved/run)
  tar -xPf /run/saved/files
  find /run/logs -name "$HOSTNAME-*.log" ! -name '*-boot.log' ! -name '*-gateway-3000.log' -delete`;

/** A process keeps its sockets until its last thread has exited. */
const isRunning = (pid) => globSync(`/proc/${pid}/task/*/status`).some((path) => {
  try {
    return /^State:\s[^ZX]/m.test(readFileSync(path, 'utf8'));
  } catch {
    return false; // the thread has just exited
  }
});

/**
 * Records the host's present state.
 * @param {Host} host
 * @returns {Promise<void>}
 */
export async function saveState(host) {
  host.savedState = await host.root.run(`${SAVE}; ${STATE}`);
}

/**
 * Ends all programs but the BFF, and restores the files, the mounts and the firewall. nginx and the units stay stopped.
 * @param {Host} host
 * @returns {Promise<void>}
 */
export async function reset(host) {
  const bff = host.gateways.get(3000);
  const killed = host.halt([host.holder.pid, bff.pid]);
  await until(`the programs of ${host.name} to end`, () => !killed.some(isRunning));
  await host.root.run(`${RESTORE}; echo ${bff.pid} >/run/bff.pid`);
  if (bff.exit) await startBff(host);
}

/**
 * The programs that ran at `saveState()` must run again, because the forwarder has tables of its own.
 * @param {Host} host
 * @returns {Promise<void>}
 */
export async function assertSavedState(host) {
  assert.equal(await host.root.run(STATE), host.savedState, `${host.name} differs from its state before the row`);
}
