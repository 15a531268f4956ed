import type { Client } from '../client.js'
import { plainClient } from '../disabled/plain.js'
import { currentPage } from '../env.js'
import { plainFetch } from '../rules/global-fetch.js'
import { WriteOrder } from '../rules/write-order.js'
import { allowsOrigin, isTabWarm, type StartEnv } from '../start/conditions.js'
import type { Glbp, GlbpOptions } from '../types.js'
import { createDispatch, type Dispatch } from './dispatch.js'
import { download } from './download.js'
import { fetchEarly } from './fetch.js'
import { createLoader, type Loader } from './loader.js'

/** What the adapter for axios and the Vue plugin use beyond the public members. */
export interface LazyClient extends Glbp {
  options: GlbpOptions
  loader: Loader
  dispatch: Dispatch
  /** What the app sees until the client has arrived. */
  initial: Glbp
  /** Undefined until it has arrived. */
  readonly client: Client | undefined
  warnOnce(text: string, topic?: string): void
}

/** Stands for the client, and passes everything to it once it has arrived. */
export function createLazyClient(options: GlbpOptions): LazyClient {
  // By the time that the client arrives, the app may have replaced the global `fetch` with `glbp.fetch`.
  const originalFetch = globalThis.fetch
  const createdAt = performance.now()
  const send = plainFetch(options.env?.fetch)
  const queued: ((client: Client) => void)[] = []
  const writeOrder = new WriteOrder(() => performance.now())
  let client: Client | undefined
  let starts = 0

  const file = download(() => import('./glbp-core.js'), ({ createClient }) => {
    client = createClient(options, originalFetch, performance.now() - createdAt)
    client.writeOrder = writeOrder
    for (const call of queued) call(client)
    for (; starts; starts--) client.start()
    client.emit('update', undefined)
    return client
  })
  const env = { page: currentPage(), wall: Date.now, ...options.env } as StartEnv
  const isOriginAllowed = allowsOrigin(env, options)
  const readsAtOrigin = isOriginAllowed && !isTabWarm(env)
  const loader = createLoader(file, !readsAtOrigin)
  const dispatch = createDispatch({ options, loader, writeOrder, isOriginAllowed, readsAtOrigin, learn: (origin) => client?.learn(origin) })

  const current = (): Glbp => client ?? initial
  const afterWait = (): Promise<Glbp> => (client ? Promise.resolve(client) : loader.outwait().then(current))
  const onArrival = (call: (client: Client) => void): void => void (client ? call(client) : queued.push(call))

  const fetch: Glbp['fetch'] = async (input, init) => {
    if (send.isEcho(init)) return send(input, init)
    return client ? client.fetch(input, init) : fetchEarly(input, init, { options, dispatch, plain: send, viaClient: fetch, mayBeGlobal: globalThis.fetch !== originalFetch })
  }
  const initial: Glbp = { ...plainClient(options, fetch), status: 'starting' }
  // An app may show nothing while the status is `starting`, and it must work even if the client never comes.
  const startEnded = loader.firstTry.then(() => Object.assign(initial, { status: 'ok' }))

  return {
    options,
    loader,
    dispatch,
    initial,
    get client() {
      return client
    },
    get status() {
      return current().status
    },
    get pool() {
      return current().pool
    },
    get gateways() {
      return current().gateways
    },
    get active() {
      return current().active
    },
    fetch,
    start: () => void (client ? client.start() : starts++),
    stop: () => void (client ? client.stop() : starts && starts--),
    pick: (key) => current().pick(key),
    snapshot: () => current().snapshot(),
    explain: () => current().explain(),
    socket: async (path, protocols) => (await afterWait()).socket(path, protocols),
    events: async (path, withCredentials) => (await afterWait()).events(path, withCredentials),
    warnOnce: (text, topic) => onArrival((arrived) => arrived.warnOnce(text, topic)),
    on(type, listener) {
      let off: (() => void) | undefined
      onArrival((arrived) => (off ??= arrived.on(type, listener)))
      if (type === 'update') void startEnded.then(() => off ?? listener(undefined as never))
      return () => (off ??= () => undefined)()
    },
  }
}
