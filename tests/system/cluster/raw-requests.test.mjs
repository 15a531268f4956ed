// Sends unusual and malformed bytes to the agent's HTTP server: whole, pipelined and byte by byte.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import net from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import tls from 'node:tls';
import { makeCertificate } from '../../support/cluster/certificate.mjs';
import { GLBPD } from '../../support/cluster/cluster.mjs';
import { killAll } from '../../support/cluster/process.mjs';
import { sleep } from '../../support/cluster/sh.mjs';
import { startSingleAgent } from '../../support/single-agent.mjs';
import { AMBIGUOUS, CLOSING, LARGE, PERSISTENT, REJECTED, request } from './raw-requests.mjs';

const LAST = request('GET /health', 'Connection: close\r\n');

/** Sends `text` and a last request. Returns all that arrives until the server closes. */
async function send({ host, port, secure }, text, slowly = false) {
  const socket = (secure ? tls : net).connect({ host, port, rejectUnauthorized: false }).setNoDelay().setEncoding('latin1');
  let received = '';
  socket.on('data', (data) => { received += data; }).on('error', () => {});
  const closed = new Promise((resolve) => { socket.on('close', resolve); });
  for (const byte of slowly ? text.slice(0, -1) : '') {
    await new Promise((resolve) => { socket.write(byte, 'latin1', resolve); });
    await sleep(1);
  }
  socket.write((slowly ? text.at(-1) : text) + LAST, 'latin1');
  await closed;
  return received;
}

const statuses = (received) => [...received.matchAll(/HTTP\/1\.1 (\d{3}) /g)].map(([, status]) => status);
const label = (text) => JSON.stringify(text.slice(0, 200));

/** @param {boolean} secure */
function testServer(secure) {
  const dir = mkdtempSync(join(tmpdir(), 'glbp-http-'));
  let server;

  /** A count of 2 means that the connection stayed open for the last request. */
  async function assertResponses(text, count) {
    assert.equal(statuses(await send(server, text)).length, count, label(text));
  }

  before(async () => {
    const { cert: certificate, key } = makeCertificate(join(dir, 'tls'), 'localhost');
    // Over TLS, the requests that are sent byte by byte can take half a minute.
    const limits = { header_ms: 300000, idle_ms: 300000 };
    const http = { limits, exports: true, ...(secure && { tls: { certificate, key }, cors: ['https://*.example.com'] }) };
    server = { ...await startSingleAgent(GLBPD, dir, http), secure };
  });

  after(() => {
    killAll();
    rmSync(dir, { recursive: true, force: true });
  });

  test('valid requests get a response, and only some close the connection', async () => {
    for (const text of [...PERSISTENT, ...LARGE]) await assertResponses(text, 2);
    for (const text of CLOSING) await assertResponses(text, 1);
  });

  test('each pipelined request gets a response', () => assertResponses(PERSISTENT.join(''), PERSISTENT.length + 1));

  test('requests sent byte by byte get the same status', () => Promise.all([...PERSISTENT, ...CLOSING].map(async (text) => {
    assert.deepEqual(statuses(await send(server, text, true)), statuses(await send(server, text)), label(text));
  })));

  test('malformed and oversized requests are rejected', async () => {
    for (const [status, texts] of Object.entries(REJECTED))
      for (const text of texts) assert.deepEqual(statuses(await send(server, text)), [status], label(text));
  });

  test('ambiguous framing is rejected', async () => {
    for (const text of AMBIGUOUS) assert.deepEqual(statuses(await send(server, text)), ['400'], label(text));
  });

  test('the agent exits cleanly afterwards', async () => {
    assert.equal((await server.agent.end()).code, 0, server.agent.text());
  });
}

describe('raw requests over HTTP', () => testServer(false));
describe('raw requests over HTTPS', () => testServer(true));
