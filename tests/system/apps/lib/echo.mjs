// The gateway that page/axios-cases.js talks to.
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';

/** Responds with the request as JSON. Multipart boundaries are random, so they are left out. */
function reflect({ method, url, headers }, response, body) {
  const text = JSON.stringify({ method, url, headers: Object.entries(headers).sort(), body: body.toString('latin1') });
  const boundary = /boundary=(.*)/.exec(headers['content-type'])?.[1];
  response.setHeader('Content-Type', 'application/json');
  if (!boundary) response.end(text);
  else response.end(text.replaceAll(boundary, '').replace(/"content-length","\d+"/, '"content-length"'));
}

const ROUTES = {
  status: (response, status) => response.writeHead(Number(status), 'Custom Text').end('{"error":"no"}'),
  text: (response) => response.setHeader('Content-Type', 'text/plain; charset=utf-8').end('{not JSON: 网关'),
  gzip: (response) => response.setHeader('Content-Encoding', 'gzip').end(gzipSync('[1]')),
  redirect: (response, status) => response.writeHead(Number(status), { Location: '/echo' }).end(),
  reset: (response) => response.destroy(),
  hang: () => {},
  async trickle(response) {
    for (let part = 0; part < 30; part++) {
      response.write('.');
      await sleep(100);
    }
    response.end();
  },
};

export async function echo(request, response) {
  response.sendDate = false;
  response.setHeader('Cache-Control', 'no-store');
  response.setHeader('Access-Control-Allow-Origin', request.headers.origin ?? '*');
  response.setHeader('Access-Control-Allow-Credentials', 'true');
  if (request.headers['access-control-request-method']) {
    response.setHeader('Access-Control-Allow-Methods', request.headers['access-control-request-method']);
    response.setHeader('Access-Control-Allow-Headers', request.headers['access-control-request-headers'] ?? '');
    return response.end();
  }
  const body = await buffer(request).catch(() => Buffer.alloc(0));
  const [, route, argument] = request.url.split(/[/?]/);
  return ROUTES[route] ? ROUTES[route](response, argument) : reflect(request, response, body);
}
