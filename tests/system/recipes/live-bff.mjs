// The BFF of a site that has users: Express, with logins in a shared store. Its later version has the blocks of docs/https.md.
import { codeBlock } from '../../support/manual.mjs';
import { OLD_COOKIES, RENAMED_COOKIES } from '../../support/renaming.mjs';

const GATEWAY = codeBlock('https-bff');
const LISTEN = "app.set('trust proxy', 1)\nconst server = app.listen(3000, '127.0.0.1')\n";

/** While this file exists on a host, the database does not respond to that host. */
export const DATABASE_LOST = '/run/bff/database-lost';

/** /run/logs is the same folder on all hosts, so it serves as their database. */
const start = (secret) => `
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
const store = new SharedStore()
const options = { secret: '${secret}', store, resave: false, saveUninitialized: false, cookie: { secure: true, maxAge: 3_600_000 } }
const app = express()
`;

/** The last of the stream's two lines comes only when the file /run/logs/stream-ends exists. */
const PUBLIC_ROUTES = `
app.get('/api/hello', (request, response) => response.json({ host: hostname() }))
app.get('/api/internal/caller', (request, response) => response.json({ address: request.ip }))
app.get('/api/stream', (request, response) => {
  response.set('X-Accel-Buffering', 'no').write('first\\n')
  const timer = setInterval(() => existsSync('/run/logs/stream-ends') && (clearInterval(timer), response.end('last\\n')), 100)
})
`;

/** Each kind rejects a request without a login, and otherwise sets `request.user`. */
const LOGINS = {
  /** Each response to a user repeats the XSRF cookie. The session cookie is set only at a login. */
  cookies: (setUp) => `${setUp}
app.post('/api/login/:user', (request, response) => request.session.regenerate(() => {
  Object.assign(request.session, { user: request.params.user, token: randomUUID() })
  setXsrf(response, request.session.token).json({})
}))
app.use((request, response, next) => {
  request.user = request.session.user
  if (!request.user) return response.sendStatus(401)
  if (request.method === 'POST' && request.get('X-XSRF-TOKEN') !== request.session.token) return response.sendStatus(403)
  next()
})
app.post('/api/logout', (request, response) => request.session.destroy(() => clearLogin(response).json({})))
app.use((request, response, next) => {
  setXsrf(response, request.session.token)
  next()
})
`,
  token: () => `
app.post('/api/login/:user', (request, response) => {
  const token = randomUUID()
  store.set(token, request.params.user, () => response.json({ token }))
})
const tokenOf = (request) => request.get('Authorization')?.replace('Bearer ', '')
app.use((request, response, next) => store.get(tokenOf(request), (error, user) => {
  request.user = user
  return user ? next() : response.sendStatus(401)
}))
app.post('/api/logout', (request, response) => store.destroy(tokenOf(request), () => response.json({ token: '' })))
`,
};

const USER_ROUTES = `
app.get('/api/me', (request, response) => response.json({ user: request.user, host: hostname() }))
app.post('/api/orders/:id', (request, response) => {
  appendFileSync('/run/logs/orders', request.params.id + '\\n')
  setTimeout(() => response.json({ user: request.user, host: hostname() }), Number(request.query.ms ?? 100))
})
`;

/** `login` is 'cookies' or 'token'. `cookies` has the form of ../../support/renaming.mjs, `first` comes before all routes, and `listen` is the end of the file. */
export function oldBff({ login = 'cookies', secret = 'first', cookies = OLD_COOKIES, first = '', listen = LISTEN } = {}) {
  return start(secret) + first + PUBLIC_ROUTES + LOGINS[login](cookies) + USER_ROUTES + listen;
}

export const newBff = (settings) => oldBff({ cookies: RENAMED_COOKIES, listen: GATEWAY, ...settings });
