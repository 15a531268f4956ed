// Decides whether one release did worse than another in a fault, allowing for noise.

/** A figure looks worse if it exceeds the old one by more than `slack` plus the `share` of the old one. */
export const FIGURES = {
  failed: { title: 'failed', slack: 5, share: 0.1 },
  twice: { title: 'applied twice', slack: 0, share: 0.25 },
  slow: { title: 'waited over 1 s', slack: 5, share: 0.1 },
  longestMs: { title: 'longest wait', slack: 500, share: 0.1 },
  reloads: { title: 'reloads', slack: 0, share: 0 },
  largestShare: { title: 'largest share', slack: 6, share: 0 },
  stranded: { title: 'stranded', slack: 3, share: 0 },
};

export const RUNS_MAX = 3;

/** The figures of a result of measureWrites(). */
export const figuresOf = ({ requests, failed, twice, longestMs, reloads, largestShare, stranded }) =>
  ({ failed: failed.length, twice: twice.length, slow: requests.filter(({ ms }) => ms > 1000).length, longestMs, reloads, largestShare, stranded });

function looksWorse(name, [before, after]) {
  const { slack, share } = FIGURES[name];
  return after[name] > before[name] * (1 + share) + slack;
}

/** A figure that varies can look worse three times by chance, but then its ranges tend to overlap. */
const rangesOverlap = (name, runs) => runs.some(([before]) => runs.some(([, after]) => after[name] <= before[name]));

/**
 * Calls `runBoth`, which resolves with the figures of the old and the new release, until noise explains every figure, or RUNS_MAX times.
 * Resolves with those `runs`, and the names of the figures that are `worse`.
 */
export async function findWorse(runBoth) {
  const runs = [];
  let worse = Object.keys(FIGURES);
  while (worse.length > 0 && runs.length < RUNS_MAX) {
    const run = await runBoth();
    runs.push(run);
    worse = worse.filter((name) => looksWorse(name, run) && !rangesOverlap(name, runs));
  }
  return { runs, worse };
}
