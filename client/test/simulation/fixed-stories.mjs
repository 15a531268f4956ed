// Stories that once broke a rule.

/** Seeds vary the client's draws and the latencies. */
const SEEDS = [1, 2, 3, 4, 5]

/** The steps run while all other gateways are drained, so that a session or connection begins at g0. */
const atG0 = (...steps) => ['drain g1', 'drain g2', 'wait 12000', ...steps, 'wait 500', 'undrain g1', 'undrain g2', 'wait 20000']

const returnToA = ['hide B', 'show A', 'get A cookies', 'wait 2000', 'expect A g0', 'get B cookies', 'wait 2000', 'expect B g0']

export const FIXED_STORIES = {
  'a tab that slept through the end of a drain leaves the session alone': {
    steps: ['drain g0', 'wait 500', 'open A', 'wait 1000', 'hide A', 'undrain g0', 'open B', ...atG0('post B cookies'), ...returnToA],
  },
  'a tab that slept through a join leaves the session alone': {
    setup: { joiner: 'g0' },
    steps: ['open A', 'wait 1000', 'hide A', 'join', 'open B', ...atG0('post B cookies'), ...returnToA],
  },
  'a tab that is hidden during its first poll still gets a pool': {
    steps: ['open A', 'get A', 'wait 5', 'hide A', 'wait 2000', 'expect A g0 g1 g2'],
  },
  'a session outlasts a stall of 8 s and a reload': {
    steps: [
      'open A', ...atG0('post A cookies'),
      'hang g0', 'wait 3000', 'get A cookies', 'wait 3000', 'reload A', 'wait 300',
      'get A cookies', 'wait 1700', 'restore g0', 'wait 3000', 'expect A g0',
    ],
  },
  'a PUT waits for a BFF that hangs for 14 s': {
    setup: { sharedSessions: true },
    steps: ['open A', 'get A', 'wait 2000', 'hang used', 'put A', 'wait 14000'],
  },
  'a dropped socket does not stay at a drained gateway': {
    setup: { hosts: 2 },
    steps: ['drain g1', 'open A', 'wait 9000', 'socket A', 'wait 6000', 'drop g0'],
  },
  'a frozen stream delays no drain': {
    setup: { follow: 'events' },
    steps: [
      'open A', 'wait 1000',
      ...['g0', 'g1', 'g2'].flatMap((host, index) => {
        const other = `g${(index + 1) % 3}`
        return [`hang-agent ${host}`, 'wait 2500', `drain ${other}`, 'wait 9000', `undrain ${other}`, `restore ${host}`, 'wait 5000']
      }),
    ],
  },
  'a tab that is shown again and again does not take the pool of a minority': {
    steps: [
      'cut-off g0', 'wait 3000', 'open A', 'wait 6000',
      ...Array(8).fill(['hide A', 'wait 300', 'show A', 'wait 300']).flat(),
    ],
  },
  'a hidden tab remembers a drain for requests that cannot wait': {
    steps: [
      'open A', ...atG0('post A cookies'),
      'drain g0', 'wait 9000', 'hide A', 'wait 60000', 'post A cookies keepalive', 'wait 500', 'expect A g1 g2',
    ],
  },
  'a page does not wait for its own host, whose gateway has long been down': {
    setup: { origin: 'g0' },
    steps: ['hang g0', 'wait 60000', 'open A', 'post A cookies', 'wait 2000', 'expect A g1 g2', 'reload A', 'post A cookies', 'wait 2000', 'expect A g1 g2'],
  },
  'an idle client with sockets at two gateways notices that a third has recovered': {
    setup: { sharedSessions: true },
    steps: ['refuse g2', 'wait 2000', 'open A', 'socket A', 'wait 6000', 'drop g0', 'drop g1', 'wait 1000', 'socket A', 'wait 60000', 'restore g2'],
  },
  'a gateway that becomes reachable during the cookie check still gets cookies': {
    setup: { hosts: 2, origin: 'g0' },
    steps: ['open A', 'drain g0', 'wait 9000', 'refuse g1', 'get A cookies', 'wait 75', 'restore g1'],
  },
  'a hidden tab that once found a gateway failing leaves a later session there': {
    steps: [
      'drain g1', 'drain g2', 'open A', 'wait 1000', 'refuse g0', 'get A', 'wait 600', 'restore g0', 'hang g0', 'wait 3000',
      'hide A', 'wait 2500', 'restore g0', 'wait 20000', 'open B', 'post B cookies', 'wait 500', 'put A cookies', 'wait 2000', 'expect A g0',
    ],
  },
  'the socket of a hidden tab does not move the session by an old verdict': {
    steps: ['drain g1', 'drain g2', 'open B', 'open A', 'hide A', 'socket A', 'wait 2000', 'post B cookies', 'wait 6000', 'power-off g0', 'wait 30000'],
  },
  'stop() ends the check of an agent that could not be reached': {
    steps: ['offline', 'open A', 'wait 30', 'stop A'],
  },
  'a tab that takes over the polling learns of a drain in time': {
    steps: ['open A', 'wait 1000', 'open B', 'wait 100', 'drain g1', 'wait 3800', 'hide A'],
  },
  'hiding a tab keeps the poll that its request waits for': {
    setup: { hosts: 3, joiner: 'g2', follow: 'long-poll' },
    seed: 6772,
    steps: ['open A', 'open C', 'get C cookies', 'wait 93', 'hide C', 'join', 'drain g1', 'wait 312', 'show C', 'get C cookies', 'hide C'],
  },
  'a long poll goes on after another tab has delivered its pool first': {
    setup: { follow: 'long-poll' },
    steps: [
      'open A', 'wait 1000',
      ...Array(4).fill(['late agents 300', 'drain g0', 'open B', 'wait 1500', 'close B', 'drain g1', 'wait 6000', 'undrain g0', 'undrain g1', 'wait 6000']).flat(),
    ],
  },
  'a crash behind a proxy fails no POST': {
    setup: { proxy: true },
    steps: ['open A', ...atG0('post A cookies'), 'wait 80000', 'get A cookies', 'wait 100', 'refuse g0', 'post A cookies', 'wait 3000', 'expect A g1 g2'],
  },
  'a POST is not repeated if its BFF redirects it, and then crashes': {
    setup: { proxy: true },
    steps: ['open A', ...atG0('post A cookies'), 'post A cookies redirect', 'wait 30', 'refuse g0', 'wait 3000'],
  },
  'the retry of an unsent POST meets a power cut': {
    setup: { proxy: true },
    steps: [
      'open A', ...atG0('post A cookies'), 'drain g2', 'wait 9000', 'get A cookies', 'wait 100',
      'refuse g0', 'post A cookies slow', 'wait 2000', 'power-off g1', 'wait 20000',
    ],
  },
  'a POST of a visible tab outlasts a stall of a minute': {
    steps: ['open A', ...atG0('post A cookies'), 'hang g0', 'post A cookies', 'wait 60000', 'restore g0', 'wait 1000', 'expect A g0'],
  },
  'a POST outlasts a stall that a hidden tab has not seen in any pool': {
    setup: { hosts: 2 },
    steps: ['wait 813', 'open A', 'hang g0', 'hide A', 'post A cookies keepalive', 'wait 60000'],
  },
  'connections stay at a drained gateway while the other one refuses them': {
    setup: { hosts: 2, sharedSessions: true },
    steps: ['refuse-live g1', 'open A', 'socket A', 'events A', 'wait 6000', 'drain g0', 'wait 300000'],
  },
  'connections leave a drained gateway once the other one accepts them': {
    setup: { hosts: 2, sharedSessions: true },
    steps: ['refuse-live g1', 'drain g0', 'open A', 'socket A', 'events A', 'wait 20000', 'restore g1', 'wait 60000'],
  },
}

export const fixedStories = (name) => SEEDS.map((seed) => ({ name, seed, setup: {}, ...FIXED_STORIES[name] }))
