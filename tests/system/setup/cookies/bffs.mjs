// The versions of a BFF around the step of docs/https.md on cookies, for two kinds of login.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { copyFileSync, mkdtempSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import cors from 'cors';
import express from 'express';
import session from 'express-session';
import { readPage } from '../../../support/markdown.mjs';

/** As a reader does, the test copies the file into a BFF that has its dependency. */
const dir = mkdtempSync(join(process.env.SITE_DIR, 'bff-'));
export const SHARE_COOKIES = join(dir, 'share-cookies.mjs');
copyFileSync('deploy/install/share-cookies.mjs', SHARE_COOKIES);
symlinkSync(resolve('tests/system/setup/node_modules'), join(dir, 'node_modules'));
export const { shareCookies } = await import(SHARE_COOKIES);

const step = readPage('docs/https.md').section('Let the cookies reach every host');
const optionsIn = (code) => new Function(`return { ${code} }`)();
const spanWith = (start) => step.spans.find((span) => span.startsWith(start)) ?? assert.fail(`docs/https.md has no "${start}"`);

export const COPYING = optionsIn(/shareCookies\(\{(.*)\}\)/.exec(step.code())[1]);
export const RENAMING = optionsIn(`${spanWith('name: ')}, ${spanWith('cookie: ')}`);

const cookieOf = (request, name) => request.headers.cookie?.split('; ').find((pair) => pair.startsWith(`${name}=`))?.slice(name.length + 1);

/** Each kind gives a request `user`, `token`, `logIn(user, token)` and `logOut()`. Both set their cookies only at a login. */
export const LOGINS = {
  'a session store'({ name, cookie, store }) {
    return [session({ name, cookie, store, secret: 'shared', resave: false, saveUninitialized: false }), (request, response, next) => {
      Object.assign(request, { user: request.session.user, token: request.session.token });
      request.logIn = (user, token) => new Promise((done) => request.session.regenerate(() => done(Object.assign(request.session, { user, token }))));
      request.logOut = () => new Promise((done) => request.session.destroy(done));
      next();
    }];
  },

  /** Only the browser ends such a login, so a cookie that is left behind revives it. */
  'a self-contained cookie'({ name, cookie }) {
    return (request, response, next) => {
      Object.assign(request, { user: cookieOf(request, name), token: cookieOf(request, 'XSRF-TOKEN') });
      request.logIn = (user) => response.cookie(name, user, { httpOnly: true, ...cookie });
      request.logOut = () => response.clearCookie(name, cookie);
      next();
    };
  },
};

/** `copying` has the options of shareCookies(), if the BFF uses it. `name` and `cookie` are those of the session cookie. */
export function createBff({ page, login, store, copying, name = 'connect.sid', cookie = { secure: true }, hasXsrf = true }) {
  const app = express();
  app.use(cors({ origin: [page], credentials: true }));
  app.get('/health', (request, response) => response.end());
  if (copying) app.use(shareCookies(copying));
  app.use(LOGINS[login]({ name, cookie, store }));
  app.post('/api/login/:user', async (request, response) => {
    const token = randomUUID();
    await request.logIn(request.params.user, token);
    if (hasXsrf) response.cookie('XSRF-TOKEN', token);
    response.end();
  });
  app.use('/api/user', (request, response, next) => {
    if (!request.user) return response.sendStatus(401);
    const isForged = hasXsrf && request.method === 'POST' && (!request.token || request.get('X-XSRF-TOKEN') !== request.token);
    return isForged ? response.sendStatus(403) : next();
  });
  app.post('/api/user/logout', async (request, response) => {
    await request.logOut();
    response.clearCookie('XSRF-TOKEN').end();
  });
  app.all('/api/user', (request, response) => response.send(request.user));
  return app;
}
