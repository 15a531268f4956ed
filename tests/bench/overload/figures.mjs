// The figures of one cell, from what its pages saw and its BFFs applied.
import { TIMEOUT_MS } from './traffic.mjs';

/**
 * @typedef {object} Recording
 * @property {number} faultAt
 * @property {import('./traffic.mjs').Request[]} requests those that were sent
 * @property {import('./fetch.mjs').Attempt[]} attempts
 * @property {{ host: string, id: string, method: string, sentAt: number, startedAt: number }[]} journal
 */

function tally(values) {
  const counts = {};
  for (const value of values) counts[value] = (counts[value] ?? 0) + 1;
  return counts;
}

/** @type {(values: number[], share: number) => number} */
export const quantile = (values, share) => Math.round(values.toSorted((a, b) => a - b)[Math.floor(share * values.length)]);

/**
 * A session that lives in one BFF's memory ends whenever another process serves its page.
 * @param {import('./traffic.mjs').Request[]} requests
 * @returns {number}
 */
export function countLogouts(requests) {
  const lastPids = new Map();
  let logouts = 0;
  for (const { page, pid } of requests.filter(({ error }) => !error)) {
    if (lastPids.has(page) && lastPids.get(page) !== pid) logouts++;
    lastPids.set(page, pid);
  }
  return logouts;
}

/** @param {Recording} recording */
export function figuresOf({ requests, attempts, journal }) {
  const failures = requests.filter(({ error }) => error);
  const writes = tally(journal.filter(({ method }) => method === 'POST').map(({ id }) => id));
  const unsent = new Set(attempts.filter(({ isUnsent }) => isUnsent).map(({ sentAt }) => sentAt));
  return {
    sent: requests.length,
    failed: failures.length,
    errors: tally(failures.map(({ error }) => error)),
    applied: journal.length,
    doubled: Object.values(writes).filter((count) => count > 1).length,
    failedButWritten: failures.filter(({ id }) => writes[id]).length,
    unsent: unsent.size,
    unsentButApplied: journal.filter(({ sentAt }) => unsent.has(sentAt)).length,
    lateMs: quantile(requests.map(({ lateMs }) => lateMs), 0.99),
  };
}

/**
 * The figures of the requests after the warm-up. One that failed counts as having taken the whole timeout.
 * @param {Recording} recording
 * @returns {{ medianMs: number, p95Ms: number, extraShare: number }}
 */
export function speedOf({ requests, journal }) {
  const measured = requests.filter(({ atMs }) => atMs >= 0);
  const times = measured.map(({ ms, error }) => (error ? TIMEOUT_MS : ms));
  const applied = tally(journal.map(({ id }) => id));
  const extra = measured.reduce((sum, { id }) => sum + (applied[id] ?? 1) - 1, 0);
  return { medianMs: quantile(times, 0.5), p95Ms: quantile(times, 0.95), extraShare: extra / measured.length };
}
