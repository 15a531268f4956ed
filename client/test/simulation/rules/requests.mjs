// The promises of "A request in flight" and "Cookies for other origins" in docs/client.md.
import { THROTTLE_MS } from '../browser.mjs'
import { FAULTS } from '../history.mjs'
import { CALM_MS } from '../world.mjs'

const EVIDENCE_WAIT_MS = 1000
const ATTEMPTS_MAX = 3

/** Every request settles within its limit, or without one once the faults have ended. */
export function* settles(history) {
  for (const { name, tab, from, to } of history.requests) {
    const throttleMs = history.any(['hidden'], from, to, tab) ? THROTTLE_MS : 0
    const deadline = Math.min(from + (history.setup.timeout ?? Infinity) + throttleMs, history.endedAt)
    if (Math.min(to, tab.to) > deadline) yield `${name} has not settled at ${deadline} ms`
  }
}

/** A POST without a key is sent again only after GLBP-Unsent, a PUT is never copied, and there is no fourth attempt. */
export function* attempts(history) {
  for (const { name, method, hasKey, attempts } of history.requests) {
    const mayRepeat = method !== 'POST' || hasKey || attempts.slice(0, -1).every(({ isUnsent }) => isUnsent)
    if (attempts.length > (mayRepeat ? ATTEMPTS_MAX : 1)) yield `${name} was sent ${attempts.length} times`
    if (method === 'PUT' && attempts.some(({ from }, index) => from < attempts[index - 1]?.to)) yield `${name} was copied`
  }
}

/** Without a recent fault no request fails, is retried, or waits beyond `POLICY.evidenceWaitMs`. Drains and joins are no faults. */
export function* calm(history) {
  for (const { name, tab, from, to, attempts, error } of history.requests) {
    if (to > tab.to || history.any(FAULTS, from - CALM_MS, to)) continue
    if (error) yield `${name} rejects in a healthy system: ${error.message}`
    else if (attempts.length > 1) yield `${name} was retried in a healthy system`
    else if (attempts[0]?.from - from > EVIDENCE_WAIT_MS) yield `${name} waited ${attempts[0].from - from} ms in a healthy system`
  }
}

/** Every gateway's CORS allows credentials, so a request keeps its cookies wherever it goes. */
export function* cookies(history) {
  for (const { name, wantsCookies, attempts } of history.requests) {
    const bare = wantsCookies && attempts.find(({ hasCookies }) => !hasCookies)
    if (bare) yield `${name} went to ${bare.host} without its cookies`
  }
}
