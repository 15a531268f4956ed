import type { Core } from '../core.js'
import { readItem, writeItem } from '../pool/storage.js'
import type { Member } from './member.js'
import { rendezvous, sortByRank } from './order.js'

/** The key of the session that the browser's cookies belong to. */
export const BROWSER_SESSION = ''
const SESSIONS_MAX = 1000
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
    const { env, registry } = this.#core
    const storageKey = this.#storageKey(key)
    const url = readItem(env, storageKey) ?? this.#urls.get(key) ?? (storageKey && this.#migrate())
    const member = registry.list.find((one) => one.url === url)
    if (!member || member.hasFailed || member.isHostLost) return undefined
    const { weight, alive } = member.entry
    return weight > 0 || (!alive && env.now() - member.reportedDownAt < DOWN_GRACE_MS) ? member : undefined
  }

  assign(key: string, { url }: Member): void {
    this.#urls.set(key, url)
    const [oldest = key] = this.#urls.keys()
    if (this.#urls.size > SESSIONS_MAX) this.#urls.delete(oldest)
    writeItem(this.#core.env, this.#storageKey(key), url)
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
    const member = registry.list.find(({ url }) => url === first?.url)
    if (member) this.assign(BROWSER_SESSION, member)
    return member?.url
  }
}
