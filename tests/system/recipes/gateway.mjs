// A gateway that responds with its host's name. Its health route fails while /run/unhealthy exists, and logs each failure's time.
// It logs each request for /api/order, and exits at one for /api/crash. /api/stream sends one line, and never ends.
// /api/cookie?N sets a cookie of N bytes. Its other routes below /api/ return the status in /run/api, or hang if that is 0.
import { existsSync, readFileSync } from 'node:fs';
import { hostname } from 'node:os';

const { createServer } = process.getBuiltinModule('node:http'); // an import would double the time of each start

const { PORT = 3000, HEALTH_PATH = '/health' } = process.env;

createServer((request, response) => {
  response.setHeader('Access-Control-Allow-Origin', '*');
  if (request.url === '/api/host') {
    response.end(hostname());
  } else if (request.url.startsWith('/api/order?')) {
    console.log(request.method, request.url);
    response.end();
  } else if (request.url.startsWith('/api/crash')) {
    process.exit(1);
  } else if (request.url.startsWith('/api/cookie?')) {
    response.setHeader('Set-Cookie', 'a='.padEnd(Number(request.url.split('?')[1]), 'x')).end();
  } else if (request.url === '/api/stream') {
    response.writeHead(200, { 'X-Accel-Buffering': 'no' }).write('first\n');
  } else if (request.url.startsWith('/api/')) {
    const status = existsSync('/run/api') ? Number(readFileSync('/run/api', 'utf8')) : 200;
    if (status) response.writeHead(status).end();
  } else if (request.url !== HEALTH_PATH) {
    response.writeHead(404).end();
  } else if (existsSync('/run/unhealthy')) {
    console.log(performance.now());
    response.writeHead(503).end();
  } else {
    response.end('ok\n');
  }
}).listen(PORT);
