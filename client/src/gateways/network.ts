import type { Core } from '../core.js'
import { sortByRank } from '../order.js'
import { hasResponse } from './evidence.js'
import type { Member } from './member.js'
import { Probe, type ProbeResult } from './probe.js'

const HOSTS_MAX = 8

/**
 * Whether any of these gateways responds at all, which shows that the device has a network. The probes have no credentials, and their
 * results are not recorded, so they may go to a host that is no longer the site's.
 */
export function doesAnyRespond(core: Core, gateways: readonly Member[]): Promise<boolean> {
  const { stopSignal } = core
  const asked = sortByRank(gateways, ({ grade }) => [grade === 0, core.env.random()]).slice(0, HOSTS_MAX)
  return new Promise((resolve) => {
    const probes = asked.map((member) => new Probe(core, member, { requestSent: () => undefined, responded: () => end(true), endedLate: onEnd }))
    let open = probes.length
    function end(hasResponded: boolean): void {
      stopSignal.removeEventListener('abort', onStop)
      for (const probe of probes) probe.cancel()
      resolve(hasResponded)
    }
    function onEnd(result: ProbeResult): void {
      if (hasResponse(result) || !--open) end(hasResponse(result))
    }
    const onStop = (): void => end(false)
    stopSignal.addEventListener('abort', onStop)
    // A probe stays open after its timeout, and then reports with `endedLate`.
    for (const probe of probes) void probe.send(stopSignal).then((result) => result.outcome === 'timeout' || onEnd(result))
  })
}
