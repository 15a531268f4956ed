import { computed, effectScope, shallowRef } from 'vue'
import type { Gateway } from '../index.js'
import { lateFetch } from '../rules/global-fetch.js'
import { orNoGateway } from './no-gateway.js'
import type { UseGlbp } from './types.js'

const TOO_EARLY = 'before the plugin was installed: call app.use(createGlbpPlugin(...)) before the first request'
const INSTEAD = 'Do not keep its result as a baseURL: glbpAdapter chooses the gateway for each request, and fails over'
/** An app may await something before `app.use()`. After this time, it has probably forgotten the plugin. */
const NO_PLUGIN_MS = 10_000

/** What `useGLBP()` returns before there is a plugin, as at the top of a module that main.ts imports. */
export interface Early {
  use: UseGlbp
  /** From now on, the members of `use` are those of this plugin. */
  bind(plugin: UseGlbp): void
}

export function createEarly(): Early {
  const bound = shallowRef<UseGlbp>()
  const warn = (): void => console.warn(`glbp: getGateway() returned an empty URL, because it was called ${TOO_EARLY}. ${INSTEAD}`)
  let noPlugin: ReturnType<typeof setTimeout> | undefined
  function find(key?: string): Gateway | undefined {
    if (!bound.value) noPlugin ??= setTimeout(warn, NO_PLUGIN_MS)
    return bound.value?.getGateway(key)
  }
  function bind(plugin: UseGlbp): void {
    clearTimeout(noPlugin)
    bound.value = plugin
  }
  function boundFetch(): UseGlbp['fetch'] {
    if (!bound.value) throw new Error(`useGLBP: fetch() was called ${TOO_EARLY}`)
    return bound.value.fetch
  }
  // The scope is detached, because the refs outlive the store or scope that happened to ask first.
  const use = effectScope(true).run((): UseGlbp => ({
    gatewayPool: computed(() => bound.value?.gatewayPool.value ?? []),
    activeGateway: computed(() => bound.value?.activeGateway.value),
    aliveCount: computed(() => bound.value?.aliveCount.value ?? 0),
    status: computed(() => bound.value?.status.value ?? 'starting'),
    getGateway: orNoGateway(find, bound, warn),
    fetch: lateFetch(boundFetch),
  })) as UseGlbp
  return { use, bind }
}
