// Runs the recipe for an upload in chunks against real servers, of which each keeps only its own chunks.
import axios from 'axios'
import { glbpAdapter } from '../../src/axios/index.js'
import { readme } from '../readme.js'
import { siteTest } from '../support/servers.js'

const { load, same } = readme({ 'http.ts': "import axios from 'axios'\nexport const http = axios.create()\n" })

siteTest('the key brings all chunks and the join to one gateway, although the client spreads other requests', async (site, expect) => {
  await site.gateways(3, ({ response }) => response.end())
  const { uploadInChunks } = await load<{ uploadInChunks: (file: Blob, uploadId: string) => Promise<void> }>('chunks.ts')
  const { http } = await same<{ http: typeof axios }>('http.ts')
  http.defaults.adapter = glbpAdapter(site.client({ loadBalancing: 'round-robin' }))
  const file = Buffer.alloc(3_500_000, 'the bytes of a file')

  await uploadInChunks(new Blob([file]), 'upload-1')
  const join = site.calls.at(-1)!
  const onDisk = site.calls.filter(({ gateway, request }) => gateway === join.gateway && request.method === 'PUT')
  expect([join.request.url, JSON.parse(String(join.body))]).toEqual(['/api/uploads/upload-1/join', { size: file.length }])
  expect(Buffer.concat(onDisk.map(({ body }) => body)).equals(file)).toBe(true)

  for (let count = 0; count < 6; count++) await http.get('/api/orders')
  expect(new Set(site.calls.map(({ gateway }) => gateway)).size).toBeGreaterThan(1)
})
