import { resolved } from '../rules/address.js'

/** `target` in a form that keeps its meaning if the app navigates while the request waits. */
export const pinned = (target: string): string => (/^(\/|\w+:)/.test(target) ? target : (resolved(target)?.href ?? target))
