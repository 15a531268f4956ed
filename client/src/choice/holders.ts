import type { Core } from '../core.js'
import type { Member } from '../gateways/member.js'
import { rendezvous, sortByRank } from '../order.js'
import { readItem } from '../storage.js'
import { DurableItem } from './durable-item.js'

/** The key of the session that the browser's cookies belong to. */
export const BROWSER_SESSION = ''
const SESSIONS_MAX = 1000
const STORED_MAX = 32
/** The first release stored a random ID under this key, and hashed it to a slot. */
const CLIENT_ID_KEY = 'glbp-client'
const NO_STORAGE = 'localStorage and sessionStorage are both turned off or full, so a reload can choose another gateway and log the user out. '
  + "In an Android WebView, call setDomStorageEnabled(true) on its settings. In a browser, allow the site's data, or free some of its storage. "
  + 'If every gateway knows every session, set the option sharedSessions: true'

/** Records which gateway holds each session: in memory for this page, and in storage for later pages and other tabs. */
export class Holders {
  /** The URLs of the gateways at which earlier pages left the browser's session. */
  readonly inherited: readonly string[]
  readonly #core: Core
  readonly #urls = new Map<string, string>()
  readonly #item: DurableItem | undefined
  readonly #tokensItem: DurableItem | undefined
  #hasSeenToken = false

  constructor(core: Core) {
    const { storageKey } = core.options
    this.#core = core
    this.#item = storageKey === false ? undefined : new DurableItem(core, `${storageKey} holder`)
    this.#tokensItem = storageKey === false ? undefined : new DurableItem(core, `${storageKey} tokens`)
    this.inherited = this.storedUrls(BROWSER_SESSION)
  }

  /** Whether the browser's session has had a request with a token, in this page or another. */
  get hasTokens(): boolean {
    return this.#hasSeenToken || this.#tokensItem?.read() !== undefined
  }

  noteToken(): void {
    if (!this.#hasSeenToken) this.#tokensItem?.write('1')
    this.#hasSeenToken = true
  }

  /**
   * The gateways that may hold a session, the likelier first: this page's own (at first `origin`), and the one that the tabs
   * share in localStorage. The shared one comes first, unless only one of the two is the page's origin. Form logins and OAuth
   * redirects set their cookies at the origin, so another tab must not move this page to or from it.
   */
  list(key: string, origin?: Member): Member[] {
    const stored = this.stored(key)
    const own = this.#memberAt(this.#urls.get(key)) ?? origin
    return (stored?.sameOrigin === own?.sameOrigin ? [stored, own] : [own, stored]).filter((member) => !!member)
  }

  remember(key: string, member: Member): void {
    // A Map keeps the order of insertion, so the first key is the least recently used.
    this.#urls.delete(key)
    this.#urls.set(key, member.url)
    const [oldest = key] = this.#urls.keys()
    if (this.#urls.size > SESSIONS_MAX) this.#urls.delete(oldest)
    this.#itemOf(key)?.repair()
  }

  forget(key: string): void {
    this.#urls.delete(key)
  }

  /** Whether this page or an earlier one has used the session. */
  has(key: string): boolean {
    return this.#urls.has(key) || this.storedUrls(key).some((url) => this.#memberAt(url))
  }

  /** The gateway that the tabs share. Only the browser's session has one. */
  stored(key: string): Member | undefined {
    if (!this.#itemOf(key)) return undefined
    const urls = this.storedUrls(key)
    return urls.length ? urls.map((url) => this.#memberAt(url)).find(Boolean) : this.#gatewayOfClientId()
  }

  /** Stores the gateway that the first release's ID stands for, so that a later pool cannot change it. */
  migrate(key: string): void {
    const member = this.#itemOf(key) && !this.storedUrls(key).length && this.#gatewayOfClientId()
    if (member) this.store(key, member)
  }

  store(key: string, { url, sameOrigin }: Member): void {
    const { options, registry } = this.#core
    const item = this.#itemOf(key)
    if (!item) return
    const ofOtherClients = this.storedUrls(key).filter((stored) => !this.#memberAt(stored))
    const isKept = item.write([url, ...ofOtherClients].slice(0, STORED_MAX).join(' '))
    // A reload needs no storage to find the page's origin, or the only gateway.
    if (!isKept && !options.sharedSessions && !sameOrigin && registry.list.length > 1) this.#core.warnOnce(NO_STORAGE)
  }

  /**
   * The stored URLs for a session, the newest first. Clients with different gateways can share a storage key, so there
   * is one URL per client.
   */
  storedUrls(key: string): string[] {
    return this.#itemOf(key)?.read()?.split(' ') ?? []
  }

  #memberAt(url: string | undefined): Member | undefined {
    return this.#core.registry.known.find((member) => member.url === url)
  }

  /** Only the browser's session is stored. */
  #itemOf(key: string): DurableItem | undefined {
    return key === BROWSER_SESSION ? this.#item : undefined
  }

  #gatewayOfClientId(): Member | undefined {
    const { env, pool, registry } = this.#core
    const id = readItem(env, CLIENT_ID_KEY)
    if (!id) return undefined
    const entries = pool?.gateways ?? registry.list.map(({ entry }) => entry)
    const [first] = sortByRank(entries, ({ slot, weight }) => [!weight, rendezvous(`${id} ${slot}`, weight)])
    return this.#memberAt(first?.url)
  }
}
