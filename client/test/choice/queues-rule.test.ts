// When a site counts as busy, and what follows for each gateway.
import { describe, expect, it } from 'vitest'
import { RecentLoad, type Measured } from '../../src/gateways/load.js'
import { Queues } from '../../src/choice/queues.js'
import { measured as gateway } from '../support/measured.js'

const QUIET = gateway(2, 60, 60)
const QUEUED = gateway(160, 60, 560)

function watch(...gateways: Measured[]) {
  const load = new RecentLoad()
  load.observe(gateways, 0)
  return { load, queues: new Queues(load) }
}

describe('a site', () => {
  it('is busy if an agent and a probe have measured a queue, even at different gateways', () => {
    expect(watch(QUEUED, QUIET).load.isSiteBusy).toBe(true)
    expect(watch(gateway(61, 60, 60, 61), gateway(2, 60, 260)).load.isSiteBusy).toBe(true)
  })

  it.each<[string, Measured]>([
    ["a handshake or the user's link delays a probe", gateway(2, 60, 1500)],
    ['that happens with a health route that always takes 300 ms', gateway(300, 360, 1500)],
    ['the pool has no latency', gateway(null, 60, 1500)],
    ['the check does more than the probe', gateway(300, 60, 60)],
    ['one probe has joined a shared run of a slow health route', gateway(300, 161, 360)],
    ['no probe has passed yet', gateway(300, Infinity, 2000)],
    ['the probes time out at a gateway that has failed', { ...gateway(300, 60, 2000), hasFailed: true }],
  ])('is not busy if %s', (_, timing) => {
    const { load, queues } = watch(timing, QUIET)
    expect([load.isSiteBusy, queues.factorOf(timing), queues.patienceMs(timing)]).toEqual([false, 1, 0])
  })

  it('stays busy for a minute after the last probe that met a queue', () => {
    const { load } = watch(QUEUED)
    load.observe([gateway(160, 60, 60, 160)], 59_999)
    expect(load.isSiteBusy).toBe(true)
    load.observe([gateway(160, 60, 60, 160)], 60_000)
    expect(load.isSiteBusy).toBe(false)
  })

  it('is no longer busy once the agents measure no queue', () => {
    const { load } = watch(QUEUED)
    load.observe([gateway(2, 60, 560)], 1)
    expect(load.isSiteBusy).toBe(false)
  })
})

describe('on a busy site', () => {
  it.each([[199, 1], [500, 0.88], [2000, 0.61]])('a queue of %i ms leaves %f of the weight', (queueMs, factor) => {
    expect(watch(QUEUED).queues.factorOf(gateway(2, 60, 60 + queueMs))).toBeCloseTo(factor)
  })

  it.each([[0, 0], [100, 800], [1000, 2000]])('an average queue of %i ms explains %i ms of silence', (queueMs, patienceMs) => {
    expect(watch(QUEUED).queues.patienceMs(gateway(60 + queueMs, 60, 5000))).toBe(patienceMs)
  })

  it('a check that does more than the probe explains no more silence than the probes do', () => {
    expect(watch(QUEUED).queues.patienceMs(gateway(300, 60, 60, 70))).toBe(80)
  })
})
