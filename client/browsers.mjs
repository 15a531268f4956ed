// The oldest supported browsers. esbuild lowers the syntax for them, and `findNewerApis` checks the APIs against MDN's data.
import { createRequire } from 'node:module'
import * as ts from 'typescript/ast'

/** @import { Program } from 'typescript/sync' */

/** @type {import('@mdn/browser-compat-data').CompatData} */
const compat = createRequire(import.meta.url)('@mdn/browser-compat-data')

const OLDEST = { chrome: 84, webview_android: 84, firefox: 90, safari: 15, safari_ios: 15 }
export const TARGETS = [`chrome${OLDEST.chrome}`, `firefox${OLDEST.firefox}`, `safari${OLDEST.safari}`]

/** Newer APIs that the source uses only where they exist. */
const OPTIONAL = new Set(['AbortSignal.any', 'AbortSignal.reason', 'BroadcastChannel', 'Error.cause', 'Navigator.locks', 'Request.body'])

/**
 * The name of the platform's API that an identifier refers to, such as `['Object', 'hasOwn']`.
 * @param {Program} program
 * @param {ts.Identifier} node
 * @returns {string[]} empty for other identifiers
 */
function apiOf(program, node) {
  const { checker } = program.getProject()
  const { parent } = node
  const isProperty = ts.isPropertyAccessExpression(parent) && parent.name === node
  const isBinding = ts.isBindingElement(parent) && ts.isObjectBindingPattern(parent.parent) && (parent.propertyName ?? parent.name) === node
  const owner = (isProperty || isBinding) && checker.getApparentType(checker.getTypeAtLocation(isProperty ? parent.expression : parent.parent).getNonNullableType())
  const symbol = owner ? owner.getProperty(node.text) : checker.getSymbolAtLocation(node)
  const declaration = symbol?.declarations.find(({ path }) => program.getSourceFileMetadataByPath(path)?.isDefaultLibrary)?.resolve()
  if (!declaration) return []
  if (!owner || owner.getSymbol()?.name === 'globalThis') return [node.text]
  // Static members of DOM classes belong to an anonymous type, whose parent is the variable.
  const names = [owner.getSymbol()?.name, declaration.parent.name?.text, declaration.parent.parent?.name?.text]
    .map((name = '') => name.replace(/^Readonly|Constructor$/, '').replace(/^\w+\d+Array$/, 'TypedArray'))
  return names.map((name) => [name, node.text]).find(supportOf) ?? []
}

/**
 * @param {string[]} api
 * @returns {import('@mdn/browser-compat-data').SupportBlock | undefined}
 */
function supportOf([name, member]) {
  const global = compat.javascript.builtins[name] ?? compat.api[name] ?? compat.api.Window[name]
  return (member ? global?.[member] ?? global?.[`${member}_static`] : global)?.__compat?.support
}

/**
 * @param {string[]} api
 * @returns {string[]} the oldest browsers that lack it
 */
function lacking(api) {
  const support = supportOf(api)
  if (!support || OPTIONAL.has(api.join('.'))) return []
  const hasIt = (browser) => [support[browser]].flat().some(({ version_added: added, flags, prefix, alternative_name: alias }) =>
    !flags && !prefix && !alias && parseFloat(String(added).replace('≤', '')) <= OLDEST[browser])
  return Object.keys(OLDEST).filter((browser) => !hasIt(browser)).map((browser) => `${browser} ${OLDEST[browser]}`)
}

/**
 * @param {Program} program
 * @param {string[]} files those that run in browsers
 * @returns {string[]} one message per use of an API that is too new
 */
export function findNewerApis(program, files) {
  const problems = []
  /** @param {ts.Node} node */
  const visit = (node) => {
    if (ts.isTypeNode(node)) return
    const api = ts.isIdentifier(node) ? apiOf(program, node) : []
    const browsers = lacking(api)
    if (browsers.length) {
      const source = node.getSourceFile()
      const { line } = source.getLineAndCharacterOfPosition(node.getStart())
      problems.push(`${source.fileName}:${line + 1}: ${api.join('.')} is missing in ${browsers.join(', ')}: `
        + 'avoid it, or test for it and add it to OPTIONAL in browsers.mjs')
    }
    node.forEachChild(visit)
  }
  for (const file of files) visit(program.getSourceFile(file))
  return problems
}
