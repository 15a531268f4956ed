// Applies the list of accepted harms, and checks its entries.
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from './builds.mjs'
import { lastingDifferences } from './differences.mjs'

/**
 * @typedef {object} AcceptedHarm
 * @property {string} harm its words, as in harms/
 * @property {(difference: import('./differences.mjs').Difference) => boolean} when limits the entry to what the sentence covers
 * @property {object} story one that shows the harm, as compare.mjs prints it
 * @property {string} page of the manual, from the repository's root
 * @property {string} sentence of that page, which states the price
 */

const FIELDS = ['harm', 'when', 'story', 'page', 'sentence']
/** The pages that users read. Those in docs/internals are for maintainers. */
const MANUAL_PAGE = /^(docs|client)\/[\w.-]+\.md$/

const inOneLine = (text) => text.replace(/\s+/g, ' ')

/** @param {AcceptedHarm} entry */
export const accepts = ({ harm, when }, difference) => difference.isWorse && difference.text === harm && when(difference)

/**
 * @param {AcceptedHarm} entry
 * @returns {Promise<string | undefined>} what is wrong with the entry.
 */
export async function faultOf(builds, entry) {
  const { page, sentence, story } = entry
  const missing = FIELDS.filter((field) => !entry[field])
  if (missing.length) return `it lacks ${missing.join(' and ')}`
  if (!MANUAL_PAGE.test(page) || !existsSync(join(ROOT, page))) return `${page} is no page of the manual: name one such as docs/client.md`
  if (!inOneLine(readFileSync(join(ROOT, page), 'utf8')).includes(inOneLine(sentence))) return `${page} does not contain "${sentence}"`
  const accepted = await lastingDifferences(builds, story, (difference) => accepts(entry, difference))
  return accepted.length ? undefined : 'it accepts nothing in its own story: remove it if the harm is gone, or correct `story` or `when`'
}
