// A gateway in its own process. It responds with its URL; /count gives the number of application requests.
import { createServer } from 'node:http'

let count = 0
const url = () => `http://127.0.0.1:${server.address().port}`
const server = createServer((request, response) => {
  if (request.url === '/count') return response.end(String(count))
  if (request.url !== '/health') count++
  if (request.url === '/crash') process.exit(1)
  if (request.url === '/block') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3000)
  response.end(url())
}).listen(0, '127.0.0.1', () => process.send(url()))
server.keepAliveTimeout = 120_000
process.on('disconnect', () => process.exit())
