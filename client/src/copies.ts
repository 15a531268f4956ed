/**
 * State that all copies of this package share. pnpm installs a copy for each set of peers, and a bundler may include both the
 * ES modules and the CommonJS. The copies can be of different releases, so give a state a new name if its shape changes.
 */
export function sharedByCopies<T>(name: string, create: () => T): T {
  const key = Symbol.for(`glbp-client ${name}`)
  if (!(key in globalThis)) Reflect.defineProperty(globalThis, key, { value: create(), configurable: true })
  // A frozen global object takes no new property.
  return (Reflect.get(globalThis, key) as T | undefined) ?? create()
}
