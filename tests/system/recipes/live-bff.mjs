// The BFF of a site that has users: Express, with a shared session store and an XSRF cookie. Its later version has the blocks of docs/https.md.
import { readPage } from '../../support/markdown.mjs';

const step = readPage('docs/https.md').section(/^3\. /);
const codeOf = (title) => step.section(title).code({ language: 'js' });

export const PRINTED = {
  cors: codeOf('Add CORS'),
  health: codeOf('Add `/health`'),
  cookies: codeOf('Let the cookies reach every host'),
  exit: codeOf('Finish requests before an exit'),
};

/** While this file exists on a host, the database does not respond to that host. */
export const DATABASE_LOST = '/run/bff/database-lost';

/** /run/logs is the same folder on all hosts, so it serves as their database. */
const START = `
import { randomUUID } from 'node:crypto'
import { appendFileSync, existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import express from 'express'
import session from 'express-session'

const database = { query: () => new Promise((resolve) => existsSync('${DATABASE_LOST}') || resolve()) }
const fileOf = (id) => '/run/logs/session-' + id
class SharedStore extends session.Store {
  get(id, done) { done(null, existsSync(fileOf(id)) ? JSON.parse(readFileSync(fileOf(id))) : null) }
  set(id, value, done) {
    writeFileSync(fileOf(id) + hostname(), JSON.stringify(value))
    renameSync(fileOf(id) + hostname(), fileOf(id))
    done()
  }
  destroy(id, done) { done(rmSync(fileOf(id), { force: true })) }
}
const app = express()
app.set('trust proxy', 1)
`;

/** Each response to a user repeats the XSRF cookie. The session cookie is set only when the session changes. */
const ROUTES = `
app.use(session({ secret: 'shared', store: new SharedStore(), resave: false, saveUninitialized: false, cookie: { secure: true, maxAge: 3_600_000 } }))
app.get('/api/hello', (request, response) => response.json({ host: hostname() }))
app.post('/api/login/:user', (request, response) => request.session.regenerate(() => {
  Object.assign(request.session, { user: request.params.user, token: randomUUID() })
  response.cookie('XSRF-TOKEN', request.session.token).end()
}))
app.use((request, response, next) => {
  if (!request.session.user) return response.sendStatus(401)
  if (request.method === 'POST' && request.get('X-XSRF-TOKEN') !== request.session.token) return response.sendStatus(403)
  next()
})
app.post('/api/logout', (request, response) => request.session.destroy(() => response.clearCookie('connect.sid').clearCookie('XSRF-TOKEN').end()))
app.use((request, response, next) => {
  response.cookie('XSRF-TOKEN', request.session.token)
  next()
})
app.get('/api/me', (request, response) => response.json({ user: request.session.user, host: hostname() }))
app.post('/api/cart', (request, response) => response.json(request.session.cart = randomUUID()))
app.post('/api/orders/:id', (request, response) => {
  appendFileSync('/run/logs/orders', request.params.id + '\\n')
  setTimeout(() => response.json({ user: request.session.user, host: hostname() }), Number(request.query.ms ?? 100))
})
const server = app.listen(3000, '127.0.0.1')
`;

export const OLD_BFF = START + ROUTES;

/** `changes` replaces some of the printed blocks. */
export function newBff(changes = {}) {
  const { cors, health, cookies, exit } = { ...PRINTED, ...changes };
  return START + cors + health + cookies + ROUTES + exit;
}
