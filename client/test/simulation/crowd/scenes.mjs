// The faults that a crowd meets. The steps are those of world.mjs, and `load SHARE`, which changes how much the users ask for.

const spike = (peak, setup, during = ['wait 30000']) => ({ load: 0.7, setup, steps: [`load ${peak}`, ...during, 'load 0.7'] })
const outage = (load, fault, setup) => ({ load, setup, steps: [`${fault} g0`, 'wait 30000', 'restore g0', 'undrain g0'] })
const faultInSpike = (fault) => spike(1.15, {}, ['wait 20000', `${fault} g0`, 'wait 10000', 'restore g0'])
const SESSIONS = { sharedSessions: false }

/** The rows of tests/bench/overload.mjs have more pages, which stay open, and have seen its usual queues. */
const BENCHMARK = { pages: 192, visitMs: Infinity, warmUpMs: 45_000 }

/** BFFs like gunicorn or PHP-FPM, whose requests differ in length and come at random. */
const WORKERS = { workers: 8, serviceMs: 400, serviceSpread: 1, randomArrivals: true, pages: 200, warmUpMs: 30_000 }
const busy = (load, steps, setup) => ({ load, setup: { ...WORKERS, ...setup }, steps, isSteady: true })
/** `drain --wait` and `undrain --wait` each give the pages a little over 8 s. */
const deploy = (host) => [`drain ${host}`, 'wait 8500', `refuse ${host}`, 'wait 1500', `restore ${host}`, 'wait 2000', `undrain ${host}`, 'wait 8500']

export const SCENES = {
  spike: spike(1.3),
  lost: outage(0.75, 'power-off'),
  drain: outage(0.75, 'drain'),
  'few-pages': spike(1.2, { pages: 48 }),

  'bench-spike': spike(1.3, BENCHMARK),
  'bench-few': spike(1.2, { ...BENCHMARK, pages: 48 }),
  'bench-six-lost': outage(0.85, 'power-off', { ...BENCHMARK, hosts: 6 }),

  'busy-drain': busy(0.6, ['drain g0', 'wait 90000']),
  'busy-80': busy(0.8, ['wait 90000']),
  'busy-90': busy(0.9, ['wait 90000']),
  'busy-deploy': busy(0.6, [...['g0', 'g1', 'g2'].flatMap(deploy), 'wait 30000']),
  'busy-broken': busy(0.8, ['api-status g0 500', 'wait 90000']),
  'busy-far-host': busy(0.6, ['overload g0 150', 'wait 90000']),
  'half-speed': { load: 0.7, setup: { speeds: [0.5, 1, 1], randomArrivals: true }, steps: ['wait 90000'], isSteady: true },
  'lost-at-80': outage(0.8, 'power-off'),
  'spike-from-85': { load: 0.85, steps: ['load 1.15', 'wait 30000', 'load 0.85'] },

  calm: { load: 0.75, steps: ['wait 30000'] },
  'lost-at-60': outage(0.6, 'power-off'),
  'short-visits': spike(1.2, { visitMs: 15_000 }),
  'long-visits': spike(1.2, { visitMs: Infinity }),
  'idle-pages': spike(1.2, { pages: 600 }),
  'two-hosts': spike(1.2, { hosts: 2 }),
  'six-hosts': spike(1.2, { hosts: 6, pages: 192 }),
  'six-hosts-lost': outage(0.85, 'power-off', { hosts: 6, pages: 192 }),
  weights: spike(1.2, { weights: [50, 100, 150] }),
  'round-robin': spike(1.2, { options: { loadBalancing: 'round-robin' } }),
  best: spike(1.2, { options: { loadBalancing: 'best' } }),
  'two-choices': spike(1.2, { options: { loadBalancing: 'two-choices' } }),
  live: spike(1.2, { live: true }),

  'sessions-spike': spike(1.2, SESSIONS),
  'sessions-lost': outage(0.8, 'power-off', SESSIONS),
  'sessions-lost-long-visits': outage(0.8, 'power-off', { ...SESSIONS, visitMs: Infinity }),

  'spike-crash': faultInSpike('refuse'),
  'spike-lost': faultInSpike('power-off'),
  'spike-hang': faultInSpike('hang'),
  /** `drain --wait` gives the pages a little over 8 s. */
  'spike-deploy': spike(1.15, {}, ['wait 20000', 'drain g0', 'wait 8500', 'refuse g0', 'wait 1500', 'restore g0', 'undrain g0']),
}
