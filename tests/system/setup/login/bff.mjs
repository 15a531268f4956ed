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

export const createBff = (host) => express()
  .set('trust proxy', 1)
  .get('/health', (_request, response) => response.end())
  .use(express.json(), session({ secret: 'test', store, cookie, resave: false, saveUninitialized: false }))
  .post('/api/login', logIn)
  .post('/api/logout', (request, response) => request.session.destroy(() => response.json('goodbye')))
  .post('/api/cart', addToCart)
  .get('/api/me', (request, response) => response.json(userOf(request)))
  .get('/api/events', (request, response) => response.type('text/event-stream').end(`data: ${userOf(request)}\n\n`))
  .get('/api/orders', (_request, response) => response.json([]))
  .get('/api/host', (_request, response) => response.json(host.name))
  .get('/api/to-path', (_request, response) => response.redirect('/login'))
  .get('/api/to-site', (_request, response) => response.redirect(`${host.site.url}/login`));
