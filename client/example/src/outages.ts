import type { Card } from './cards'

/** A period in which the client considered a gateway down, in the time of performance.now(). */
export interface Outage {
  url: string
  from: number
  to?: number
}

const KEPT_MS = 60_000

/** Starts an outage for each gateway that went down, ends those that are over, and drops old ones. */
export function updateOutages(outages: readonly Outage[], cards: readonly Card[], now: number): Outage[] {
  const down = cards.filter(({ alive }) => !alive).map(({ url }) => url)
  const started = down.filter((url) => !outages.some((outage) => outage.url === url && outage.to === undefined))
  return outages
    .map((outage) => (down.includes(outage.url) ? outage : { ...outage, to: outage.to ?? now }))
    .filter(({ to = now }) => now - to < KEPT_MS)
    .concat(started.map((url) => ({ url, from: now })))
}
