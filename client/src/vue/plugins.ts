// The plugins of a page, for code that runs outside any app: interceptors, and plain modules.
import { inject } from 'vue'
import { sharedByCopies } from '../copies.js'
import { createEarly, type Early } from './early.js'
import type { UseGlbp } from './types.js'

/** The plugins of all copies of this package. */
interface Everyone {
  /** One for each app, the latest last. */
  running: UseGlbp[]
  /** Each is called when `running` has changed. */
  watchers: Set<() => void>
}

/** This copy's plugins. They come first, because another copy may belong to another team's app on the same page. */
const own: UseGlbp[] = []
/** For the calls that came before this copy's next plugin. Never set on a server, where that plugin could be another request's. */
let early: Early | undefined

/** Copies that use different copies of Vue belong to different apps, and share nothing. */
function everyone(): Everyone {
  const byVue = sharedByCopies('Vue plugins', () => new WeakMap<object, Everyone>())
  const all = byVue.get(inject) ?? { running: [], watchers: new Set() }
  byVue.set(inject, all)
  return all
}

const last = (list: UseGlbp[]): UseGlbp | undefined => list[list.length - 1]

/** Until this copy has a plugin, which may be never, the early calls use that of another copy. */
function followOthers(): void {
  const other = last(everyone().running)
  if (other) early?.bind(other)
}

/** @returns a function that removes the plugin again. */
export function addPlugin(use: UseGlbp): () => void {
  const { running, watchers } = everyone()
  early?.bind(use)
  early = undefined
  watchers.delete(followOthers)
  for (const list of [own, running]) list.push(use)
  for (const watcher of watchers) watcher()
  return () => {
    for (const list of [own, running]) list.splice(list.indexOf(use), 1)
    for (const watcher of watchers) watcher()
  }
}

export const latestPlugin = (): UseGlbp | undefined => last(own) ?? last(everyone().running)

/** This copy's latest plugin, or a stand-in that binds to the next one. */
export function latestOrNextPlugin(): UseGlbp {
  const latest = last(own)
  if (latest) return latest
  early ??= createEarly()
  everyone().watchers.add(followOthers)
  followOthers()
  return early.use
}
