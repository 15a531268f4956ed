// The axios instance `writes` of docs/idempotency.md, which sends an order until it gets a result.
import { readFileSync } from 'node:fs'
import { runInThisContext } from 'node:vm'
import axios from 'axios'
import { transform } from 'esbuild'

/** Like that of tests/support/manual.mjs, which needs a Markdown parser that the client lacks. */
const codeBlock = (name) => readFileSync(new URL('../../../../docs/idempotency.md', import.meta.url), 'utf8').split(` name=${name}\n`)[1].split('```')[0]

const { code } = await transform(codeBlock('orders-client'), { loader: 'ts', format: 'iife', globalName: 'page' })
const run = runInThisContext(`((require, setTimeout) => { ${code}; return page.writes })`)

/** @param hasKeyOption the client has `idempotencyKey: true`, which replaces the page's first interceptor. */
export function createWrites(adapter, { after }, hasKeyOption) {
  const writes = run(() => axios, (resolve, ms) => after(ms, resolve))
  if (hasKeyOption) writes.interceptors.request.eject(0)
  writes.defaults.adapter = adapter
  return writes
}
