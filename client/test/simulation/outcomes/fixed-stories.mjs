// Stories that once broke a promise. `breaks` names the one that 0.21.0 breaks.
import { SITE } from '../cluster.mjs'

/** Seeds vary the client's draws and the latencies. */
const SEEDS = [1, 2, 3, 4, 5]
const SETUP = { entry: 'ordinary', origin: SITE, sharedSessions: true, proxy: true, http: 2 }

/** After these steps, the tab uses a gateway of the pool. */
const visit = ['open A', 'read A start', 'wait 6000', 'save A start', 'await A']
/** The tab reads its cart at g1, changes it at g2, and reads it at g1 again. */
const cartDuringDeploy = (...meanwhile) => [
  'drain g0', 'drain g2', 'wait 1000', ...visit, 'read A cart', 'await A',
  'undrain g2', 'drain g1', 'wait 9000', 'save A cart', 'await A', ...meanwhile, 'await A',
  'undrain g1', 'drain g2', 'wait 9000', 'read A cart',
]
const autosave = (fault) => [...visit, `${fault} used`, ...Array(6).fill(['save A draft', 'wait 500']).flat(), 'wait 3000']

export const OUTCOME_STORIES = {
  'an autosave keeps the newer draft when its host loses power': { breaks: 'laterWriteStored', steps: [...autosave('power-off'), 'await A'] },
  'an autosave keeps the newer draft when its BFF hangs for 6 s': { breaks: 'laterWriteStored', steps: autosave('hang') },
  'the retry of a save does not undo a later one': {
    breaks: 'laterWriteStored', steps: [...visit, 'save A draft bad-gateway', 'save A draft patch'],
  },
  'a keepalive save does not overtake one that waits for the lazy client': {
    breaks: 'laterWriteStored', setup: { entry: 'lazy' }, steps: ['open A', 'save A draft', 'save A draft keepalive'],
  },
  'a save through the lazy client does not overtake one that has left without it': {
    breaks: 'laterWriteStored', setup: { entry: 'lazy-retried' }, steps: ['hang g0', 'wait 6000', 'open A', 'save A draft', 'wait 5000', 'save A draft', 'wait 5000'],
  },
  'the retry of a save does not undo a later one, whose key lets the BFF apply it only once': {
    setup: { idempotencyKey: true }, steps: [...visit, 'save A draft lost', 'save A draft patch lost'],
  },
  'a save that waits does not undo a keepalive save with a key, which a hung BFF has applied': {
    setup: { idempotencyKey: true },
    steps: ['open A', 'hide A', 'save A draft delete slow keepalive', 'hang used', 'wait 8720', 'save A draft patch', 'save A draft patch keepalive', 'wait 3900'],
  },
  'a save that has waited in vain for the lazy client does not follow a later keepalive save': {
    setup: { entry: 'lazy-overdue', timeout: 10_000 }, steps: ['dropout', 'open A', 'save A cart patch', 'hide A', 'save A cart keepalive', 'wait 6000'],
  },
  'saves that stop waiting for the lazy client at the same moment keep their order': {
    setup: { entry: 'lazy-overdue', axios: { timeout: 10_000 } }, steps: ['open A', 'save A draft', 'wait 24', 'save A draft keepalive', 'save A draft'],
  },
  'a change of the password is in doubt when its retry gets 401': { breaks: 'appliedNotDenied', steps: [...visit, 'save A password lost repeat-401'] },
  'an order of a disabled client is in doubt when its response is lost': { breaks: 'appliedNotDenied', setup: { entry: 'disabled' }, steps: ['open A', 'order A lost'] },
  'an order of a disabled client has a key': {
    breaks: 'orderedOnce', setup: { entry: 'lazy-disabled', idempotencyKey: true, axios: {} }, steps: ['open A', 'order A lost'],
  },
  "an order has a key while the lazy client's file is missing": {
    breaks: 'orderedOnce', setup: { entry: 'lazy-missing', idempotencyKey: true, axios: {} }, steps: ['open A', 'order A lost'],
  },
  'a keepalive order that leaves before the lazy client has a key': {
    breaks: 'orderedOnce', setup: { entry: 'lazy', idempotencyKey: true, axios: {} }, steps: ['open A', 'order A keepalive lost'],
  },
  'a save at a hung BFF does not succeed after a hidden page has saved at the new gateway of its session': {
    breaks: 'laterWriteStored',
    setup: { hosts: 4, entry: 'lazy-slow', origin: 'g0', sharedSessions: false },
    steps: ['open A', 'wait 2000', 'open B', 'read B draft', 'wait 1534', 'await B 3000', 'save B cart patch', 'hang g0', 'await B 3000', 'wait 7871',
      'hide B', 'save B cart patch', 'save B cart invalid keepalive', 'wait 15259'],
  },
  'a cart that has changed during a drain is new when the page returns to its host': {
    breaks: 'readSeesWrite', steps: cartDuringDeploy(),
  },
  'a cart is new after 49 writes to other URLs': {
    breaks: 'readSeesWrite', steps: cartDuringDeploy(...Array.from({ length: 49 }, (_, index) => `save A other${index}`)),
  },
  'a cart that has changed at a gateway is new after a rollback': {
    breaks: 'readSeesWrite', steps: ['open A', 'read A cart', 'wait 6000', 'save A cart', 'await A', 'deploy disabled', 'reload A', 'read A cart'],
  },
  "a stall of the user's link sends nothing to a drained host": {
    breaks: 'drainRespected',
    steps: [...visit, 'drain g1', 'wait 12000', 'dropout', ...Array(6).fill(['read A draft', 'save A cart', 'wait 500']).flat(), 'online', 'read A cart', 'await A'],
  },
}

export function outcomeStories(name) {
  const { setup, steps } = OUTCOME_STORIES[name]
  return SEEDS.map((seed) => ({ name, seed, setup: { ...SETUP, ...setup }, steps }))
}
