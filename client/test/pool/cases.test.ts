import { Ajv2020 } from 'ajv/dist/2020.js'
import { readdirSync, readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { createGlbp, type Labels, type Pool } from '../../src/index.js'
import { Acceptor, stampOf } from '../../src/pool/accept.js'
import { parsePool } from '../../src/pool/parse.js'
import { World } from '../world.js'

const DOCS = new URL('../../../docs/', import.meta.url)
const AGENT = new URL('../../../tests/golden/pool/', import.meta.url)
const json = (file: string, folder: URL): unknown => JSON.parse(readFileSync(new URL(file, folder), 'utf8'))
const names = (folder: URL) => readdirSync(folder).filter((name) => name.endsWith('.json'))
/** Like that of tests/support/manual.mjs, which needs a Markdown parser that the client lacks. */
const codeBlock = (name: string) => readFileSync(new URL('pool.md', DOCS), 'utf8').split(` name=${name}\n`)[1]!.split('```')[0]!

/** One file of docs/pool-cases; docs/pool.md says how to run it. */
interface Case {
  what: string
  polls: unknown[][]
  stamp: string
  prefer?: Labels
  orders: Record<string, string[]>
}

/** The pool in use after all polls. */
function follow(polls: unknown[][]): Pool {
  const acceptor = new Acceptor()
  polls.forEach((answers, k) => {
    const served = answers.flatMap((answer) => {
      try {
        return [parsePool(answer, {})]
      } catch {
        return []
      }
    })
    if (served.length) acceptor.poll(served, k * 5000)
  })
  return acceptor.kept!
}

/** Where a client goes with this key, and then where, if each gateway before is not there any more. */
function order(pool: Pool, key: string, prefer: Labels): string[] {
  const urls = new Set<string>()
  for (let left = pool.gateways; left.length; left = left.filter(({ url }) => !urls.has(url)))
    urls.add(createGlbp({ pool: { ...pool, gateways: left }, prefer, storageKey: false, env: new World().env() }).pick(key).url)
  return [...urls]
}

describe('docs/pool-cases', () => {
  const cases = new URL('pool-cases/', DOCS)
  it.each(names(cases))('%s', (name) => {
    const { polls, stamp, prefer = {}, orders } = json(name, cases) as Case
    const pool = follow(polls)
    expect(stampOf(pool)).toBe(stamp)
    expect(Object.fromEntries(Object.keys(orders).map((key) => [key, order(pool, key, prefer)]))).toEqual(orders)
    expect(Object.keys(orders).length).toBeGreaterThan(0)
  })
})

describe('docs/pool.schema.json', () => {
  const valid = new Ajv2020({ allErrors: true, allowUnionTypes: true }).compile(json('pool.schema.json', DOCS) as object)
  it.each(names(AGENT))('holds for the agent\'s golden pool %s', (name) => {
    expect(valid(json(name, AGENT)) || valid.errors).toBe(true)
  })
  it('holds for the example of docs/pool.md', () => {
    expect(valid(JSON.parse(codeBlock('pool-example'))) || valid.errors).toBe(true)
  })
})
