// A request for the API that `fetch` sends without the client, because that is off or has not arrived.
import { GlbpError } from '../error.js'
import type { Attempt, GlbpInit, GlbpOptions, Target } from '../types.js'
import { bareUrl } from '../url.js'
import { copyInit, targetOf } from './init.js'
import { takesKey, withKey } from './key.js'
import { isWrite } from './kind.js'
import { isOutcomeUnknown } from './outcome.js'

/** An option of a call of `fetch`, from its second argument or else from its Request. */
export function optionOf<Name extends keyof RequestInit>(name: Name, input: Target, init: RequestInit | undefined): RequestInit[Name] {
  return init?.[name] ?? (Object(input) as RequestInit)[name]
}

/** The second argument, with the key of the option `idempotencyKey` if that covers the request. */
export function keyedInit(options: GlbpOptions, input: Target, init: GlbpInit | undefined): GlbpInit | undefined {
  return takesKey(options, optionOf('method', input, init), init?.glbp) ? { ...copyInit(init), headers: withKey(optionOf('headers', input, init)) } : init
}

/** The option that makes a read revalidate, unless the app has chosen a cache mode. */
export function revalidating(input: Target, init: RequestInit | undefined): RequestInit | undefined {
  return (optionOf('cache', input, init) ?? 'default') === 'default' ? { cache: 'no-cache' } : undefined
}

/** The error for its only attempt. Without `outcomeUnknown`, an app would take a failed write for one that it may send again. */
export function failureOf(input: Target, init: GlbpInit | undefined, cause: unknown, attempt: Omit<Attempt, 'url'>): GlbpError {
  const outcomeUnknown = isOutcomeUnknown(isWrite(optionOf('method', input, init), init?.glbp), [attempt])
  return new GlbpError('no gateway answered', [{ url: bareUrl(targetOf(input)), error: 'network error', ...attempt }], { cause, outcomeUnknown })
}
