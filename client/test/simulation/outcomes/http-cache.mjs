// The browser's HTTP cache, which its tabs share. Its key is the whole URL, so each host name has entries of its own (RFC 9111).

const HIT_MS = 1

export class HttpCache {
  #clock
  /** `{ response, freshUntil }` by URL. A response that is still on its way has an empty entry. */
  #entries = new Map()

  constructor(clock) {
    this.#clock = clock
  }

  /** Returns the tab's `fetch` with the cache in front of it. */
  before({ fetch, after }, onHit) {
    return async (url, init) => {
      const { method = 'GET', cache = 'default' } = init
      if (method === 'HEAD' || (method === 'GET' && cache === 'no-store')) return fetch(url, init)
      if (method !== 'GET') return this.#invalidate(url, await fetch(url, init))
      const entry = this.#entries.getOrInsert(url, {})
      if (cache !== 'default' || !(this.#clock.now < entry.freshUntil)) return this.#keep(entry, await fetch(url, init))
      const { response } = entry
      onHit(url)
      await new Promise((resolve) => after(HIT_MS, resolve))
      return response
    }
  }

  /** A successful write removes the entry of its own URL. As in Chromium, a response that is on its way is then not stored either. */
  #invalidate(url, response) {
    if (response.status < 400) this.#entries.delete(url)
    return response
  }

  #keep(entry, response) {
    const seconds = /max-age=(\d+)/.exec(response.headers.get('Cache-Control'))?.[1]
    if (seconds) Object.assign(entry, { response, freshUntil: this.#clock.now + 1000 * seconds })
    return response
  }
}
