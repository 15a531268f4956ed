// Applies the list of accepted harms, and checks its entries.
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from './builds.mjs'
import { lastingDifferences } from './differences.mjs'

/**
 * @typedef {object} AcceptedHarm
 * @property {string} harm its words, as in harms/
 * @property {(difference: import('./differences.mjs').Difference) => boolean} when limits the entry to what the reason covers
 * @property {object} story one that shows the harm, as compare.mjs prints it
 * @property {string} source the file of client/src that causes the harm, from the repository's root
 * @property {string} reason a phrase of the comment in that file which tells why the harm is accepted
 * @property {string} [page] of the manual, if users can act on the harm, or it can lose or double data
 * @property {string} [sentence] of that page, which states the price
 */

const FIELDS = ['harm', 'when', 'story', 'source', 'reason']
const MANUAL_FIELDS = ['page', 'sentence']
const SOURCE_FILE = /^client\/src\/([\w-]+\/)*[\w-]+\.ts$/
/** The pages that users read. Those in docs/internals are for maintainers. */
const MANUAL_PAGE = /^(docs|client)\/[\w.-]+\.md$/

/** Also drops the mark with which a comment continues on a new line. */
const inOneLine = (text) => text.replace(/\n\s*(\*|\/\/) /g, ' ').replace(/\s+/g, ' ')
const isFile = (path, pattern) => pattern.test(path) && existsSync(join(ROOT, path))
const contains = (path, phrase) => inOneLine(readFileSync(join(ROOT, path), 'utf8')).includes(inOneLine(phrase))

/** @param {AcceptedHarm} entry */
function faultOfSource({ source, reason }) {
  if (!isFile(source, SOURCE_FILE)) return `${source} is no source file of the client: name one such as client/src/request/policy.ts`
  return contains(source, reason) ? undefined : `${source} does not contain "${reason}"`
}

/** @param {AcceptedHarm} entry */
function faultOfPage({ page, sentence }) {
  if (!page) return undefined
  if (!isFile(page, MANUAL_PAGE)) return `${page} is no page of the manual: name one such as docs/client.md`
  return contains(page, sentence) ? undefined : `${page} does not contain "${sentence}"`
}

/** @param {AcceptedHarm} entry */
export const accepts = ({ harm, when }, difference) => difference.isWorse && difference.text === harm && when(difference)

/**
 * @param {AcceptedHarm} entry
 * @returns {Promise<string | undefined>} what is wrong with the entry.
 */
export async function faultOf(builds, entry) {
  const citesManual = MANUAL_FIELDS.some((field) => field in entry)
  const missing = [...FIELDS, ...(citesManual ? MANUAL_FIELDS : [])].filter((field) => !entry[field])
  if (missing.length) return `it lacks ${missing.join(' and ')}`
  const fault = faultOfSource(entry) ?? faultOfPage(entry)
  if (fault) return fault
  const accepted = await lastingDifferences(builds, entry.story, (difference) => accepts(entry, difference))
  return accepted.length ? undefined : 'it accepts nothing in its own story: remove it if the harm is gone, or correct `story` or `when`'
}
