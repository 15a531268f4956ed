// The traffic of a busy site: random arrivals, random service times, and visitors who come and go. Times count from the end of the warm-up.
import { random } from '../../support/experiments/partition.mjs';
import { pickPageAndMethod } from './traffic.mjs';

/** Without `maxMs`, about one request in 10,000 would exceed the pages' timeout on any system. */
const WORK = { meanMs: 400, sigma: 1, maxMs: 8000 };
const MEAN_STAY_MS = 120_000;
/** The plan goes on for this long after the measured period, in case the row's steps take longer. */
const OVERTIME_S = 300;

const exponential = (next) => -Math.log(1 - next());
/** The Box-Muller transform. */
const normal = (next) => Math.sqrt(2 * exponential(next)) * Math.cos(2 * Math.PI * next());
const drawWorkMs = (next) => Math.round(Math.min(WORK.meanMs * Math.exp(WORK.sigma * normal(next) - WORK.sigma ** 2 / 2), WORK.maxMs));

/** The moments of a Poisson process that lasts as long as the plan. */
function moments({ warmUpS, faultS }, meanGapMs, next) {
  const times = [];
  for (let atMs = -1000 * warmUpS; (atMs += meanGapMs * exponential(next)) < 1000 * (faultS + OVERTIME_S);) times.push(atMs);
  return times;
}

/**
 * @param {import('./rows.mjs').Row} row
 * @param {number} seed
 * @returns {import('./traffic.mjs').Plan}
 */
export function planRandomTraffic(row, seed) {
  const { weights, workers, pages, load } = row;
  const next = random(seed);
  const newcomers = moments(row, MEAN_STAY_MS / pages, next).map((atMs) => ({ atMs, page: Math.floor(next() * pages) }));
  const requests = moments(row, WORK.meanMs / (load * workers * weights.length), next)
    .map((atMs, id) => ({ id, atMs, ...pickPageAndMethod(pages, next), workMs: drawWorkMs(next) }));
  return { requests, newcomers };
}
