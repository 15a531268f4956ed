// A page uploads a file in chunks over HTTP/2, where probes wait behind the bodies. Only a `key` keeps the chunks at one gateway.
//
// The client has no rule of its own for that, because it cannot tell the chunks of a file from unrelated uploads. If writes followed
// the latest upload, a page that keeps saving large drafts would stay at a slow gateway or a broken release. Such a rule also fails
// when workers start apart, since a probe is late before the first chunk has a response.
import axios from 'axios'
import { afterEach, expect, it, vi } from 'vitest'
import { glbpAdapter } from '../../src/axios/index.js'
import { createGlbp, type Glbp } from '../../src/index.js'
import { readme } from '../readme.js'
import { cluster, fakePage, pool, World } from '../world.js'

const { load, same } = readme({ 'http.ts': "import axios from 'axios'\nexport const http = axios.create()\n" })

afterEach(() => {
  vi.clearAllTimers()
  vi.useRealTimers()
})

const SEEDS = 20
const CHUNKS = 18
const WORKERS = 3
const CHUNK = new Blob([new Uint8Array(1_000_000)])
/** At 8 Mbit/s. */
const CHUNK_MS = 1000
const RTT_MS = 30
/** The queue of a full uplink, which delays the requests to every gateway. */
const QUEUE_MS = 100

type Upload = (glbp: Glbp, key: string | undefined) => Promise<void>

const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))

/** Three healthy gateways. Other requests to the gateway of an upload take about `behindBodyMs`. */
function slowLink(seed: number, behindBodyMs: number): World {
  const world = new World(seed)
  const served = pool()
  const link = { gateway: '', freeAt: 0 }
  world.page = fakePage().page
  cluster(world, () => served)
  for (const { url } of served.gateways) {
    world.hosts.set(url, ({ path }) => {
      const now = Date.now()
      if (/^\/api\/uploads\/.*\/\d+$/.test(path)) {
        Object.assign(link, { gateway: url, freeAt: Math.max(now, link.freeAt) + CHUNK_MS })
        return { ms: link.freeAt - now + RTT_MS }
      }
      const waitMs = url === link.gateway ? behindBodyMs * (0.5 + world.random()) : QUEUE_MS * world.random()
      return { ms: RTT_MS + Math.max(0, Math.min(waitMs, link.freeAt - now)) }
    })
  }
  return world
}

/** The number of seeds for which the chunks and the join reach several gateways. */
async function countScattered(upload: Upload, behindBodyMs: number, hasKey: boolean): Promise<number> {
  let count = 0
  for (let seed = 1; seed <= SEEDS; seed++) {
    const world = slowLink(seed, behindBodyMs)
    const glbp = createGlbp(world.options({ sharedSessions: true }))
    glbp.start()
    await world.browse(glbp, 10_000)
    const done = upload(glbp, hasKey ? `file-${seed}` : undefined)
    await world.pass(25_000)
    await done
    const calls = world.calls.filter(({ path }) => path.startsWith('/api/uploads/'))
    expect(calls).toHaveLength(CHUNKS + 1)
    if (new Set(calls.map(({ origin }) => origin)).size > 1) count++
    vi.clearAllTimers()
  }
  return count
}

async function expectKeyToHelp(upload: Upload, behindBodyMs: number): Promise<void> {
  expect(await countScattered(upload, behindBodyMs, true)).toBe(0)
  expect(await countScattered(upload, behindBodyMs, false)).toBeGreaterThan(SEEDS / 2)
}

it('the recipe brings the whole file to one gateway, but not without its key', async () => {
  const { uploadInChunks } = await load<{ uploadInChunks: (file: Blob, uploadId: string) => Promise<void> }>('chunks.ts')
  const { http } = await same<{ http: typeof axios }>('http.ts')
  const file = new Blob(Array<Blob>(CHUNKS).fill(CHUNK))
  await expectKeyToHelp((glbp, key) => {
    const adapter = glbpAdapter(glbp)
    http.defaults.adapter = (config) => adapter(key ? config : { ...config, glbp: {} })
    return uploadInChunks(file, key ?? 'file')
  }, 1000)
})

// Chromium's probes take about a second on such a link. The longest time here exceeds their timeout.
it.each([
  { behindBodyMs: 600, apartMs: 0 },
  { behindBodyMs: 1000, apartMs: 250 },
  { behindBodyMs: 2500, apartMs: 400 },
])('several workers need the key too: %j', ({ behindBodyMs, apartMs }) => expectKeyToHelp(async (glbp, key) => {
  const options = key ? { key } : {}
  await Promise.all(Array.from({ length: WORKERS }, async (_, worker) => {
    await sleep(worker * apartMs)
    for (let index = worker; index < CHUNKS; index += WORKERS)
      await glbp.fetch(`/api/uploads/file/${index}`, { method: 'PUT', body: CHUNK, glbp: options })
  }))
  await glbp.fetch('/api/uploads/file/join', { method: 'POST', glbp: options })
}, behindBodyMs))
