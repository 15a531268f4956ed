// The versions of a BFF around the renaming of its cookies, for several kinds of login.
import { randomUUID } from 'node:crypto';
import cookieParser from 'cookie-parser';
import csurf from 'csurf';
import express from 'express';
import session from 'express-session';

const REFRESH_PATH = { path: '/api/auth' };

/** As express-session, each kind takes `name` and `cookie`, and returns middleware. That gives a request `user`, `logIn(user)` and `logOut()`. */
export const LOGINS = {
  'a session store'(options) {
    return [session(options), (request, response, next) => {
      request.user = request.session.user;
      request.logIn = (user) => new Promise((done) => request.session.regenerate(() => done(request.session.user = user)));
      request.logOut = () => new Promise((done) => request.session.destroy(done));
      next();
    }];
  },

  'rolling sessions': (options) => LOGINS['a session store']({ ...options, rolling: true, cookie: { maxAge: 3_600_000, ...options.cookie } }),

  /** Only the browser ends such a login, so a cookie that is left behind revives it. */
  'a login cookie of 1,200 characters'({ name, cookie, secret }) {
    return (request, response, next) => {
      const [signature, user] = request.cookies[name]?.split('.') ?? [];
      request.user = signature === secret ? user : undefined;
      request.logIn = (other) => response.cookie(name, `${secret}.${other}.`.padEnd(1200, 'x'), { httpOnly: true, ...cookie });
      request.logOut = () => undefined;
      next();
    };
  },
};

/** The app deletes this cookie. With `isWrittenByApp`, the BFF only reads it. */
export const tokenLogin = ({ isWrittenByApp }) => ({ name, cookie }) => (request, response, next) => {
  request.user = request.cookies[name];
  request.logIn = (user) => isWrittenByApp || response.cookie(name, user, cookie);
  next();
};

/** A login cookie that POST /api/auth/refresh renews. Its refresh cookie follows "Renamed cookies" in docs/client.md, unless `keepsOldCookie` is set. */
export const refreshLogin = ({ keepsOldCookie } = {}) => (options) => {
  const isRenamed = Boolean(options.cookie.domain);
  const [name, cookie] = [isRenamed ? 'shop.refresh' : 'refresh', { ...options.cookie, ...REFRESH_PATH }];
  return [LOGINS['a login cookie of 1,200 characters'](options), (request, response, next) => {
    const renew = request.logIn;
    if (request.path === '/api/auth/refresh') return request.cookies[name] ? renew(request.cookies[name]).end() : response.sendStatus(401);
    request.logIn = (user) => {
      if (isRenamed && !keepsOldCookie) response.clearCookie('refresh', REFRESH_PATH);
      renew(user).cookie(name, user, cookie);
    };
    request.logOut = () => response.clearCookie(name, cookie);
    return next();
  }];
};

/** Each kind returns middleware that rejects a forged write, and gives a request `csrfToken()`. */
export const GUARDS = {
  /** The header must repeat the XSRF cookie. */
  doubleSubmit: ({ xsrfName }) => (request, response, next) => {
    const token = request.cookies[xsrfName];
    request.csrfToken = () => token ?? randomUUID();
    return request.method === 'GET' || (token && request.get('X-XSRF-TOKEN') === token) ? next() : response.sendStatus(403);
  },
  csurf: ({ shared }) => csurf({ cookie: shared ? { key: 'shop.csrf', ...shared } : true }),
  csurfWithOldSecret: () => csurf({ cookie: true }),
};

/**
 * `code` sets up the cookies, and has the form of the block of docs/https.md. `login` is one of LOGINS, and `guard` one of GUARDS.
 * `options` are those of express-session. Every response sets the XSRF cookie.
 */
export function createBff({ code, login, guard, options, first }) {
  const app = express();
  if (first) app.use(first);
  app.use(cookieParser());
  const setUp = new Function('app', 'session', 'options', `${code}\nreturn { setXsrf, clearLogin, shared }`);
  const settings = { secret: 'first', resave: false, saveUninitialized: false, ...options, cookie: { secure: true, ...options.cookie } };
  const { setXsrf, clearLogin, shared } = setUp(app, login, settings);
  app.use(guard({ shared, xsrfName: /setXsrf = .*?cookie\('(.*?)'/.exec(code)[1] }));
  app.post('/api/logout', async (request, response) => {
    await request.logOut();
    clearLogin(response).end();
  });
  app.use((request, response, next) => {
    setXsrf(response, request.csrfToken());
    next();
  });
  app.post('/api/login/:user', async (request, response) => {
    await request.logIn(request.params.user);
    response.end();
  });
  app.all('/api/user', (request, response) => (request.user ? response.send(request.user) : response.sendStatus(401)));
  // Express's own handler would log csurf's errors.
  return app.use((error, request, response, next) => (error.status === 403 ? response.sendStatus(403) : next(error)));
}
