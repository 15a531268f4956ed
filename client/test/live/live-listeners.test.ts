// The order of a live connection's listeners and `on…` handlers, as the HTML standard has it for WebSocket and EventSource.
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createGlbp } from '../../src/index.js'
import { cluster, pool, World } from '../world.js'

afterEach(() => void vi.useRealTimers())

interface Subject {
  listen(listener: (event: Event) => void, options?: { signal: AbortSignal }): void
  unlisten(listener: (event: Event) => void): void
  set(handler: ((event: Event) => void) | null): void
}
type Script = (subject: Subject, log: (name: string) => () => void) => void

const SCRIPTS: [string, Script, string][] = [
  ['runs in the order of its registration', ({ listen, set }, log) => {
    listen(log('a'))
    set(log('b'))
    listen(log('c'))
  }, 'abc'],
  ['keeps its place when it is replaced', ({ listen, set }, log) => {
    listen(log('a'))
    set(log('x'))
    listen(log('c'))
    set(log('b'))
  }, 'abc'],
  ['loses its place when it is cleared', ({ listen, set }, log) => {
    set(log('x'))
    listen(log('a'))
    set(null)
    set(log('b'))
  }, 'ab'],
  ['is apart from a listener with the same function', ({ listen, unlisten, set }, log) => {
    const both = log('a')
    set(both)
    listen(both)
    unlisten(both)
  }, 'a'],
  ['does not run if an earlier listener clears it', ({ listen, set }, log) => {
    listen(() => set(null))
    set(log('x'))
    listen(log('a'))
  }, 'a'],
  ['does not run after stopImmediatePropagation()', ({ listen, set }, log) => {
    listen(log('a'))
    listen((event) => event.stopImmediatePropagation())
    set(log('x'))
  }, 'a'],
]

function play(script: Script, target: object, type: string, fire: () => void): string {
  const events = target as EventTarget
  let order = ''
  script({
    listen: (listener, options) => events.addEventListener(type, listener, options),
    unlisten: (listener) => events.removeEventListener(type, listener),
    set: (handler) => Reflect.set(target, `on${type}`, handler),
  }, (name) => () => void (order += name))
  fire()
  return order
}

async function connect(kind: 'socket' | 'events') {
  const world = new World()
  cluster(world)
  const live = await createGlbp(world.options({ pool: pool() }))[kind]('/live')
  return { live, source: [...world.sockets, ...world.streams][0]! }
}

describe.each([
  ['socket', 'open'], ['socket', 'message'], ['socket', 'error'], ['socket', 'close'], ['events', 'open'], ['events', 'message'], ['events', 'error'],
] as const)('after %s(), the handler of %s', (kind, type) => {
  it.each(SCRIPTS)('%s', async (_, script, order) => {
    const { live, source } = await connect(kind)
    expect(play(script, live, type, () => source.tell(type))).toBe(order)
  })

  it('reads as it was set, and gets the connection as `this`', async () => {
    const { live, source } = await connect(kind)
    const handler = vi.fn()
    expect(Reflect.get(live, `on${type}`)).toBeNull()
    Reflect.set(live, `on${type}`, handler)
    expect(Reflect.get(live, `on${type}`)).toBe(handler)
    source.tell(type)
    expect(handler.mock.contexts).toEqual([live])
    Reflect.set(live, `on${type}`, undefined)
    expect(Reflect.get(live, `on${type}`)).toBeNull()
  })
})

it('a signal does not remove a later registration of its listener', async () => {
  const { live, source } = await connect('socket')
  const script: Script = ({ listen, unlisten }, log) => {
    const controller = new AbortController()
    const listener = log('a')
    listen(listener, { signal: controller.signal })
    unlisten(listener)
    listen(listener)
    controller.abort()
  }
  expect(play(script, live, 'message', () => source.tell('message'))).toBe('a')
})
