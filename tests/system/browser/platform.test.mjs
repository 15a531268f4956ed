// Where the client depends on a browser's behaviour, in one engine ($ENGINE). The platform's own API is the control.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { WebSocketServer } from 'ws';
import { launch } from '../../support/browser/engines.mjs';
import { withPlainSite } from '../../support/browser/plain-site.mjs';
import { until } from '../../support/wait.mjs';
import { run, sleep } from '../../support/cluster/sh.mjs';

const { ENGINE } = process.env;
let tab;

before(async () => {
  tab = await launch(ENGINE);
});
after(() => tab?.close());

function siteTest(name, options, body) {
  test(`${ENGINE}: ${name}`, { timeout: 120000, skip: options.skip }, () => withPlainSite(tab, options, body));
}

const eightGets = () => tab.evaluate(() => Promise.all([1, 2, 3, 4, 5, 6, 7, 8].map(async (count) =>
  (await window.one(`/api/orders?${count}`, { signal: AbortSignal.timeout(30000) })).status)));

siteTest('a CSP without WebSockets: GETs leave a silent gateway', { csp: true }, async (site) => {
  site.silent.add(await site.open());
  assert.deepEqual(await eightGets(), Array(8).fill(200));
});

// The client waits four times a probe's latency for a sign of life. At the minimum of 0.2 s, a busy machine can miss that.
siteTest('a CSP without WebSockets: GETs that fill all HTTP/1.1 connections are not copied', {
  csp: true, http1: true, probeMs: 250,
  skip: ENGINE === 'webkit' && 'WebKit has one connection pool per host; see the limits in docs/client.md',
}, async (site) => {
  await site.open();
  site.api = ({ response }) => sleep(site.calls.length > 6 ? 0 : 5000).then(() => response.end('{}'));
  assert.deepEqual(await eightGets(), Array(8).fill(200));
  assert.equal(site.calls.length, 8);
});

siteTest('a PUT is not sent again after window.stop() or a navigation', {}, async (site) => {
  site.api = ({ method, response }) => method === 'GET' && sleep(1000).then(() => response.writeHead(200, { 'Content-Type': 'text/html' }).end('next'));
  const puts = () => site.calls.filter(({ method }) => method === 'PUT').length;
  await site.open();
  for (const [count, cancel] of [[1, () => tab.evaluate(() => window.stop()).then(() => sleep(1000))], [2, () => tab.goto(`${site.url}/api/page`)]]) {
    await tab.evaluate(() => void window.one('/api/note', { method: 'PUT', body: 'text' }));
    await until('the PUT arrives', () => puts() === count);
    await cancel();
    assert.equal(puts(), count);
  }
});

for (const from of ['a gateway', 'another origin'])
  siteTest(`keepalive requests at pagehide arrive once, from a page of ${from}`, {}, async (site) => {
    const home = await site.open(from === 'a gateway' ? site.gateways[0] : site.url);
    await tab.evaluate((own, other) => addEventListener('pagehide', () => {
      const init = (body) => ({ method: 'POST', keepalive: true, body });
      fetch(new Request(`${own}/api/beacon`, init('control')));
      window.glbp.fetch('/api/beacon', init('init'));
      for (const [body, base] of Object.entries({ own, other, path: '' })) window.glbp.fetch(new Request(`${base}/api/beacon`, init(body)));
    }), home, site.gateways.find((url) => url !== home));
    await tab.goto(`${site.url}/?next`);
    // Firefox cannot move the body of a Request to another URL in time.
    const expected = ['control', 'init', 'other', 'own', ...(ENGINE === 'firefox' && from !== 'a gateway' ? [] : ['path'])];
    await until('all arrive', () => site.calls.length >= expected.length, 10000).catch(() => undefined);
    assert.deepEqual(site.calls.map(({ body }) => body).sort(), expected);
    assert.ok(site.calls.every(({ gateway }) => site.gateways.includes(gateway)));
  });

// A page leaves a stored gateway whose probes took four times as long as another's. With fast probes, one late handshake is enough.
siteTest('a GET after a PUT and a reload is not served from an outdated cache', { probeMs: 250 }, async (site) => {
  let value = '0';
  site.api = ({ method, body, response }) => {
    if (method === 'PUT') value = body;
    response.writeHead(200, { 'Cache-Control': method === 'GET' ? 'max-age=600' : 'no-store' }).end(JSON.stringify({ value }));
  };
  for (let visit = 0; visit < 5; visit++) {
    await site.open();
    assert.equal((await tab.evaluate(() => window.one('/api/note'))).value, String(visit));
    await tab.evaluate((body) => window.one('/api/note', { method: 'PUT', body }), String(visit + 1));
  }
  assert.equal(new Set(site.calls.map(({ gateway }) => gateway)).size, 1);
});

siteTest("a logout clears the page's storage before the app gets its response", {}, async (site) => {
  site.api = ({ url, response }) => {
    const value = url.endsWith('cookies') ? '"cookies"' : '"storage"';
    response.writeHead(200, { 'Clear-Site-Data': value, 'GLBP-Clear-Site-Data': value, 'Access-Control-Expose-Headers': 'GLBP-Clear-Site-Data' }).end('{}');
  };
  const home = await site.open();
  const logOut = (withClient, url, init = {}) => tab.evaluate(async (...given) => {
    for (const storage of [localStorage, sessionStorage]) storage.setItem('token', 'secret');
    await (given[0] ? window.glbp.fetch : fetch)(given[1], given[2]);
    return [localStorage, sessionStorage].map((storage) => storage.getItem('token'));
  }, withClient, url, { method: 'POST', ...init });

  assert.deepEqual(await logOut(true, '/api/logout'), [null, null]);
  assert.equal(site.calls.at(-1).gateway, home);
  // The browser is the control for the rest, and only Chromium is known to follow the standard in each case.
  if (ENGINE !== 'chromium') return;
  await logOut(false, '/api/logout');
  await until('the control: the browser clears localStorage', () => tab.evaluate(() => localStorage.getItem('token') === null));
  for (const call of [['/api/cookies'], [`${home}/api/logout`], ['/api/logout', { credentials: 'omit' }]])
    for (const withClient of [false, true]) assert.deepEqual(await logOut(withClient, ...call), ['secret', 'secret'], `${call[0]} with the client: ${withClient}`);
});

/** Runs in the page. */
async function useSocket(url) {
  const socket = url ? new WebSocket(url, 'chat') : await window.glbp.socket('/live', 'chat');
  const log = [socket.binaryType];
  socket.binaryType = 'arraybuffer';
  socket.onopen = (event) => {
    log.push(socket.url, socket.protocol, socket.bufferedAmount, socket.readyState === socket.OPEN, event.target === socket);
    for (const size of [1, 2]) socket.send(new Uint8Array(size));
  };
  socket.onmessage = ({ data }) => {
    log.push(data.byteLength);
    if (data.byteLength < 2) return;
    try {
      socket.close(1001);
    } catch ({ name }) {
      log.push(name);
    }
    socket.close(4001, 'bye');
    log.push(socket.readyState);
  };
  socket.addEventListener('message', { handleEvent: () => log.push('once') }, { once: true });
  const { code, reason, wasClean } = await new Promise((resolve, reject) => {
    socket.addEventListener('close', resolve);
    setTimeout(() => reject(new Error(`${url ? 'the control' : 'socket()'} has not closed, after ${JSON.stringify(log)}`)), 30000);
  });
  return [...log, code, reason, wasClean, socket.readyState];
}

siteTest('socket() behaves like a WebSocket', { http1: true }, async (site) => {
  for (const server of site.servers) new WebSocketServer({ server }).on('connection', (peer) => peer.on('message', (data) => peer.send(data)));
  const home = await site.open(site.gateways[0]);
  const control = await tab.evaluate(useSocket, `${home.replace('http', 'ws')}/live`);
  assert.ok(control.includes(4001));
  assert.deepEqual(await tab.evaluate(useSocket, ''), control);
});

siteTest('events() ends at 204 and 401, and moves at 502', {}, async (site) => {
  await site.open();
  const listen = () => tab.evaluate(async () => {
    const stream = await window.glbp.events('/api/feed');
    return new Promise((resolve) => {
      stream.onmessage = ({ data }) => resolve(data);
      stream.onerror = () => stream.readyState === stream.CLOSED && resolve('closed');
    });
  });
  for (const [status, expected, requests] of [[204, 'closed', 2], [401, 'closed', 2], [502, 'event', 3]]) {
    site.calls.length = 0;
    site.api = ({ response }) => (site.calls.length < 3 ? response.writeHead(status).end()
      : response.writeHead(200, { 'Content-Type': 'text/event-stream' }).write('data: event\n\n'));
    assert.equal(await listen(), expected);
    await sleep(700);
    assert.equal(site.calls.length, requests);
  }
});

siteTest('axios downloads a file once at 1 Mbit/s over HTTP/2', {}, async (site) => {
  const bytes = Number(process.env.DOWNLOAD_BYTES ?? 600000);
  site.api = ({ response }) => response.writeHead(200, { 'Content-Type': 'application/zip' }).end(Buffer.alloc(bytes));
  run('ip', ['link', 'set', 'lo', 'mtu', '1500']);
  await site.open();
  run('tc', 'qdisc add dev lo root tbf rate 1mbit burst 32kb latency 50ms'.split(' '));
  try {
    assert.equal(await tab.evaluate(async () => (await window.http.get('/api/file', { responseType: 'blob' })).data.size), bytes);
  } finally {
    run('tc', 'qdisc del dev lo root'.split(' '));
  }
  assert.equal(site.calls.length, 1);
});
