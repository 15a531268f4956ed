// The database that all BFFs share, and their routes. A BFF applies a request at the moment when it reads it.

export const ORDERS = '/api/orders'
export const pathOf = (document) => `/api/documents/${document}`

/** The status that the flag repeat-STATUS names. */
const statusOfRepeat = (flags) => Number(flags.find((flag) => flag.startsWith('repeat-'))?.slice('repeat-'.length))

export class Store {
  #history
  /** The latest entry of `history.applied` for each path. */
  #latest = new Map()
  /** The first status for each Idempotency-Key, as in docs/idempotency.md. */
  #keys = new Map()
  /** The steps whose flag `lost` or `bad-gateway` has had its effect. */
  #spoiled = new Set()

  constructor(history) {
    this.#history = history
  }

  /** The names of the documents that have been written. */
  get documents() {
    return [...this.#latest.keys()].filter((path) => path !== ORDERS).map((path) => path.split('/').at(-1))
  }

  /** Returns `{ status, headers }`, or `{ isLost: true }` if the connection breaks before the response. The ETag counts the writes to a path. */
  serve(attempt) {
    const { request: { method, path, step }, key } = attempt
    if (method === 'GET') return { status: 200, headers: new Headers({ 'ETag': this.#version(path), 'Cache-Control': 'private, max-age=300' }) }
    const status = this.#keys.get(key) ?? this.#write(attempt)
    if (key) this.#keys.set(key, status)
    if (this.#spoiled.has(step)) return { status }
    this.#spoiled.add(step)
    return step.flags.includes('lost') ? { isLost: true } : { status: step.flags.includes('bad-gateway') ? 502 : status }
  }

  #version(path) {
    return this.#latest.get(path)?.version ?? 0
  }

  #write(attempt) {
    const history = this.#history
    const { request, host } = attempt
    const { name, method, path, step: { flags } } = request
    if (flags.includes('invalid')) return 422
    if (statusOfRepeat(flags) && history.applied.some((write) => write.request === request)) return statusOfRepeat(flags)
    if (method === 'DELETE' && this.#latest.get(path)?.request.method === 'DELETE') return 404
    const write = { request, attempt, version: this.#version(path) + 1, at: history.now }
    this.#latest.set(path, write)
    history.applied.push(write)
    history.note(`${host} applies ${name}, as version ${write.version} of ${path}`)
    return 200
  }
}
