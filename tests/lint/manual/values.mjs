// The values of a dry run. They are JavaScript's own, with three additions: a value can be unknown, it can be a function of the
// tests, and it remembers the page that it comes from.

/** What only a real run can tell, such as the output of a command. */
export const UNKNOWN = Symbol('unknown');

/** A function of the tests, with the scope of its definition. */
export class Closure {
  constructor(node, scope) {
    this.node = node;
    this.scope = scope;
  }
}

/** Objects have their origin in `origins`. Other values need this wrapper. */
class Traced {
  constructor(value, origin) {
    this.value = value;
    this.origin = origin;
  }
}

const origins = new WeakMap();

export const isObject = (value) => typeof value === 'object' && value !== null;

const isData = (value) => Array.isArray(value) || (isObject(value) && Object.getPrototypeOf(value) === Object.prototype);

/** The value without its wrapper. The members of an array or an object keep theirs. */
export const bare = (value) => (value instanceof Traced ? value.value : value);

/** `{ pages, expression }` if the value comes from the manual. The expression is the source that produced it. */
export const originOf = (value) => (value instanceof Traced ? value.origin : origins.get(value));

/** Gives the value that origin, if it has none yet. */
export function traced(value, origin) {
  if (!origin || originOf(value) || typeof value === 'function' || value instanceof Closure) return value;
  if (!isObject(value)) return new Traced(value, origin);
  origins.set(value, origin);
  return value;
}

/** The value, and all that its arrays and plain objects contain. */
export function partsOf(value) {
  if (!isData(value)) return [value];
  const parts = new Set([value]);
  for (const part of parts)
    if (isData(part)) Object.values(part).forEach((member) => parts.add(member));
  return [...parts];
}

/** The origin of a value that is made of these parts. */
export function originIn(value) {
  const found = partsOf(value).map(originOf).filter(Boolean);
  return found.length > 0 ? { ...found[0], pages: [...new Set(found.flatMap(({ pages }) => pages))] } : undefined;
}

export const isKnown = (value) => partsOf(value).every((part) => bare(part) !== UNKNOWN && !(part instanceof Closure));

/** A known value as a real run would have it. */
export function plain(value) {
  if (!isData(value) || !partsOf(value).some((part) => part instanceof Traced)) return bare(value);
  return Array.isArray(value) ? value.map(plain) : Object.fromEntries(Object.entries(value).map(([key, member]) => [key, plain(member)]));
}

/** The variables of a block, a function or a module. */
export class Scope {
  #variables = new Map();

  constructor(parent, module = parent.module) {
    this.parent = parent;
    this.module = module;
  }

  declare(name, value) {
    this.#variables.set(name, value);
  }

  get(name) {
    if (this.#variables.has(name)) return this.#variables.get(name);
    return this.parent ? this.parent.get(name) : UNKNOWN;
  }

  /** A dry run does not know how often an assignment happens, so it forgets the value, and keeps only its origin. */
  forget(name, origin) {
    if (this.#variables.has(name)) this.#variables.set(name, traced(UNKNOWN, origin));
    else this.parent?.forget(name, origin);
  }
}
