import { effectScope, getCurrentScope, hasInjectionContext, nextTick, watch, type Ref } from 'vue'
import type { Gateway } from '../index.js'

/** What a template gets before there is a pool: an error would leave its component empty. */
const NONE: Gateway & { toString(): string } = {
  url: '', slot: 0, weight: 0, alive: false, latency: null, successRate: 0, inFlight: 0, state: 'down', health: 'dead', labels: undefined,
  lastProbe: null, toString: () => '',
}

/** Whether a template is being rendered. It has an injection context but, unlike setup() and hooks, no effect scope. */
const isTemplate = (): boolean => hasInjectionContext() && !getCurrentScope()

/**
 * Makes a `getGateway()` that returns an empty URL while `find` has no gateway. Templates and watchers get the real one later.
 * The warning does not tell one caller from another. So a watcher can hide an interceptor's call, and a needless warning can come from
 * a watcher that is unmounted before the pool arrives, or from a computed value that `setup()` reads and only a template uses afterwards.
 * @param arrival changes when `find` gets its first gateway.
 * @param warn runs if a caller other than a template got the empty URL, and none calls again then, as a watcher would.
 */
export function orNoGateway(find: (key?: string) => Gateway | undefined, arrival: Ref<unknown>, warn: () => void): (key?: string) => Gateway {
  let isLeftEmpty = false
  const check = (): void => {
    if (isLeftEmpty) warn()
  }
  // When the first gateway arrives, give watchers one tick to call again, and warn if none does. A server is exempt, since it
  // renders only once. The scope is detached, to outlive a component that installs the plugin.
  if (typeof window !== 'undefined') {
    const scope = effectScope(true)
    scope.run(() => watch(arrival, () => {
      scope.stop()
      // nextTick rejects if a component throws.
      nextTick().then(check, check)
    }))
  }
  return (key) => {
    const gateway = find(key)
    if (!isTemplate()) isLeftEmpty = !gateway
    return gateway ?? NONE
  }
}
