// glbp-client/node on Node's own server. tests/system/setup/health*.test.mjs have frameworks, a browser, a database and SIGTERM.
import { once } from 'node:events'
import { Agent, createServer, request, type IncomingMessage, type RequestListener, type RequestOptions, type Server, type ServerOptions, type ServerResponse } from 'node:http'
import { connect, type AddressInfo, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { buildSync } from 'esbuild'
import { expect, onTestFinished, test, vi } from 'vitest'
import { glbpGateway, type GatewayOptions } from '../../src/node/index.js'

const site = 'https://shop.example.com'
const FROM_SITE = { headers: { origin: site } }
const app: RequestListener = (_request, response) => response.end('app')
const portOf = (server: Server) => (server.address() as AddressInfo).port

async function listen(listener = app, options: ServerOptions = {}) {
  const server = createServer(options, listener)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  return server
}

async function start(listener = app, options: Partial<GatewayOptions> = {}) {
  const server = await listen(listener)
  glbpGateway(server, { site, ...options })
  return server
}

async function send(server: Server, path: string, options: RequestOptions = {}) {
  const [response] = await once(request({ host: '127.0.0.1', port: portOf(server), path, agent: false, ...options }).end(), 'response') as [IncomingMessage]
  const { date: _date, ...headers } = response.headers
  return { status: response.statusCode, message: response.statusMessage, headers, body: await text(response) }
}

test('the route takes GET and HEAD at its path, and leaves all else to the app', async () => {
  const server = await start(app, { ready: () => false })
  vi.spyOn(console, 'error').mockImplementationOnce(() => undefined)
  for (const [method, path] of [['GET', '/health'], ['HEAD', '/health?1']] as const)
    expect(await send(server, path, { method })).toMatchObject({ status: 503, headers: { 'cache-control': 'no-store' } })
  for (const [method, path] of [['POST', '/health'], ['GET', '/healthz'], ['GET', '/health/db'], ['GET', '/api/health']] as const)
    expect((await send(server, path, { method })).body).toBe('app')
})

test("healthPath leaves the app's own /health alone", async () => {
  const server = await start(app, { healthPath: '/glbp' })
  expect([(await send(server, '/health')).body, (await send(server, '/glbp')).body]).toEqual(['app', ''])
})

test('each origin of a list is allowed, and no other', async () => {
  const sites = [site, 'http://localhost:5173', 'capacitor://localhost']
  const server = await start(app, { site: sites })
  for (const origin of [...sites, 'null', '', `${site}:8443`])
    expect((await send(server, '/', { headers: { origin } })).headers['access-control-allow-origin']).toBe(sites.includes(origin) ? origin : undefined)
})

test('a port leads to its server from the first request on, and to no other', async () => {
  const [server, other] = [await listen(), await listen()]
  glbpGateway(portOf(server), { site })
  expect([(await send(other, '/health')).body, (await send(server, '/health')).body]).toEqual(['app', ''])
  await send(server, '/', FROM_SITE)
  expect((await send(server, '/', FROM_SITE)).headers['access-control-expose-headers']).toBe('date, vary')
})

test.each([
  [['Accept', 'Cookie'], 'Accept,Cookie, Origin'],
  ['X-Origin-Id', 'X-Origin-Id, Origin'],
  ['accept, origin', 'accept, origin'],
  ['*', '*'],
])('Vary: %s becomes %s', async (vary, expected) => {
  expect((await send(await start((_request, response) => response.writeHead(200, { Vary: vary }).end()), '/')).headers.vary).toBe(expected)
})

test("the page may read the app's headers and those that it exposes, but not a GLBP-Unsent that it passes on", async () => {
  const headers = { 'X-A': '1', 'GLBP-Unsent': 'POST /', 'Access-Control-Expose-Headers': 'X-Proxy' }
  const server = await start((_request, response) => response.writeHead(502, headers).end())
  expect((await send(server, '/', FROM_SITE)).headers['access-control-expose-headers']).toBe('date, x-a, X-Proxy, vary')
})

test.each(['"storage"', ['"cache"', '"*"']])('the page can read a copy of Clear-Site-Data: %s', async (value) => {
  const server = await start((_request, response) => response.setHeader('Clear-Site-Data', value).end())
  const { headers } = await send(server, '/', FROM_SITE)
  const sent = [value].flat().join(', ')
  expect(headers).toMatchObject({ 'clear-site-data': sent, 'glbp-clear-site-data': sent })
  expect(headers['access-control-expose-headers']).toContain('glbp-clear-site-data')
  expect((await send(server, '/')).headers).not.toHaveProperty('glbp-clear-site-data')
})

test('a copy of Clear-Site-Data stays hidden if the app passes it on without the original, or a 304 revalidates it', async () => {
  const server = await start(({ url = '' }, response) => response.writeHead(url === '/' ? 304 : 200, url === '/' ? {} : { [url.slice(1)]: '"*"' }).end())
  await send(server, '/Clear-Site-Data', FROM_SITE)
  for (const path of ['/GLBP-Clear-Site-Data', '/'])
    expect((await send(server, path, FROM_SITE)).headers['access-control-expose-headers']).not.toContain('glbp-clear-site-data')
})

test('no byte in a preflight makes the entry throw, even with insecureHTTPParser', async () => {
  const server = await listen(app, { insecureHTTPParser: true })
  glbpGateway(server, { site })
  const preflight = (value: string) => text(connect(portOf(server), '127.0.0.1').setTimeout(10_000, function (this: Socket) { this.destroy() })
    .end(`OPTIONS / HTTP/1.1\r\nHost: a\r\nOrigin: ${site}\r\nAccess-Control-Request-Method: P${value}UT\r\nAccess-Control-Request-Headers: x-${value}a\r\n\r\n`, 'latin1'))
  expect(await preflight('\0')).toMatch(/^HTTP\/1.1 204 .*Allow-Methods: PUT\r.*Allow-Headers: x-a\r/s)
  for (let byte = 1; byte < 256; byte++) expect(await preflight(String.fromCharCode(byte))).toMatch(/^HTTP\/1.1 (204|400) /)
})

test.each([
  ['checkContinue', '100-continue', false],
  ['checkContinue', '100-continue', true],
  ['checkExpectation', 'magic', false],
])("a request for the app's listener %s gets the headers once (Expect: %s, emitted again: %s)", async (event, expectation, emitsAgain) => {
  const server = await start()
  server.on(event, emitsAgain ? (...values) => server.emit('request', ...values) : app)
  const { headers } = await send(server, '/', { method: 'POST', headers: { origin: site, expect: expectation } })
  expect(headers).toMatchObject({ 'access-control-allow-origin': site, 'access-control-expose-headers': 'date, vary' })
})

test('an OPTIONS request of the page that is no preflight reaches the app', async () => {
  expect((await send(await start(), '/', { method: 'OPTIONS', ...FROM_SITE })).body).toBe('app')
})

test('a 304 also exposes the headers of earlier responses, up to a limit', async () => {
  const server = await start(({ url = '' }, response) => response.writeHead(url === '/' ? 304 : 200, url === '/' ? {} : { [url.slice(1)]: 1 }).end())
  for (let number = 0; number < 100; number++) await send(server, `/x-${number}`, FROM_SITE)
  expect((await send(server, '/', FROM_SITE)).headers['access-control-expose-headers']).toMatch(/^date, vary, x-0, x-1, .*, x-63$/)
})

test('a closing server ends a connection with its response, so that no probe can reuse it', async () => {
  const server = await start((request, response) => {
    if (request.url === '/last') server.close()
    response.end()
  })
  server.keepAliveTimeout = 0
  const agent = new Agent({ keepAlive: true })
  const closed = once(server, 'close')
  expect((await send(server, '/', { agent })).headers.connection).toBe('keep-alive')
  expect((await send(server, '/last', { agent })).headers.connection).toBe('close')
  await closed
})

test('a closing server responds to each pipelined request that it has begun, and begins no further one', async () => {
  const begun: ServerResponse[] = []
  const server = await start((_request, response) => begun.push(response))
  const post = 'POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n'
  const socket = connect(portOf(server), '127.0.0.1')
  socket.write(post.repeat(3))
  await vi.waitUntil(() => begun.length === 3, 30_000)
  server.close()
  socket.write(post)
  await vi.waitUntil(() => begun[0]?.req.socket.bytesRead === 4 * post.length, 30_000)
  for (const response of begun) response.end()
  expect((await text(socket)).match(/(?<=Connection: ).*/g)).toEqual(['keep-alive', 'keep-alive', 'close'])
  expect(begun).toHaveLength(3)
})

test.each<[unknown, string]>([
  [undefined, "site must be an origin without a path or a wildcard, such as 'https://shop.example.com', but is undefined"],
  [{ site: 'https://a.test/' }, "such as 'https://a.test', but is 'https://a.test/'"],
  [{ site: [site, 'https://A.test:443'] }, "such as 'https://a.test', but is 'https://A.test:443'"],
  ...['shop.example.com', 'localhost:5173', 'https://*.example.com', '*', 'null', /shop/].map((bad): [unknown, string] => [{ site: bad }, 'site must be an origin']),
  [{ site: [] }, 'site must list at least one origin, but is []'],
  [{ site, ready: Promise.resolve() }, 'ready must be a function'],
  [{ site, exitOnSigterm: 'false' }, "exitOnSigterm must be true or false, but is 'false'"],
  [{ site, healthPath: 'health' }, 'healthPath must be a path'],
  [{ site, isReady: () => true }, "an option must be site, ready, exitOnSigterm or healthPath, but is 'isReady'"],
])('the options %o are rejected', (options, message) => {
  expect(() => glbpGateway(createServer(), options as GatewayOptions)).toThrow(message)
})

test.each([app, Promise.resolve(), '3000', NaN, 0, undefined])('%o is rejected as the server', (server) => {
  expect(() => glbpGateway(server as never, { site })).toThrow("the first argument must be Node's server")
})

test("the browser's entries reach none of its files", () => {
  const { metafile } = buildSync({
    absWorkingDir: fileURLToPath(new URL('../..', import.meta.url)),
    entryPoints: ['src/index.ts', 'src/axios/index.ts', 'src/vue/index.ts'],
    bundle: true, packages: 'external', format: 'esm', outdir: 'unused', write: false, metafile: true,
  })
  const files = Object.keys(metafile.inputs)
  expect(files).toContain('src/client.ts')
  expect(files.filter((file) => file.startsWith('src/node/'))).toEqual([])
})
