// How a BFF with glbp-client/node ends at SIGTERM.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { connect as connectHttp2 } from 'node:http2';
import { connect } from 'node:net';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { io } from 'socket.io-client';
import { sleep } from '../../support/cluster/sh.mjs';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { assertExitsAfterDrain, refusesConnections } from '../../support/drained-exit.mjs';
import { until } from '../../support/wait.mjs';
import { APPS, startApp } from './health/apps.mjs';
import { change } from './lib/page.mjs';

const WITHOUT_OPTION = change(APPS.Express(), 'exitOnSigterm: true,', '');
const exitOf = (gateway) => until('the BFF exits', () => gateway.process.exit);

/** Sends SIGTERM while the order of `send(url)` runs, and resolves with that order's result and the exit. */
async function stopDuringOrder(t, source, send, options) {
  const orderFile = join(mkdtempSync(join(process.env.SITE_DIR, 'order-')), 'may-end');
  const gateway = await startApp(t, source, { ...options, env: { ORDER_FILE: orderFile } });
  const order = send(gateway.url).catch(String);
  await until('the POST runs', () => gateway.log().includes('order runs'));
  gateway.process.kill('SIGTERM');
  await until('the port closes', () => refusesConnections(gateway.url));
  await sleep(500); // for an exit that comes too early
  writeFileSync(orderFile, '');
  return { order: await order, exit: await exitOf(gateway), log: gateway.log() };
}

const post = (url) => fetch(`${url}/order`, { method: 'POST' }).then(({ ok }) => ok);

describe('SIGTERM', SIDE_BY_SIDE, () => {
  for (const [name, app] of Object.entries(APPS))
    test(`${name} exits after a drain, although a page had a POST running`, (t) => assertExitsAfterDrain(t, (env) => startApp(t, app(), { env })));

  for (const name of ['Fastify', 'NestJS']) {
    test(`${name} finishes its own cleanup`, async (t) => {
      const { order, log } = await stopDuringOrder(t, APPS[name](), post);
      assert.equal(order, true);
      assert.match(log, /cleaned up/);
    });
  }

  test('without the option, the signal has its default effect', async (t) => {
    const gateway = await startApp(t, WITHOUT_OPTION);
    gateway.process.kill('SIGTERM');
    assert.equal((await exitOf(gateway)).signal, 'SIGTERM');
  });

  test('the exit waits for a POST, but not for a WebSocket, an event stream, an unused connection or a timer', async (t) => {
    const source = `import { Server } from 'socket.io'
      ${APPS.Express("app.get('/events', (request, response) => response.writeHead(200, { 'Content-Type': 'text/event-stream' }).write(':\\n'))")}
      new Server(server)
      setInterval(() => {}, 1000)`;
    const { order, exit } = await stopDuringOrder(t, source, async (url) => {
      const socket = io(url, { transports: ['websocket'], reconnection: false });
      const unused = connect(new URL(url).port, '127.0.0.1').on('error', () => undefined);
      await Promise.all([once(socket, 'connect'), once(unused, 'connect')]);
      (await fetch(`${url}/events`)).text().catch(() => undefined);
      return post(url);
    });
    assert.deepEqual([order, exit.code], [true, 0]);
  });

  test('the exit waits for a POST whose response is an event stream', async (t) => {
    const source = APPS.Express(`app.post('/order', (request, response) => {
      response.type('text/event-stream').flushHeaders()
      takeOrder().then(() => response.end('data: done'))
    })`);
    const { order } = await stopDuringOrder(t, source, async (url) => (await fetch(`${url}/order`, { method: 'POST' })).text());
    assert.equal(order, 'data: done');
  });

  test('an endless stream delays the exit only for a while, and a short download finishes', async (t) => {
    const source = APPS.Express(`app.get('/feed', (request, response) => response.type('application/x-ndjson').write('{}'))
      app.get('/download', (request, response) => {
        response.write('first ')
        takeOrder().then(() => response.end('last'))
      })`);
    const { order, exit } = await stopDuringOrder(t, source, async (url) => {
      (await fetch(`${url}/feed`)).text().catch(() => undefined);
      return (await fetch(`${url}/download`)).text();
    });
    assert.deepEqual([order, exit.code], ['first last', 0]);
  });

  test('an idle second server does not end the process during a POST at the first', async (t) => {
    const source = `${APPS.Express()}\nglbpGateway(app.listen(0, '127.0.0.1'), { site, exitOnSigterm: true })`;
    const { order, exit } = await stopDuringOrder(t, source, post);
    assert.deepEqual([order, exit.code], [true, 0]);
  });

  for (const ending of ['server.close(() => process.exit(0))', undefined]) {
    test(`probes over HTTP/2 do not keep the server open, with ${ending ?? 'exitOnSigterm'}`, async (t) => {
      const source = `import { createServer } from 'node:http2'
        import { glbpGateway } from 'glbp-client/node'
        const server = createServer((request, response) => takeOrder().then(() => response.end())).listen(3000, '127.0.0.1')
        glbpGateway(server, { site, exitOnSigterm: ${!ending} })
        process.on('SIGTERM', () => { ${ending ?? ''} })`;
      const { order, exit } = await stopDuringOrder(t, source, async (url) => {
        const session = connectHttp2(url);
        const probes = setInterval(() => session.closed || session.destroyed || session.request({ ':path': '/health' }).on('error', () => undefined).resume(), 100);
        t.after(() => clearInterval(probes));
        return new Promise((resolve) => session.request({ ':method': 'POST', ':path': '/order' })
          .on('response', (headers) => resolve(headers[':status'])).on('close', resolve).end().resume());
      });
      assert.deepEqual([order, exit.code], [200, 0]);
    });
  }
});
