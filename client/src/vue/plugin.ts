import {
  computed, hasInjectionContext, inject, shallowReadonly, shallowRef,
  type App, type InjectionKey, type Plugin,
} from 'vue'
import type { Gateway, Glbp, GlbpOptions } from '../types.js'
import { orNoGateway } from './no-gateway.js'
import { addPlugin, latestOrNextPlugin, latestPlugin } from './plugins.js'
import type { UseGlbp } from './types.js'

const NO_POOL_YET = "getGateway() returned an empty URL, because the first pool has not arrived. A request with it goes to the page's own host. "
  + 'Send requests through glbpAdapter or fetch, which wait for the pool and fail over, or set the option gateways'
const TWO_CLIENTS = 'this app has two plugins with different clients, and useGLBP() returns only the second. '
  + 'For two pools, install one plugin, and use the other client directly: const other = createGlbp(options); other.start(); other.fetch(path)'

const warnOnce = (glbp: Glbp, text: string): void => (glbp as { warnOnce?(text: string): void }).warnOnce?.(text)

interface Shared {
  glbp: Glbp
  use: UseGlbp
  /** The `ownKey` of the copy that made it. */
  copy?: symbol
}

/** The same in every copy of this package, so that a component finds the plugin even if its package has another copy. */
export const glbpKey: InjectionKey<Shared> = Symbol.for('glbp')
/** If an app has plugins of two copies, each copy finds its own under this key. */
const ownKey: InjectionKey<Shared> = Symbol('glbp')

/** What was made for a client: a server that has one for all its requests makes an app for each of them. */
const known = new WeakMap<Glbp, Shared>()

function share(glbp: Glbp): Shared {
  let shared = known.get(glbp)
  if (!shared) known.set(glbp, (shared = observe(glbp)))
  return shared
}

const isServing = (gateway: Gateway | undefined): boolean => !!gateway?.alive && gateway.weight > 0

function observe(glbp: Glbp): Shared {
  const pool = shallowRef<readonly Gateway[]>(glbp.gateways)
  const status = shallowRef(glbp.status)
  const active = shallowRef(glbp.active)
  /** A text, so that it changes only when a gateway is lost or back, or a session has left it, and not with each probe. */
  const servingNow = (): string => `${glbp.gateways.filter(isServing).join()} ${isServing(glbp.active)}`
  const serving = shallowRef(servingNow())
  const renew = () => {
    pool.value = glbp.gateways
    status.value = glbp.status
    active.value = glbp.active
    serving.value = servingNow()
  }
  for (const type of ['pool', 'change', 'degraded', 'recovered', 'offline', 'update'] as const) glbp.on(type, renew)
  return {
    glbp,
    copy: ownKey,
    use: {
      gatewayPool: shallowReadonly(pool),
      activeGateway: computed(() => active.value),
      aliveCount: computed(() => pool.value.filter(({ alive }) => alive).length),
      status: shallowReadonly(status),
      getGateway: orNoGateway((key) => {
        void serving.value
        return glbp.active && glbp.pick(key)
      }, serving, () => warnOnce(glbp, NO_POOL_YET)),
      fetch: glbp.fetch,
    },
  }
}

const installed = new WeakMap<App, Shared>()

export const isClient = (given: GlbpOptions | Glbp): given is Glbp => 'pick' in (Object(given) as object)

/** @param client is called for each app that installs the plugin. */
export function pluginOf(client: () => Glbp): Plugin {
  return {
    install(app: App) {
      const shared = share(client())
      if ((installed.get(app) ?? shared) !== shared) warnOnce(shared.glbp, TWO_CLIENTS)
      installed.set(app, shared)
      app.provide(glbpKey, shared).provide(ownKey, shared)
      if (typeof window === 'undefined') return
      const removePlugin = addPlugin(shared.use)
      shared.glbp.start()
      const { unmount } = app
      app.unmount = () => {
        app.unmount = unmount
        shared.glbp.stop()
        removePlugin()
        unmount()
      }
      try {
        // Bundlers take this out of what is built for production. With `try` and `catch`, the package need not be there.
        if (process.env.NODE_ENV !== 'production')
          import('@vue/devtools-api')
            .then(async (api) => (await import('./devtools.js')).addDevtools(api.setupDevtoolsPlugin, app, shared.glbp))
            .catch(() => undefined)
      } catch {
        // Without a bundler there is no `process`, and no development to be seen.
      }
    },
  }
}

function provided(): UseGlbp | undefined {
  const shared = inject(glbpKey, undefined)
  const isOfOtherCopy = !!shared?.copy && shared.copy !== ownKey
  return (isOfOtherCopy ? inject(ownKey, shared) : shared)?.use
}

/**
 * The client of the app: in components, router guards, stores and, in a browser, everywhere else. If no plugin is installed yet,
 * as at the top of a module, the members bind to the next one.
 */
export function useGLBP(): UseGlbp {
  if (typeof window !== 'undefined' && !hasInjectionContext()) return latestOrNextPlugin()
  const use = (hasInjectionContext() ? provided() : undefined) ?? latestPlugin()
  if (!use) throw new Error('useGLBP: no client: call app.use(createGlbpPlugin({ agents: [...] })) first')
  return use
}
