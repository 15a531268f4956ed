// Measures one row for one system, and prints the result as JSON. ../overload.mjs runs it under tests/support/browser/isolate.
import { idleMs, now, sleep } from '../../support/cluster/sh.mjs';
import { clientOptions, Crowd } from './crowd.mjs';
import { countLogouts, figuresOf, speedOf } from './figures.mjs';
import { planRandomTraffic } from './random-traffic.mjs';
import { ROWS } from './rows.mjs';
import { withQueueingSite } from './site.mjs';
import { startTrace } from './trace.mjs';
import { planEvenTraffic, secondsUntilWell } from './traffic.mjs';

const { row: rowName, system, seed, trace, link } = JSON.parse(process.argv[2]);
const row = ROWS[rowName];

/** Chromium's requests are timed until this long after the fault. Every cell lasts at least as long. */
const AFTERMATH_S = 20;

/** A timer for each overdue request would let a busy driver lower the load. */
const sleepUntil = (time) => time > now() && sleep(time - now());

/** Returns a function that gives the CPU use since this call: the driver's as a share of one core, and the machine's as one of all. */
function watchCpu() {
  const before = { at: now(), idleMs: idleMs(), usage: process.cpuUsage() };
  return () => {
    const ms = now() - before.at;
    const usage = process.cpuUsage(before.usage);
    return { driver: (usage.user + usage.system) / 1000 / ms, machine: 1 - (idleMs() - before.idleMs) / ms };
  };
}

/** Resolves with the notes of the row's steps. */
async function takeSteps(actions, faultAt) {
  const notes = [];
  for (const [action, second] of Object.entries(row.steps)) {
    await sleepUntil(faultAt + 1000 * second);
    const note = await actions[action]();
    if (typeof note === 'string') notes.push(`second ${Math.round((now() - faultAt) / 1000)}: ${note}`);
  }
  return notes;
}

/** Sends each request on time, whatever became of the earlier ones, until the steps are over and any verdict on the recovery is known. */
async function sendRequests(crowd, faultAt, areStepsOver) {
  const { requests: planned, newcomers } = (row.workers ? planRandomTraffic : planEvenTraffic)(row, seed);
  const verdict = () => secondsUntilWell(planned, row.faultS, now() - faultAt);
  const outcomes = [];
  let checkAtMs = 1000 * row.faultS;
  for (const request of planned) {
    if (request.atMs > checkAtMs) {
      if (areStepsOver() && (row.workers || verdict() !== undefined)) break;
      checkAtMs += 1000;
    }
    while (newcomers[0]?.atMs < request.atMs) crowd.replace(newcomers.shift().page);
    await sleepUntil(faultAt + request.atMs);
    request.lateMs = now() - faultAt - request.atMs;
    outcomes.push(crowd.send(request));
  }
  const wellS = row.workers ? undefined : verdict() ?? 'never';
  await Promise.all(outcomes);
  return { wellS, requests: planned.slice(0, outcomes.length) };
}

/** @param {import('./chromium.mjs').Browse} [browse] */
async function measure({ site, balancerUrl, actions }, browse) {
  const stopBrowsing = await browse?.(site.url, system.client, clientOptions(site, row));
  const { createGlbp } = system.client ? await import(system.client) : {};
  const crowd = new Crowd({ site, row, seed, createGlbp, balancerUrl });
  await crowd.open();

  const faultAt = now() + 1000 * row.warmUpS;
  const endTrace = trace && startTrace(site);
  const cpuUse = watchCpu();
  let notes;
  const [{ wellS, requests }] = await Promise.all([
    sendRequests(crowd, faultAt, () => notes !== undefined),
    takeSteps(actions, faultAt).then((taken) => void (notes = taken)),
  ]);
  const cpu = cpuUse();
  crowd.close();
  // The period does not depend on when the site was well, so that all systems are measured over the same one.
  const from = Date.now() - now() + faultAt;
  const chromium = await stopBrowsing?.({ from, to: from + 1000 * (row.faultS + AFTERMATH_S) });

  // These requests wait behind any write that is still queued, so the journal is then complete.
  await Promise.all(site.hosts.map((host) => host.counts()));
  const recording = { faultAt, requests, attempts: crowd.attempts, journal: site.journal() };
  return {
    ...figuresOf(recording), ...row.workers && speedOf(recording), wellS, cpu, notes, chromium,
    logouts: row.options?.sharedSessions === false ? countLogouts(requests) : undefined,
    reconnects: row.live ? crowd.connects - row.pages : undefined,
    trace: endTrace ? [...await endTrace(recording), ...[...crowd.warnings].map((text) => `a page warned: ${text}`)] : [],
  };
}

const measureSite = (browse) => withQueueingSite(row, system, (parts) => measure(parts, browse));
// Puppeteer takes long to load, so the other rows do without it.
const result = await (row.chromium ? (await import('./chromium.mjs')).withChromium(link, measureSite) : measureSite());
process.stdout.write(JSON.stringify(result), () => process.exit());
