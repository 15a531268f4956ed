// An app that saves documents without awaiting them, reads them, and places orders. It records what each call gives it.
import axios, { AxiosError } from 'axios'
import { transport } from '../axios.mjs'
import { Tab } from '../browser.mjs'
import { agentUrl, gatewayUrl, SITE } from '../cluster.mjs'
import { ENTRIES, globalsOf, runEntry } from '../entries.mjs'
import { REQUEST_ID } from '../protocols.mjs'
import { PLAIN } from './control.mjs'
import { createWrites } from './order-loop.mjs'
import { ORDERS, pathOf } from './store.mjs'

const SLOW_MS = 1500
const ABORT_MS = 300
/** How often, and how soon, the user sends an order again that the app has shown as failed. */
const CLICKS = 3
const CLICK_MS = 1000

/** Like axios's own adapters, this rejects for a status that `validateStatus` refuses. */
const validating = (send) => async (config) => {
  const response = await send(config)
  if (config.validateStatus(response.status)) return response
  throw new AxiosError(`status ${response.status}`, response.status < 500 ? 'ERR_BAD_REQUEST' : 'ERR_BAD_RESPONSE', config, response.request, response)
}

/** The options of docs/https.md if the page comes from the site's own name, and otherwise those of the tutorial. */
function optionsFor({ cluster, setup: { origin, follow, timeout, sharedSessions, idempotencyKey, options } }) {
  const hosts = cluster.hosts.map(({ name }) => name)
  const places = origin === SITE
    ? { agents: [SITE, hosts[1]].map(agentUrl), gateways: ['/'] }
    : { agents: hosts.map(agentUrl), gateways: origin === 'cdn' ? [] : [gatewayUrl(origin)] }
  return { ...places, credentials: 'include', follow, timeout, sharedSessions, idempotencyKey, ...options }
}

/** Whether the app must assume that a failed call may have been applied. Without glbpd, that holds for every error. */
function isInDoubt({ status, error }, { isAborted, tab }) {
  return status >= 500 || (!!error && (!!error.outcomeUnknown || isAborted || (!tab.glbp && !status)))
}

/**
 * The flags of a write, of which a read can have `slow`:
 * - patch, delete, post: its method, in place of PUT.
 * - keepalive, retry: that option of the request. abort: the app aborts it after 300 ms.
 * - slow: the BFF responds 1.5 s after it has applied it. invalid: the BFF refuses it.
 * - lost, bad-gateway: the first BFF that gets it applies it, and then the connection breaks, or the proxy responds with 502.
 * - repeat-401, or another status: the BFF refuses it once it has been applied, as it does a change of the password.
 */
export class Shop extends Tab {
  #world
  #env
  #fetch
  #adapter
  #pending = 0

  constructor(world, name) {
    super(world, name)
    const { browser, createGlbp, entry, history, httpCache, setup } = (this.#world = world)
    const bare = this.env()
    const env = (this.#env = { ...bare, fetch: httpCache.before(bare, (url) => history.note(`  ${name}: GET ${url}: from the cache`)) })
    this.window.sessionStorage = browser.sessionStorageOf(name)
    history.tabs.push(this)
    const adapter = validating(transport(world, env))
    if (entry === PLAIN) {
      this.#fetch = globalsOf(env).fetch
      this.#adapter = adapter
      return
    }
    const client = runEntry(createGlbp.bundles, env, ENTRIES[entry], () => (this.clientArrivedAt = world.clock.now))
    this.isDisabled = ENTRIES[entry].options?.enabled === false
    this.glbp = client.createGlbp(optionsFor(world))
    this.glbp.on('pool', ({ gateways }) => history.note(`${name} takes the pool ${gateways.map(({ id, state }) => `${id}:${state}`).join(' ')}`))
    this.glbp.on('change', ({ url, health }) => history.note(`${name} finds ${url} ${health}`))
    this.glbp.start()
    this.#fetch = this.glbp.fetch
    if (setup.axios) this.#adapter = client.glbpAdapter(this.glbp, { adapter })
  }

  get isBusy() {
    return this.#pending > 0
  }

  save(document, flags) {
    const method = ['patch', 'delete', 'post'].find((flag) => flags.includes(flag))?.toUpperCase() ?? 'PUT'
    void this.#track(this.#send({ method, path: pathOf(document), flags }))
  }

  read(document, flags) {
    void this.#track(this.#send({ method: 'GET', path: pathOf(document), flags }))
  }

  /** An app with axios and keys uses the manual's loop. In any other, the user repeats an order if the app says that it has not been placed. */
  order(flags) {
    const { axios: hasAxios, idempotencyKey } = this.#world.setup
    const step = { method: 'POST', path: ORDERS, flags }
    void this.#track(hasAxios && idempotencyKey ? this.#sendWithAxios(step, (adapter) => createWrites(adapter, this.#env, !!this.glbp)) : this.#click(step))
  }

  async #track(work) {
    this.#pending++
    await work
    this.#pending--
  }

  async #click(step) {
    for (let clicks = 0; clicks < CLICKS; clicks++) {
      await this.#send(step)
      const { error, status, isInDoubt } = this.#world.history.requests.findLast((request) => request.step === step)
      if (!error || status || isInDoubt) return
      await new Promise((resolve) => this.#env.after(CLICK_MS, resolve))
    }
  }

  #send(step) {
    const settings = this.#world.setup.axios
    return settings ? this.#sendWithAxios(step, (adapter) => axios.create({ ...settings, adapter })) : this.#sendWithFetch(step)
  }

  async #sendWithFetch(step) {
    const { method, path, flags } = step
    const { id, settle } = this.#begin(step)
    const init = { method, headers: { [REQUEST_ID]: id }, keepalive: flags.includes('keepalive'), ...this.#settings(step) }
    await this.#fetch(path, { ...init, ...(method !== 'GET' && { body: 'text' }) })
      .then(({ status, headers }) => settle({ status, etag: headers.get('ETag') }), (error) => settle({ error }))
  }

  /** Each call of the adapter is a request in the history, so the manual's loop can make several. */
  async #sendWithAxios(step, createInstance) {
    const { method, path, flags } = step
    const adapter = async (config) => {
      const { id, settle } = this.#begin(step)
      config.headers.set(REQUEST_ID, id)
      try {
        const response = await this.#adapter(config)
        settle({ status: response.status, etag: response.headers.etag })
        return response
      } catch (error) {
        settle({ error, status: error.response?.status })
        throw error
      }
    }
    const config = { url: path, method, ...(method !== 'GET' && { data: 'text' }), ...(flags.includes('keepalive') && { fetchOptions: { keepalive: true } }) }
    await createInstance(adapter).request({ ...config, ...this.#settings(step) }).catch((error) => {
      // The history has the errors of the client. Any other is a bug of this app.
      if (!axios.isAxiosError(error) && error.name !== 'GlbpError') throw error
    })
  }

  /** What `fetch` and axios take in the same form. */
  #settings(step) {
    const settings = step.flags.includes('retry') ? { glbp: { retry: true } } : {}
    if (!step.flags.includes('abort')) return settings
    const controller = new AbortController()
    this.#env.after(ABORT_MS, () => controller.abort())
    return { ...settings, signal: (step.signal = controller.signal) }
  }

  /** Adds a request to the history. */
  #begin(step) {
    const { clock, history } = this.#world
    const { method, path, flags } = step
    const id = history.requests.length
    const request = {
      name: `${method} ${id} of ${this.name}`, tab: this, step, method, path, workMs: flags.includes('slow') ? SLOW_MS : 0,
      from: clock.now, to: Infinity, firstTurn: history.turn, attempts: [], pool: this.glbp?.pool, polledAt: history.polledAt,
      isPoolConfirmed: history.confirmedTabs.has(this),
    }
    history.requests.push(request)
    const settle = ({ status, etag, error }) => {
      const version = method === 'GET' && status === 200 ? Number(etag) : undefined
      Object.assign(request, { status, version, error, to: clock.now, lastTurn: history.turn })
      request.isInDoubt = isInDoubt(request, { isAborted: !!step.signal?.aborted, tab: this })
      const result = status ? `gets ${status}` : `rejects: ${error.message}`
      history.note(`${request.name} ${result}${version >= 0 ? ` with version ${version}` : ''}${error?.outcomeUnknown ? ' (outcomeUnknown)' : ''}`)
    }
    return { id: String(id), settle }
  }
}
