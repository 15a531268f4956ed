// An app in each light framework of docs/health.md, which ends with the page's code. Each has the routes /api/echo and POST /order.
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { transformSync } from 'esbuild';
import { TAKE_ORDER } from '../../../support/drained-exit.mjs';
import { SITE_AND_READY, startGateway } from '../../../support/health-route.mjs';
import { codeBlock } from '../../../support/manual.mjs';
import { installNodeEntry } from '../../../support/node-entry.mjs';
import { change } from '../lib/page.mjs';

const { SITE_DIR } = process.env;
const DIR = mkdtempSync(join(SITE_DIR, 'apps-'));
installNodeEntry(DIR, fileURLToPath(new URL('../node_modules', import.meta.url)));
let count = 0;

const [IMPORT] = /^import .*/.exec(codeBlock('health-node'));
const ECHO = `
  const HEADERS = { 'X-Total-Count': '7', 'Content-Disposition': 'attachment', Vary: 'Accept-Language' }
  const echo = ({ method, headers }) => ({ method, tenant: headers['x-tenant'], cookie: headers.cookie })`;

/** Each takes source that runs before the routes, and may take options of its own. */
export const APPS = {
  Express: (setup = '') => `
    import express from 'express'
    const app = express()
    ${setup}
    app.all('/api/echo', (request, response) => response.set(HEADERS).json(echo(request)))
    app.post('/order', (request, response) => takeOrder().then(() => response.end()))
    ${withServer(codeBlock('health-node'))}`,

  Koa: (setup = '') => `
    import Router from '@koa/router'
    import Koa from 'koa'
    const app = new Koa()
    ${setup}
    app.use(new Router()
      .all('/api/echo', (context) => { context.set(HEADERS); context.body = echo(context) })
      .post('/order', async (context) => { await takeOrder(); context.body = '' })
      .routes())
    ${withServer(codeBlock('health-node'))}`,

  Fastify: (setup = '', options = '') => `${IMPORT}
    import { readFileSync } from 'node:fs'
    import Fastify from 'fastify'
    const tls = { key: readFileSync('${SITE_DIR}/site.key'), cert: readFileSync('${SITE_DIR}/site.pem') }
    const app = Fastify({ ${options} })
    const { server } = app
    ${setup}
    app.all('/api/echo', (request, reply) => reply.headers(HEADERS).send(echo(request)))
    app.post('/order', () => takeOrder().then(() => ''))
    app.addHook('onClose', cleanUp)
    ${codeBlock('health-fastify')}`,

  NestJS: (setup = '', metadata = '') => `${IMPORT}
    import 'reflect-metadata'
    import { All, Controller, Module, Post, Req, Res } from '@nestjs/common'
    import { NestFactory } from '@nestjs/core'
    @Controller()
    class Shop {
      @All('api/echo') all(@Req() request, @Res() response) { response.set(HEADERS).json(echo(request)) }
      @Post('order') order() { return takeOrder() }
      onApplicationShutdown() { return cleanUp() }
    }
    @Module({ controllers: [Shop], ${metadata} })
    class AppModule {}
    const app = await NestFactory.create(AppModule)
    const server = app.getHttpServer()
    ${setup}
    ${codeBlock('health-nestjs')}`,
};

/** Names the server in the page's first example, and gives it the test's `site`. */
function withServer(code) {
  return `let server\n${change(change(code, 'app.listen', 'server = $&'), /site: '.*'/, 'site')}`;
}

/** Starts an app. `server` is Node's server in any source that follows it. `preload` is a module that runs before the app's imports. */
export function startApp(t, source, { preload = '', ...options } = {}) {
  const whole = `${SITE_AND_READY}${TAKE_ORDER}${ECHO}
    const database = { query: ready }
    const cleanUp = () => new Promise((resolve) => setTimeout(resolve, 300)).then(() => console.log('cleaned up'))
    ${change(source, /\b3000\b/, 'Number(process.env.PORT)')}
    server.listening ? console.log('listening') : server.once('listening', () => console.log('listening'))`;
  const name = `app-${count++}`;
  writeFileSync(join(DIR, `${name}.mjs`), transformSync(whole, { loader: 'ts', tsconfigRaw: { compilerOptions: { experimentalDecorators: true } } }).code);
  writeFileSync(join(DIR, `${name}-main.mjs`), `${preload}\nawait import('./${name}.mjs')`);
  return startGateway(t, join(DIR, `${name}-main.mjs`), options);
}
