import { execFileSync, spawn, type ChildProcess } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { EventSource } from 'eventsource'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { createGlbp, type GlbpOptions } from '../../src/index.js'

// Against a real agent: GLBPD=build/release/bin/glbpd npx vitest run test/pool/agent.test.ts
const { GLBPD } = process.env

/** A certificate for the agent, which only this process trusts. */
function makeTls(folder: string) {
  const [certificate, key] = ['cert.pem', 'key.pem'].map((name) => join(folder, name)) as [string, string]
  execFileSync('openssl', ['req', '-x509', '-nodes', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256',
    '-subj', '/CN=127.0.0.1', '-keyout', key, '-out', certificate], { stdio: 'ignore' })
  process.env.NODE_TLS_REJECT_UNAUTHORIZED = '0'
  return { certificate, key }
}

describe.skipIf(!GLBPD).each(['http', 'https'])('a real agent that speaks %s', (scheme) => {
  let folder = ''
  let agent: ChildProcess
  let bff: Server
  let url: string
  let healthy = true

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'glbp-client-'))
    bff = createServer((_, answer) => void answer.writeHead(healthy ? 200 : 503).end('hello')).listen(0, '127.0.0.1')
    await new Promise((resolve) => bff.once('listening', resolve))
    // From 32,768 on, any connection may have it.
    const port = 20_000 + (process.pid % 12_000)
    const gateway = `http://127.0.0.1:${(bff.address() as AddressInfo).port}`
    url = `${scheme}://127.0.0.1:${port}/pool/web`
    writeFileSync(join(folder, 'gateway.json'), JSON.stringify({
      node: 'bff-1', state_dir: '', control: '', transport: { listen: `127.0.0.1:${port}`, peers: ['127.0.0.1'] },
      http: { listen: `127.0.0.1:${port}`, admin_listen: '', tls: scheme === 'https' ? makeTls(folder) : undefined },
      groups: [{ name: 'web', id: 10, url: gateway, refresh_ms: 60_000,
        checks: [{ url: `${gateway}/health`, interval_ms: 100, timeout_ms: 5000 }] }],
    }))
    agent = spawn(GLBPD!, ['-c', join(folder, 'gateway.json')], { stdio: 'ignore' })
    await vi.waitFor(async () => expect((await fetch(url)).ok).toBe(true), { timeout: 20_000, interval: 50 })
  })
  afterAll(async () => {
    // The next agent uses the same port.
    if (agent.kill()) await new Promise((resolve) => agent.once('exit', resolve))
    bff.close()
    bff.closeAllConnections()
    rmSync(folder, { recursive: true })
  })

  it.each(['events', 'long-poll'] as const)('its news come by %s long before the next poll', async (follow) => {
    const env: GlbpOptions['env'] = { events: (stream) => new EventSource(stream), warn: () => undefined }
    const glbp = createGlbp({ agents: [url], follow, storageKey: false, env })
    glbp.start()
    try {
      // A request of before there is a pool waits for it.
      expect(await (await glbp.fetch('/api')).text()).toBe('hello')
      const version = () => glbp.pool?.version ?? 0
      // The first pool can precede the first check that passes.
      await expect.poll(() => glbp.pool?.gateways[0]?.alive, { timeout: 10_000, interval: 20 }).toBe(true)
      for (const next of [false, true, false, true]) {
        const before = version()
        healthy = next
        await expect.poll(version, { timeout: 10_000, interval: 20 }).toBeGreaterThan(before)
        await expect.poll(() => glbp.pool?.gateways[0]?.alive, { timeout: 10_000, interval: 20 }).toBe(next)
      }
    } finally {
      glbp.stop()
    }
  })
})
