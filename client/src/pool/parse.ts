import type { Pool, PoolGateway } from '../types.js'
import { SHARE_MAX, whole } from '../options.js'
import { vetUrl, type UrlRules } from '../url.js'

const ENTRIES_MAX = 1024
const TEXT_MAX = 255
const LABELS_MAX = 16

type Fields = Record<string, unknown>

const number = (value: unknown) => (whole(value) ? value : 0)
const text = (value: unknown) => (typeof value === 'string' ? value.slice(0, TEXT_MAX) : '')
const labels = (value: unknown) =>
  value ? Object.fromEntries(Object.entries(value).slice(0, LABELS_MAX).map(([name, one]) => [name, text(one)])) : undefined
const yes = (value: unknown) => value === true

/** Reads a T from untrusted fields, in the order of `fields`. */
function read<T>(from: Fields, fields: { [K in keyof T]: (value: unknown) => T[K] }): T {
  const result: Fields = {}
  for (const name in fields) result[name] = fields[name](from[name])
  return result as T
}

/** Keeps the items that `parse` accepts. `dropped` gets the reason for each other one. */
function sift<T>(list: unknown, dropped: string[], parse: (item: unknown) => T): T[] {
  const kept: T[] = []
  for (const item of Array.isArray(list) ? list.slice(0, ENTRIES_MAX) : []) {
    try {
      kept.push(parse(item))
    } catch (error) {
      dropped.push((error as Error).message)
    }
  }
  return kept
}

/**
 * Reads a pool from an untrusted value.
 * @param dropped gets one line for each entry that was left out.
 * @throws Error if no usable gateway is left, so that such an answer never empties a pool.
 */
export function parsePool(value: unknown, rules: UrlRules, dropped: string[] = []): Pool {
  const url = (one: unknown) => vetUrl(one, rules)
  const stamp = (one: unknown): number => {
    if (!whole(one)) throw new Error('its answer is not the pool of an agent: is that the url of one?')
    return one
  }
  const gateway = (entry: Fields | null): PoolGateway => {
    const { slot, weight, state, alive, owner } = entry ?? {}
    if (!whole(slot, SHARE_MAX) || !whole(weight, SHARE_MAX))
      throw new Error(`slot ${slot}, weight ${weight}: not both 0 to ${SHARE_MAX}`)
    const parsed = read<PoolGateway>(entry!, {
      slot: () => slot,
      id: text,
      owner: text,
      url,
      weight: () => weight,
      alive: () => alive !== false && state !== 'down',
      latency: (ms) => (whole(ms) ? ms : null),
      state: (one) => text(one) || 'active',
      agent_state: (one) => text(one) || undefined,
      labels,
    })
    // Where an agent sends no owner, it can be read all the same, but is not serialized.
    return Object.defineProperty(parsed, 'owner', { value: text(owner ?? parsed.id), enumerable: owner !== undefined })
  }
  const pool = read<Pool>((value ?? {}) as Fields, {
    group: text,
    id: number,
    term: stamp,
    avg: text,
    version: stamp,
    standby: text,
    load_balancing: text,
    members: number,
    majority: yes,
    lone: yes,
    degraded: yes,
    refresh_ms: number,
    hold_ms: number,
    gateways: (list) => sift(list, dropped, gateway as (entry: unknown) => PoolGateway),
    agents: (list) => sift(list, dropped, url),
  })
  if (!pool.gateways.length) throw new Error(`the pool has no usable gateway: ${dropped}`)
  return pool
}
