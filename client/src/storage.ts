// The items in localStorage. Each entry of the package reads some of them, so this file imports only types.
import type { Env, GlbpOptions } from './types.js'

export function readItem(env: Pick<Env, 'storage'>, key: string | false): string | undefined {
  try {
    return key === false ? undefined : (env.storage()?.getItem(key) ?? undefined)
  } catch {
    return undefined
  }
}

export function writeItem(env: Pick<Env, 'storage'>, key: string | false, text: string): void {
  try {
    if (key !== false) env.storage()?.setItem(key, text)
  } catch {
    // Storage is forbidden or full. The client works from memory.
  }
}

/**
 * The key of the stored pool, with which the other keys of a client begin. Clients of one origin that follow or trust different hosts
 * must not start with each other's pools.
 * @param agentUrls absolute, and without a final slash.
 */
export function storageKeyOf({ storageKey, allow = [] }: GlbpOptions, agentUrls: readonly string[]): string | false {
  return storageKey !== false && [storageKey ?? `glbp ${agentUrls.join()}`, ...allow].join(' ')
}
