// The syntax of gateway.json, as docs/config.md defines it for the agent.
import { hostname } from 'node:os'
import { parseTree, printParseErrorCode, type Node, type ParseError } from 'jsonc-parser'
import { masked } from '../secrets.js'
import { BACKSLASH_HINT, hasControlCharacter } from './path.js'

/** An error at a position in the file. */
export class ConfigError extends Error {
  readonly offset: number

  constructor({ offset }: { offset: number }, message: string) {
    super(message)
    this.offset = offset
  }
}

/** Parses JSON with comments and trailing commas. @returns undefined if the text holds no value. */
export function parse(text: string): Node | undefined {
  const errors: ParseError[] = []
  const root = parseTree(text, errors, { allowTrailingComma: true, allowEmptyContent: true })
  const [first] = errors
  if (first) {
    const problem = printParseErrorCode(first.error).replace(/\B[A-Z]/g, ' $&').toLowerCase()
    throw new ConfigError(first, /escape|unicode/.test(problem) ? `${problem}: ${BACKSLASH_HINT}` : problem)
  }
  if (!root) return undefined
  rejectUnescapedPaths(root)
  keepSpellingOfNumbers(root, text)
  return root
}

/** Replaces the value of each number with its text, so that version 2.10 does not become the label "2.1". */
function keepSpellingOfNumbers(node: Node, text: string): void {
  if (node.type === 'number') Object.assign(node, { value: text.slice(node.offset, node.offset + node.length) })
  for (const child of node.children ?? []) keepSpellingOfNumbers(child, text)
}

/** "C:\new\test" is valid JSON, but not the path that was meant. */
function rejectUnescapedPaths(node: Node): void {
  const value: unknown = node.value
  if (typeof value === 'string' && /^[a-z]:/i.test(value) && hasControlCharacter(value))
    throw new ConfigError(node, `${JSON.stringify(value)} contains a control character: ${BACKSLASH_HINT}`)
  node.children?.forEach(rejectUnescapedPaths)
}

/** An error for a value of the wrong kind. */
export function unexpected(node: Node, path: string, expected: string): ConfigError {
  const value = node.type === 'string' ? JSON.stringify(masked(String(node.value))) : String(node.value)
  const found = node.children ? `an ${node.type}` : value
  return new ConfigError(node, `${path}: ${found} is not ${expected}`)
}

/** The members of an object, without those that are null. @param normalize maps equivalent names to one. */
export function members(node: Node, path: string, normalize = (name: string): string => name): Map<string, Node> {
  if (node.type !== 'object') throw unexpected(node, path, 'an object')
  const found = new Map<string, Node>()
  for (const { children } of node.children ?? []) {
    const [key, value] = children as [Node, Node]
    const name = normalize(key.value as string)
    if (found.has(name)) throw new ConfigError(key, `${path}: "${name}" is set twice: remove one`)
    found.set(name, value)
  }
  return new Map([...found].filter(([, value]) => value.type !== 'null'))
}

/** The settings of an object by their lower-case names. @param known the only names allowed; default: any. */
export function settings(node: Node, path: string, known?: readonly string[]): Map<string, Node> {
  const found = members(node, path, (name) => name.toLowerCase())
  found.delete('$schema')
  for (const [name, value] of found) {
    if (known && !known.includes(name))
      throw new ConfigError(value.parent ?? value, `${path}.${name} is unknown: use ${known.join(', ')}`)
  }
  return found
}

/** The items of a list. A single value is a list of one. */
export function items(node: Node | undefined): Node[] {
  if (!node) return []
  return node.type === 'array' ? (node.children ?? []) : [node]
}

/** A number, or a quoted one. "0120" could be octal and "1.000" a thousand, so neither is accepted. */
export function wholeNumber(node: Node, path: string, max: number): number {
  const text = String(node.value).trim()
  const isAmbiguous = node.type === 'string' && /^0\d|^\d{0,3}\.000$/.test(text)
  const value = /^[\d.e+-]+$/i.test(text) && !isAmbiguous ? Number(text) : NaN
  if (!Number.isInteger(value) || value < 0 || value > max) throw unexpected(node, path, `a whole number from 0 to ${max}`)
  return value
}

/** A boolean, or a word or digit for one. */
export function boolean(node: Node, path: string): boolean {
  const text = String(node.value).trim().toLowerCase()
  if (['true', 'yes', 'on', '1'].includes(text)) return true
  if (['false', 'no', 'off', '0'].includes(text)) return false
  throw unexpected(node, path, 'true or false')
}

const REFERENCE = /\$\$\{|\$\{(?:(?:\?(?=\w+\}))?([a-z_]\w*)(?::-([^}]*)|(%%\.\*))?\})?/gi
const OPTIONAL = /^\$\{\?([a-z_]\w*)\}$/i

/** A copy of the tree with the variables in its string values replaced, as the agent does. */
export function expandVariables(node: Node): Node {
  if (node.children) {
    const children = node.children.map((child, index) => (node.type === 'property' && index === 0 ? child : expandVariables(child)))
    return { ...node, children }
  }
  if (node.type !== 'string') return node
  const optional = node.parent?.type === 'property' ? OPTIONAL.exec(node.value as string)?.[1] : undefined
  if (optional && !variable(optional)) return { ...node, type: 'null', value: null }
  const value = (node.value as string).replace(REFERENCE, (match, name?: string, fallback?: string, firstLabel?: string) => {
    if (match === '$${') return '${'
    if (!name || fallback?.includes('${'))
      throw new ConfigError(node, 'invalid variable: write ${NAME}, ${NAME:-default}, ${NAME%%.*} or ${?NAME}, or $${ for a literal ${')
    const found = variable(name)
    const result = found || (fallback ?? found)
    if (result === undefined) throw new ConfigError(node, `environment variable ${name} is not set: set it, or write \${${name}:-default}`)
    return firstLabel ? result.replace(/\..*/, '') : result
  })
  return { ...node, value }
}

function variable(name: string): string | undefined {
  const value = Object.hasOwn(process.env, name) ? process.env[name] : undefined
  return name === 'HOSTNAME' && !value ? hostname() : value
}
