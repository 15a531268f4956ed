// exitOnSigterm finishes each write, whatever happens to its connection or to a cluster's primary, and holds no finished one in memory.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { Agent, request } from 'node:http';
import { connect as connectHttp2 } from 'node:http2';
import { connect } from 'node:net';
import { join } from 'node:path';
import { buffer, text } from 'node:stream/consumers';
import { describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { sleep } from '../../support/cluster/sh.mjs';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { refusesConnections } from '../../support/drained-exit.mjs';
import { until } from '../../support/wait.mjs';
import { APPS, startApp } from './health/apps.mjs';

const PM2 = fileURLToPath(new URL('../../node_modules/pm2/bin/pm2', import.meta.url));
const POST = 'POST /order HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n';
const ABANDONED_MS = 30_000;
/** Well below that limit. */
const SOON_MS = 15_000;
const RECORDS = APPS.Express("app.post('/order', (request, response) => takeOrder().then(() => response.end(console.log('recorded'))))");
const REPORTS = APPS.Express("app.post('/report', (request, response) => response.end(Buffer.alloc(30e6)))");
const TWO_WORKERS = `import cluster from 'node:cluster'
  if (cluster.isPrimary) await new Promise(() => [1, 2].forEach(() => console.log('worker', String(cluster.fork().process.pid))))`;

const withHttp2 = (handler) => `import { createServer } from 'node:http2'
  import { glbpGateway } from 'glbp-client/node'
  const server = createServer((request, response) => ${handler}).listen(3000, '127.0.0.1')
  glbpGateway(server, { site, exitOnSigterm: true })`;
const count = (gateway, line) => gateway.log().split('\n').filter((each) => each === line).length;
const exitOf = (gateway, limitMs = SOON_MS) => until('the BFF exits', () => gateway.process.exit, limitMs);
const socketTo = ({ url }) => connect(new URL(url).port, '127.0.0.1');
const post = ({ url }) => once(request(`${url}/order`, { method: 'POST', agent: false }).end(), 'response')
  .then(([response]) => response.resume().statusCode, String);

/** Starts a BFF whose orders run until `finish()`, which first leaves time for an exit that comes too early. */
async function start(t, source, options) {
  const orderFile = join(mkdtempSync(join(process.env.SITE_DIR, 'order-')), 'may-end');
  const gateway = await startApp(t, source, { ...options, env: { ORDER_FILE: orderFile } });
  return {
    ...gateway,
    running: (orders) => until(`${orders} orders run`, () => count(gateway, 'order runs') === orders),
    async stop() {
      gateway.process.kill('SIGTERM');
      await until('the port closes', () => refusesConnections(gateway.url));
    },
    finish: () => sleep(1000).then(() => writeFileSync(orderFile, '')),
  };
}

function isRunning(pid) {
  try {
    return !/^State:\s+Z/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'));
  } catch {
    return false;
  }
}

/** Waits for the workers of TWO_WORKERS, and ends them after the test. */
async function findWorkers(t, gateway) {
  await until('both workers listen', () => count(gateway, 'listening') === 2);
  const workers = gateway.log().match(/(?<=^worker )\d+/gm).map(Number);
  const signalWorkers = (name) => workers.filter(isRunning).forEach((pid) => process.kill(pid, name));
  t.after(() => signalWorkers('SIGKILL'));
  return { workers, signalWorkers };
}

/** Starts a primary with two workers, and 20 POSTs. */
async function startCluster(t) {
  const gateway = await start(t, RECORDS, { preload: TWO_WORKERS });
  const { workers, signalWorkers } = await findWorkers(t, gateway);
  const orders = Array.from({ length: 20 }, () => post(gateway));
  await gateway.running(20);
  return { gateway, workers, signalWorkers, orders };
}

describe('a write whose caller has left', SIDE_BY_SIDE, () => {
  for (const [name, orders] of [['alone', 1], ['pipelined', 3]]) {
    test(`finishes, and the exit follows at once: ${name}`, async (t) => {
      const gateway = await start(t, RECORDS);
      const socket = socketTo(gateway);
      socket.write(POST.repeat(orders));
      await gateway.running(orders);
      await once(socket.end().resume(), 'close');
      await gateway.stop();
      await gateway.finish();
      assert.deepEqual([(await exitOf(gateway)).code, count(gateway, 'recorded')], [0, orders]);
    });
  }

  test('finishes over HTTP/2', async (t) => {
    const gateway = await start(t, withHttp2("takeOrder().then(() => response.end(console.log('recorded')))"));
    const session = connectHttp2(gateway.url);
    session.request({ ':method': 'POST', ':path': '/order' }).end();
    await gateway.running(1);
    session.destroy();
    await gateway.stop();
    await gateway.finish();
    assert.deepEqual([(await exitOf(gateway, 3 * ABANDONED_MS)).code, count(gateway, 'recorded')], [0, 1]);
  });

  test('delays the exit only for a while if it never ends, but one whose caller waits has no limit', async (t) => {
    const [left, waiting] = await Promise.all([start(t, RECORDS), start(t, RECORDS)]);
    const order = post(waiting);
    await waiting.running(1);
    await waiting.stop();
    const socket = socketTo(left);
    socket.write(POST);
    await left.running(1);
    socket.destroy();
    await left.stop();
    assert.equal((await exitOf(left, 3 * ABANDONED_MS)).code, 0);
    await waiting.finish();
    assert.equal(await order, 200);
  });

  test('a GET does not delay the exit', async (t) => {
    const gateway = await start(t, APPS.Express("app.get('/order', (request, response) => takeOrder().then(() => response.end()))"));
    const socket = socketTo(gateway);
    socket.write(POST.replace('POST', 'GET'));
    await gateway.running(1);
    socket.destroy();
    await gateway.stop();
    assert.equal((await exitOf(gateway)).code, 0);
  });
});

describe('the exit waits for', SIDE_BY_SIDE, () => {
  test("an upload that the app's checkContinue listener gets", async (t) => {
    const gateway = await start(t, `${APPS.Express("app.post('/upload', express.text(), ({ body }, response) => response.send(body))")}
      server.on('checkContinue', (request, response) => app(request, response, void response.writeContinue()))`);
    const upload = request(`${gateway.url}/upload`, { method: 'POST', headers: { Expect: '100-continue', 'Content-Type': 'text/plain' } });
    const reply = once(upload, 'response').then(([response]) => text(response), String);
    await once(upload, 'continue');
    upload.write('first ');
    await gateway.stop();
    await gateway.finish();
    upload.end('last');
    assert.deepEqual([await reply, (await exitOf(gateway)).code], ['first last', 0]);
  });

  test('three pipelined POSTs', async (t) => {
    const gateway = await start(t, RECORDS);
    const socket = socketTo(gateway);
    socket.write(POST.repeat(3));
    await gateway.running(3);
    await gateway.stop();
    await gateway.finish();
    assert.equal((await text(socket)).match(/^HTTP\/1\.1 200 /gm).length, 3);
    assert.equal((await exitOf(gateway)).code, 0);
  });

  test('a large response to a POST, which the app has ended before the signal', async (t) => {
    const gateway = await start(t, REPORTS);
    const [response] = await once(request(`${gateway.url}/report`, { method: 'POST' }).end(), 'response');
    const body = gateway.finish().then(() => buffer(response));
    gateway.process.kill('SIGTERM');
    assert.deepEqual([(await body).length, (await exitOf(gateway)).code], [30e6, 0]);
  });

  for (const [name, preload] of [['alone', undefined], ['in a cluster whose primary ends', TWO_WORKERS]]) {
    test(`a large response that its caller is slow to read, while the port is closed: ${name}`, async (t) => {
      const gateway = await start(t, REPORTS, { preload });
      if (preload) await findWorkers(t, gateway);
      const [response] = await once(request(`${gateway.url}/report`, { method: 'POST' }).end(), 'response');
      await gateway.stop();
      await gateway.finish();
      assert.equal((await buffer(response)).length, 30e6);
    });
  }
});

describe('the exit does not wait for', SIDE_BY_SIDE, () => {
  test('a HEAD over HTTP/2 whose response the app never ends', async (t) => {
    const gateway = await start(t, withHttp2("response.writeHead(200, { 'Content-Type': 'text/event-stream' })"));
    const session = connectHttp2(gateway.url);
    await once(session.request({ ':method': 'HEAD', ':path': '/events' }), 'response');
    session.destroy();
    await gateway.stop();
    assert.equal((await exitOf(gateway)).code, 0);
  });

  test('a WebSocket that a route has accepted', async (t) => {
    const gateway = await start(t, APPS.Express("app.get('/live', ({ socket }) => socket.write('HTTP/1.1 101 Switching Protocols\\r\\n\\r\\n'))"));
    const socket = socketTo(gateway).on('error', () => undefined);
    socket.write('GET /live HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n');
    await once(socket, 'data');
    await gateway.stop();
    assert.equal((await exitOf(gateway)).code, 0);
  });
});

describe('memory', SIDE_BY_SIDE, () => {
  const TABS = 40;
  const source = `import { setFlagsFromString } from 'node:v8'
    import { runInNewContext } from 'node:vm'
    setFlagsFromString('--expose-gc')
    const bodies = []
    ${APPS.Express(`app.post('/upload/:ending', express.raw({ limit: '9mb', type: () => true }), ({ body, params }, response) => {
        bodies.push(new WeakRef(body))
        console.log('order runs')
        if (params.ending === 'ends') response.end()
      })
      app.get('/held', (request, response) => response.json((runInNewContext('gc')(), bodies.filter((body) => body.deref()).length)))`)}
    server.keepAliveTimeout = 0`;
  const holdsNone = ({ url }) => until('no body is held', async () => (await (await fetch(`${url}/held`)).json()) === 0, SOON_MS);

  test('holds no upload of a tab that then only probes', async (t) => {
    const gateway = await start(t, source);
    for (let tab = 0; tab < TABS; tab++) {
      const agent = new Agent({ keepAlive: true });
      t.after(() => agent.destroy());
      for (const [method, path, body] of [['POST', '/upload/ends', Buffer.alloc(5e6)], ['HEAD', '/health']])
        await text((await once(request(gateway.url + path, { method, agent }).end(body), 'response'))[0]);
    }
    await gateway.running(TABS);
    await holdsNone(gateway);
  });

  test('holds no upload that both its caller and the app have given up', async (t) => {
    const gateway = await start(t, source);
    const uploads = Array.from({ length: TABS }, () => request(`${gateway.url}/upload/hangs`, { method: 'POST' }).on('error', () => undefined).end('x'));
    await gateway.running(TABS);
    for (const upload of uploads) upload.destroy();
    await holdsNone(gateway);
  });
});

describe('in a cluster, 20 POSTs finish', SIDE_BY_SIDE, () => {
  const SIGNALS = {
    'all processes get SIGTERM': ({ gateway, signalWorkers }) => {
      gateway.process.kill('SIGTERM');
      signalWorkers('SIGTERM');
    },
    'the workers get it again after the end of the primary, as from systemd': async ({ gateway, signalWorkers }) => {
      signalWorkers('SIGTERM');
      await gateway.process.end();
      signalWorkers('SIGTERM');
    },
    'only the primary gets it': ({ gateway }) => gateway.process.end(),
    'only the workers get it': ({ signalWorkers }) => signalWorkers('SIGTERM'),
    'busy workers get a connection from a primary that is dead by then': async ({ gateway, workers, signalWorkers }) => {
      signalWorkers('SIGSTOP');
      await Promise.all(workers.map(() => once(socketTo(gateway).on('error', () => undefined), 'connect')));
      await sleep(500); // for the primary, which shows nobody that it has passed them on
      await gateway.process.end();
      signalWorkers('SIGTERM');
      signalWorkers('SIGCONT');
    },
  };
  for (const [name, signal] of Object.entries(SIGNALS)) {
    test(name, async (t) => {
      const cluster = await startCluster(t);
      await signal(cluster);
      await cluster.gateway.finish();
      assert.deepEqual(await Promise.all(cluster.orders), Array(20).fill(200));
      await until('the workers exit', () => !cluster.workers.some(isRunning), SOON_MS);
    });
  }

  for (const command of ['reload', 'stop']) {
    test(`pm2 ${command}, in its cluster mode`, async (t) => {
      // This BFF only prepares the files. pm2 runs them again on the same port, with the settings of docs/recipes.md.
      const gateway = await start(t, `${RECORDS}\nprocess.on('SIGINT', () => process.kill(process.pid, 'SIGTERM'))`);
      await gateway.kill();
      const env = { ...process.env, ...gateway.env, PM2_HOME: mkdtempSync(join(process.env.SITE_DIR, 'pm2-')) };
      const pm2 = (...words) => promisify(execFile)(process.execPath, [PM2, ...words], { env });
      t.after(() => pm2('kill'));
      await pm2('start', gateway.script, '--name', 'bff', '--instances', '2', '--kill-timeout', '90000', '--merge-logs', '--output', gateway.process.log);
      await until('both workers listen', () => count(gateway, 'listening') === 3, 60_000);
      const orders = Array.from({ length: 20 }, () => post(gateway));
      await gateway.running(20);
      const log = () => readFileSync(join(env.PM2_HOME, 'pm2.log'), 'utf8');
      const done = pm2(command, 'bff');
      await until('pm2 stops a worker', () => log().includes('Stopping app:bff'), 60_000);
      await gateway.finish();
      assert.deepEqual(await Promise.all(orders), Array(20).fill(200));
      await done;
      assert.doesNotMatch(log(), /SIGKILL/);
    });
  }
});
