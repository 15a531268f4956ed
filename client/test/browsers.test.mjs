import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { API } from 'typescript/sync'
import { expect, it, onTestFinished } from 'vitest'
import { findNewerApis } from '../browsers.mjs'

it('the build finds APIs that the oldest browsers lack', () => {
  const dir = mkdtempSync(join(tmpdir(), 'glbp-browsers-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  const file = join(dir, 'sample.ts')
  writeFileSync(file, `
    declare const list: readonly number[] | undefined
    Object.hasOwn({}, 'a'); list?.at(-1); structuredClone(1); new TextDecoderStream(); AbortSignal.timeout(1)
    const { randomUUID } = crypto
    Object.keys({ at: 1 }); new AbortController().abort(); ({ at: () => 1 }).at()`)
  using api = new API()
  const program = api.createProgram([file], { lib: ['lib.es2023.d.ts', 'lib.dom.d.ts'], types: [], strict: true })
  expect(findNewerApis(program, [file]).map((problem) => problem.split(' ')[1]))
    .toEqual(['Object.hasOwn', 'Array.at', 'structuredClone', 'TextDecoderStream', 'AbortSignal.timeout', 'Crypto.randomUUID'])
})
