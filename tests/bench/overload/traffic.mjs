// The requests of a run, and when they show that the site is well. Times count from the start of the fault.
import { random } from '../../support/experiments/partition.mjs';

/**
 * A request gets `ms` when it ends, with an `error` or the `pid` of the BFF that responded. `workMs` is its service time at a BFF with workers.
 * @typedef {{ id: number, atMs: number, page: number, method: string, workMs?: number, lateMs?: number, ms?: number, error?: string, pid?: number }} Request
 */

/**
 * Each of the `newcomers` takes the place of the visitor at its page.
 * @typedef {{ requests: Request[], newcomers: { atMs: number, page: number }[] }} Plan
 */

export const TIMEOUT_MS = 10_000;
export const NEVER_S = 90;
const WELL = { forMs: 20_000, slowMs: 2000, slowShare: 0.05 };
const POST_SHARE = 0.3;

/** @type {(weight: number) => number} */
export const workMsAt = (weight) => 110 * 100 / weight;

/** @type {(pages: number, next: () => number) => { page: number, method: string }} */
export const pickPageAndMethod = (pages, next) => ({ page: Math.floor(next() * pages), method: next() < POST_SHARE ? 'POST' : 'GET' });

/**
 * Each second gets its share of the requests at random moments, so a seed changes their order and pages, but not the load.
 * @param {import('./rows.mjs').Row} row
 * @param {number} seed
 * @returns {Plan}
 */
export function planEvenTraffic({ weights, pages, load, peak = load, warmUpS, faultS }, seed) {
  const next = random(seed);
  const capacity = weights.reduce((sum, weight) => sum + 1000 / workMsAt(weight), 0);
  const requests = [];
  let due = 0;
  for (let second = -warmUpS; second < faultS + NEVER_S + (WELL.forMs + TIMEOUT_MS) / 1000; second++) {
    due += capacity * (second >= 0 && second < faultS ? peak : load);
    while (requests.length < due)
      requests.push({ id: requests.length, atMs: 1000 * (second + next()), ...pickPageAndMethod(pages, next) });
  }
  return { requests: requests.sort((a, b) => a.atMs - b.atMs), newcomers: [] };
}

/**
 * @param {Request[]} requests
 * @param {number} faultS
 * @param {number} nowMs
 * @returns {number | 'never' | undefined} the seconds from the fault's end to the start of the first good period; undefined while that is open
 */
export function secondsUntilWell(requests, faultS, nowMs) {
  for (let seconds = 0; seconds <= NEVER_S; seconds++) {
    const fromMs = 1000 * (faultS + seconds);
    const period = requests.filter(({ atMs }) => atMs >= fromMs && atMs < fromMs + WELL.forMs);
    const slow = period.filter(({ atMs, ms = nowMs - atMs }) => ms >= WELL.slowMs);
    if (period.some(({ error }) => error) || slow.length > WELL.slowShare * period.length) continue;
    return period.every(({ ms }) => ms !== undefined) ? seconds : undefined;
  }
  return 'never';
}
