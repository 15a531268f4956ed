import { baseOf } from '../url.js'

/** `target` resolved against the page. Undefined on a server. @throws TypeError if it is invalid. */
export function resolved(target: string): URL | undefined {
  const base = baseOf(globalThis)
  return base ? new URL(target, base) : undefined
}

/** `target` in a form that keeps its meaning if the app navigates while the request waits. */
export const pinned = (target: string): string => (/^(\/|\w+:)/.test(target) ? target : (resolved(target)?.href ?? target))
