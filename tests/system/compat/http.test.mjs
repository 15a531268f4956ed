// Sends the same bytes to 0.2.0, which used libmicrohttpd, and to the current build, and compares the responses.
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
import { buildRelease, lacks } from '../../support/releases.mjs';
import { startSingleAgent } from '../../support/single-agent.mjs';
import { AMBIGUOUS, CLOSING, LARGE, PERSISTENT, REJECTED, request } from './http-requests.mjs';

const RELEASE = '0.2.0';
const LAST = request('GET /health', 'Connection: close\r\n');
const skip = lacks(RELEASE);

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

/** Splits responses, and removes what differs between any two agents or was changed on purpose. */
function normalize(received) {
  return received
    .replaceAll(/^(Date|ETag|GLBP-Age|GLBP-Stamp|Access-Control-Allow-Headers): .*/gm, '$1')
    .replaceAll(/\d{13,}/g, 'TIME')
    .replaceAll(/127\.\d{3}\.\d{3}\.1/g, 'ADDRESS')
    .replaceAll(/"version":\d+/g, 'VERSION')
    .split(/(?=HTTP\/1\.1 \d{3} )/)
    .map((response) => {
      const [head, ...body] = response.split('\r\n\r\n');
      const [status, ...fields] = head.split('\r\n');
      return { status, fields: fields.filter((field) => field !== 'Content-Length: 0').sort(), body };
    });
}

const statuses = (received) => [...received.matchAll(/HTTP\/1\.1 (\d{3}) /g)].map(([, status]) => status);
const label = (text) => JSON.stringify(text.slice(0, 200));

/** Every way to replace or insert one unusual byte inside a line. */
function* mutations(text) {
  for (let at = 1; at < text.length; at++) {
    if (/[\r\n]/.test(text.slice(at - 1, at + 1))) continue;
    for (const byte of '\x01\t "#%&+,:=?@\\\x7f\xff')
      for (const removed of [0, 1]) yield text.slice(0, at) + byte + text.slice(at + removed);
  }
}

function compareServers(secure) {
  const dir = mkdtempSync(join(tmpdir(), 'glbp-http-'));
  let servers = [];
  const sendBoth = (text, slowly) => Promise.all(servers.map((server) => send(server, text, slowly)));

  async function assertSame(text, count, slowly) {
    const [old, current] = (await sendBoth(text, slowly)).map(normalize);
    assert.deepEqual({ request: label(text), responses: current }, { request: label(text), responses: old });
    assert.equal(current.filter(({ status }) => status !== '').length, count, label(text));
  }

  before(async () => {
    const old = await buildRelease(RELEASE);
    const { cert: certificate, key } = makeCertificate(join(dir, 'tls'), 'localhost');
    // Over TLS, the requests that are sent byte by byte can take half a minute.
    const limits = { header_ms: 300000, idle_ms: 300000 };
    const http = { limits, ...(secure && { tls: { certificate, key }, cors: ['https://*.example.com'] }) };
    servers = await Promise.all([old, GLBPD].map(async (program) => ({ ...await startSingleAgent(program, dir, http), secure })));
  });

  after(() => {
    killAll();
    rmSync(dir, { recursive: true, force: true });
  });

  test('ordinary requests get the same responses', async () => {
    for (const text of [...PERSISTENT, ...LARGE]) await assertSame(text, 2);
    for (const text of CLOSING) await assertSame(text, 1);
  });

  test('pipelined requests get the same responses', () => assertSame(PERSISTENT.join(''), PERSISTENT.length + 1));

  test('requests sent byte by byte get the same responses', () => Promise.all([
    ...PERSISTENT.map((text) => assertSame(text, 2, true)),
    ...CLOSING.map((text) => assertSame(text, 1, true)),
  ]));

  test('malformed and oversized requests are still rejected', async () => {
    for (const [status, texts] of Object.entries(REJECTED)) {
      for (const text of texts) {
        const [old, current] = await sendBoth(text);
        assert.ok(!statuses(old).includes('200'), label(text));
        assert.deepEqual(statuses(current), [status], label(text));
      }
    }
  });

  test('ambiguous framing is rejected', async () => {
    for (const text of AMBIGUOUS) assert.deepEqual(statuses(await send(servers[1], text)), ['400'], label(text));
  });

  if (!secure) {
    test('a mutated request that was served is still served, unless its Host has a blank or a slash', async (t) => {
      let served = 0;
      for (const text of mutations(request('GET /pool/web?a=b', 'Connection: te\r\nCookie: a=b\r\n'))) {
        const [old, current] = await sendBoth(text);
        if (statuses(old)[0] !== '200') continue;
        if (/[ \t/]/.test(/^Host:(.*)/m.exec(text)?.[1].trim() ?? '')) {
          assert.deepEqual(statuses(current), ['400'], label(text));
          continue;
        }
        assert.deepEqual(normalize(current), normalize(old), label(text));
        served++;
      }
      t.diagnostic(`${served} were served`);
      assert.ok(served > 500);
    });
  }

  test('the agent exits cleanly afterwards', async () => {
    const { agent } = servers[1];
    assert.equal((await agent.end()).code, 0, agent.text());
  });
}

describe('HTTP compared with 0.2.0', { skip }, () => compareServers(false));
describe('HTTPS compared with 0.2.0', { skip }, () => compareServers(true));
