import type { Glbp } from '../index.js'

type Listed = readonly { url: string }[]

/**
 * The gateways whose URLs the client takes for its own. Unlike `glbp.gateways`, they include the entries of the option `gateways` that
 * the pool lacks, such as the API's origin for a page on a CDN.
 */
export const knownGateways = (glbp: Glbp): Listed => {
  // A client of `glbp-client/lazy` has the real one as a property.
  const { client = glbp } = glbp as { client?: Glbp }
  return (client as { registry?: { known: Listed } }).registry?.known ?? glbp.gateways
}
