import type { Glbp } from '../index.js'

type Listed = readonly { url: string }[]

/**
 * The gateways whose URLs the client takes for its own. Unlike `glbp.gateways`, they include the entries of the option `gateways` that
 * the pool lacks, such as the API's origin for a page on a CDN.
 */
export const knownGateways = (glbp: Glbp): Listed => (glbp as { registry?: { known: Listed } }).registry?.known ?? glbp.gateways
