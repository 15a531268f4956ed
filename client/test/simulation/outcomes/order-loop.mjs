// The axios instance `writes` of docs/idempotency.md, which sends an order until it gets a result.
import { runInThisContext } from 'node:vm'
import axios from 'axios'
import { transform } from 'esbuild'
import { readPage } from '../../../../tests/support/markdown.mjs'

const block = readPage('docs/idempotency.md').section('Send one key for each order').code({ containing: 'function withRetries' })
const { code } = await transform(block, { loader: 'ts', format: 'iife', globalName: 'page' })
const run = runInThisContext(`((require, setTimeout) => { ${code}; return page.writes })`)

/** @param hasKeyOption the client has `idempotencyKey: true`, which replaces the page's first interceptor. */
export function createWrites(adapter, { after }, hasKeyOption) {
  const writes = run(() => axios, (resolve, ms) => after(ms, resolve))
  if (hasKeyOption) writes.interceptors.request.eject(0)
  writes.defaults.adapter = adapter
  return writes
}
