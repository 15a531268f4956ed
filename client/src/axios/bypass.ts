import type { Glbp } from '../index.js'
import { isForeign } from '../url.js'

const REQUESTS_BEFORE_WARNING = 5
/** A page may fetch many files from a CDN before its first call of the API, and an upload may begin with small requests. */
const GRACE_MS = 5000
/** Longer text counts as a file, such as a CSV export. */
const TEXT_MAX_LENGTH = 64 * 1024
/** A server may call any number of hosts. */
const ORIGINS_MAX = 100

/** The requests to one origin. */
interface Usage {
  count: number
  /** From this time on, a request causes the warning. */
  warnsAt: number
  /** The origin may be a storage host, which is the right place for a file of any size. */
  hasFile: boolean
}

/**
 * Notices an axios instance whose requests all name another host, and so never fail over. Generated code does that, because it
 * puts the host of its specification before each path. A later request triggers the warning, since a timer would keep Node running.
 */
export class Bypass {
  readonly #glbp: Glbp
  readonly #now: () => number
  readonly #warn: (text: string) => void
  readonly #origins = new Map<string, Usage>()
  #usesGateways = false

  constructor(glbp: Glbp, now: () => number, warn: (text: string) => void) {
    this.#glbp = glbp
    this.#now = now
    this.#warn = warn
  }

  /** A request goes to the gateways. */
  routed(): void {
    this.#usesGateways = true
  }

  /** A request goes to the host that it names. @param data the body, after axios has transformed it. */
  sentDirectly(url: string, data: unknown): void {
    const origin = /^(https?:\/\/)(?:[^/\\?#]*@)?([^/\\?#]+)/.exec(url)?.slice(1).join('')
    if (this.#usesGateways || !origin) return
    const usage = this.#origins.get(origin) ?? { count: 0, warnsAt: Infinity, hasFile: false }
    if (this.#origins.size < ORIGINS_MAX) this.#origins.set(origin, usage)
    usage.hasFile ||= typeof data === 'string' ? data.length > TEXT_MAX_LENGTH : Boolean(data)
    if (++usage.count === REQUESTS_BEFORE_WARNING) usage.warnsAt = this.#now() + GRACE_MS
    if (usage.hasFile || this.#now() < usage.warnsAt) return

    const { gateways } = this.#glbp
    // Before the first pool, the URL of a gateway would look like a third party's.
    if (!gateways.length || !isForeign(url, gateways, globalThis.location?.origin)) return
    this.#warn(`an axios instance with glbpAdapter has sent no request to a gateway, because its URLs name another host, such as ${origin}. `
      + 'These requests do not fail over. If that host is your API, list it in the option gateways, or remove it from the URLs. '
      + 'In code from openapi-generator, replace the host in basePath with location.origin, and keep the path')
  }
}
