import type { Core } from '../core.js'
import { fetchOrAbort } from '../env.js'
import type { Member } from '../gateways/member.js'
import { isSafe } from '../rules/kind.js'
import { noteWritten, REVALIDATE, revalidationAfterWrite } from '../rules/written.js'
import type { WarmStart } from '../start/warm-start.js'
import { within } from '../time.js'
import type { Captured } from './capture.js'

/** Keeps the browser's cache from hiding a write that another gateway has got. */
export class HttpCache {
  readonly #core: Core
  readonly #warmStart: WarmStart
  /** The gateways whose CORS does not allow the header `Cache-Control`. */
  readonly #refusing = new WeakSet<Member>()

  constructor(core: Core, warmStart: WarmStart) {
    this.#core = core
    this.#warmStart = warmStart
  }

  /** Call it when an attempt is sent, and again when it has ended. */
  noteAttempt({ isWrite, resource }: Captured, member: Member, status?: number): void {
    if (!isWrite || resource === undefined) return
    this.#warmStart.noteWrite()
    noteWritten(this.#core, resource, member.url, status)
  }

  /** @returns undefined if the attempt may use the cache. Otherwise it must revalidate, and pass its response's status to this function. */
  revalidation({ init: { method, cache = 'default' }, glbp, resource }: Captured, member: Member): ((status: number) => void) | undefined {
    if (resource === undefined || !isSafe(method) || cache !== 'default') return undefined
    const usesHeader = glbp.revalidatesByHeader?.(member.url)
    if (usesHeader && this.#refusing.has(member)) return undefined
    const afterWrite = revalidationAfterWrite(this.#core, resource, member.url)
    // The header needs a preflight if the read is redirected to another origin, such as a file store. So only a written URL gets it.
    const atOrigin = usesHeader ? undefined : this.#warmStart.revalidation(member, resource)
    if (!afterWrite && !atOrigin) return undefined
    return (status) => {
      if (method !== 'GET') return
      afterWrite?.(status)
      atOrigin?.(status)
    }
  }

  /**
   * A read that revalidates has failed with a network error. Finds out whether its header was the cause, since a response that may be
   * outdated is better than none.
   */
  async isHeaderRefused({ glbp }: Captured, member: Member, url: string): Promise<boolean> {
    const { env, options, stopSignal } = this.#core
    if (!glbp.revalidatesByHeader?.(url) || member.sameOrigin) return false
    const isBlocked = (headers: HeadersInit): Promise<boolean | undefined> => within(env, options.probe.timeoutMs, (signal) =>
      fetchOrAbort(env, url, { method: 'HEAD', cache: 'no-store', redirect: 'manual', credentials: 'omit', headers, signal })
        .then(() => false, () => (signal.aborted ? undefined : true)), stopSignal)
    if ((await isBlocked({})) !== false || !(await isBlocked(REVALIDATE))) return false
    this.#refusing.add(member)
    this.#core.warnOnce(`axios can get outdated responses from the browser's cache: add Cache-Control to the "Access-Control-Allow-Headers" of ${member.url}`, 'cache')
    return true
  }
}
