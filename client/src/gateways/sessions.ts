import type { Core } from '../core.js'
import { readItem, writeItem } from '../pool/storage.js'
import type { Member } from './member.js'
import { rendezvous, sortByRank } from './order.js'

/** The key of the session that the browser's cookies belong to. */
export const BROWSER_SESSION = ''
const SESSIONS_MAX = 1000
const STORED_MAX = 32
/** Agents report a blocked BFF as down within a second or two. A session is worth a longer wait. */
const DOWN_GRACE_MS = 10_000
/** The first release stored a random ID under this key, and hashed it to a slot. */
const CLIENT_ID_KEY = 'glbp-client'

/** Remembers the gateway of each session. Tabs share the browser's session through localStorage. */
export class Sessions {
  readonly #core: Core
  readonly #urls = new Map<string, string>()

  constructor(core: Core) {
    this.#core = core
  }

  /** The gateway of a session, unless that is failing, dead or draining. */
  holder(key: string): Member | undefined {
    const stored = this.#stored(key)
    const urls = stored.length ? stored : [this.#urls.get(key) ?? (this.#storageKey(key) ? this.#migrate() : undefined)]
    const member = urls.map((url) => this.#memberAt(url)).find(Boolean)
    return member && this.canHold(member) ? member : undefined
  }

  /** Whether a session may stay at this gateway. */
  canHold({ hasFailed, isHostLost, reportedDownAt, entry: { weight, alive } }: Member): boolean {
    if (hasFailed || isHostLost) return false
    return weight > 0 || (!alive && this.#core.env.now() - reportedDownAt < DOWN_GRACE_MS)
  }

  assign(key: string, { url }: Member): void {
    this.#urls.set(key, url)
    const [oldest = key] = this.#urls.keys()
    if (this.#urls.size > SESSIONS_MAX) this.#urls.delete(oldest)
    const ofOtherClients = this.#stored(key).filter((stored) => !this.#memberAt(stored))
    writeItem(this.#core.env, this.#storageKey(key), [url, ...ofOtherClients].slice(0, STORED_MAX).join(' '))
  }

  /** Clients with different gateways can have the same storage key, so the item lists one URL for each, the newest first. */
  #stored(key: string): string[] {
    return readItem(this.#core.env, this.#storageKey(key))?.split(' ') ?? []
  }

  #memberAt(url: string | undefined): Member | undefined {
    return this.#core.registry.list.find((member) => member.url === url)
  }

  #storageKey(key: string): string | false {
    const { storageKey } = this.#core.options
    return key === BROWSER_SESSION && storageKey !== false && `${storageKey} holder`
  }

  #migrate(): string | undefined {
    const { env, pool, registry } = this.#core
    const id = readItem(env, CLIENT_ID_KEY)
    if (!id) return undefined
    const entries = pool?.gateways ?? registry.list.map(({ entry }) => entry)
    const [first] = sortByRank(entries, ({ slot, weight }) => [!weight, rendezvous(`${id} ${slot}`, weight)])
    const member = this.#memberAt(first?.url)
    if (member) this.assign(BROWSER_SESSION, member)
    return member?.url
  }
}
