// The BFF of ./shop.js. It knows nothing of CORS, and all hosts share its sessions.
import { randomUUID } from 'node:crypto';
import express from 'express';
import session from 'express-session';

const store = new session.MemoryStore();
const cookie = { domain: 'shop.test', secure: true, sameSite: 'lax' };

const userOf = (request) => request.session.user ?? 'guest';

function logIn(request, response) {
  Object.assign(request.session, { user: 'alice', token: randomUUID(), cart: [] });
  response.cookie('XSRF-TOKEN', request.session.token, cookie).json('welcome');
}

function addToCart(request, response) {
  const { token, cart } = request.session;
  if (!token || request.get('X-XSRF-TOKEN') !== token) return void response.sendStatus(403);
  cart.push(request.body.item);
  response.json(cart);
}

/** The hosts that received each request to `dieOnce`, by its path. */
export const received = new Map();

/** The first host that gets this request closes the connection, as if it had crashed. */
function dieOnce(host, request, response) {
  const hosts = [...received.get(request.path) ?? [], host.name];
  received.set(request.path, hosts);
  if (hosts.length === 1) request.socket.destroy();
  else response.json('done');
}

/** A login with a bearer token. Its refresh token's cookie has a Domain if the path says so. */
function issueTokens({ params: { scope } }, response) {
  const domain = scope === 'domain' ? cookie.domain : undefined;
  response.cookie('refresh', 'valid', { ...cookie, domain, httpOnly: true, path: `/api/token/${scope}` }).json('access');
}

const allowIf = (isAllowed) => (request, response) => response.sendStatus(isAllowed(request) ? 200 : 401);

export const createBff = (host) => express()
  .set('trust proxy', 1)
  .get('/health', (_request, response) => response.end())
  .use(express.json(), session({ secret: 'test', store, cookie, resave: false, saveUninitialized: false }))
  .post('/api/login', logIn)
  .post('/api/logout', (request, response) => request.session.destroy(() => response.json('goodbye')))
  .post('/api/cart', addToCart)
  .post(['/api/products', '/api/products/search'], (request, response) => dieOnce(host, request, response))
  .post('/api/token/:scope/login', issueTokens)
  .get('/api/token/:scope/use', allowIf((request) => request.get('Authorization') === 'Bearer access'))
  .post('/api/token/:scope/refresh', allowIf((request) => request.get('Cookie')?.includes('refresh=valid')))
  .get('/api/me', (request, response) => response.json(userOf(request)))
  .get('/api/events', (request, response) => response.type('text/event-stream').end(`data: ${userOf(request)}\n\n`))
  .get('/api/orders', (_request, response) => response.json([]))
  .get('/api/host', (_request, response) => response.json(host.name))
  .get('/api/to-path', (_request, response) => response.redirect('/login'))
  .get('/api/to-site', (_request, response) => response.redirect(`${host.site.url}/login`));
