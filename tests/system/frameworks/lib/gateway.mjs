// A gateway: node gateway.mjs PORT [FOLDER]. It serves the files of FOLDER with a long max-age.
// Every other response names the gateway, and the user of the request's cookie.
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { extname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

const TYPES = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css' };
const [port, files] = process.argv.slice(2);

createServer(async (request, response) => {
  const { pathname } = new URL(request.url, 'http://gateway');
  const path = pathname === '/' ? 'index.html' : pathname;
  const file = files && await readFile(join(files, path)).catch(() => undefined);
  if (file) return response.writeHead(200, { 'Content-Type': TYPES[extname(path)], 'Cache-Control': 'max-age=31536000, immutable' }).end(file);

  const { cookie = '', origin = '*' } = request.headers;
  // The requests of different users overlap, and a probe outlasts the request that triggered it.
  await sleep(pathname === '/health' ? 100 : 20);
  response.writeHead(200, {
    'Content-Type': 'application/json', 'Access-Control-Allow-Origin': origin, 'Access-Control-Allow-Credentials': 'true',
  });
  response.end(JSON.stringify({ gateway: `http://127.0.0.1:${port}`, user: /\buser=(\w+)/.exec(cookie)?.[1] ?? 'nobody' }));
}).listen(Number(port), '127.0.0.1');
