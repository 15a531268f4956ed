// The memory of a TLS handshake, which OpenSSL allocates outside the agent's budget, is what docs/http.md says.
import assert from 'node:assert/strict';
import { createECDH } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeCertificate } from '../../support/cluster/certificate.mjs';
import { RELEASE } from '../../support/cluster/cluster.mjs';
import { restUse } from '../../support/cluster/net.mjs';
import { readPage } from '../../support/markdown.mjs';
import { startSingleAgent } from '../../support/single-agent.mjs';
import { until } from '../../support/wait.mjs';

const RECORD_MAX = 16384;
const RETRY_REQUEST_MAX = 200; // the server's other messages include its certificate, so they are longer

/** @type {(text: string, times?: number) => Buffer} */
const hex = (text, times = 1) => Buffer.from(text.replaceAll(' ', '').repeat(times), 'hex');

/** Puts the length, in `width` bytes, before the parts. @type {(width: number, ...parts: Buffer[]) => Buffer} */
function sized(width, ...parts) {
  const bytes = Buffer.concat([Buffer.alloc(width), ...parts]);
  bytes.writeUIntBE(bytes.length - width, 0, width);
  return bytes;
}

/** @type {(type: string, ...parts: Buffer[]) => Buffer} */
const extension = (type, ...parts) => Buffer.concat([hex(type), sized(2, ...parts)]);

/**
 * The records of a ClientHello for TLS 1.3 with P-256. Without a key, the server asks for a second ClientHello.
 * @type {(options: { withKey: boolean, ciphers?: number, extra?: Buffer }) => Buffer}
 */
function clientHello({ withKey, ciphers = 1, extra = hex('') }) {
  const keys = withKey ? [hex('0017'), sized(2, createECDH('prime256v1').generateKeys())] : [];
  const extensions = sized(2, extension('002b', hex('02 0304')), extension('000a', hex('0002 0017')),
    extension('000d', hex('0002 0403')), extension('0033', sized(2, ...keys)), extra);
  const message = Buffer.concat([hex('01'),
    sized(3, hex('0303'), hex('07', 32), hex('00'), sized(2, hex('1301', ciphers)), hex('01 00'), extensions)]);
  const records = [];
  for (let at = 0; at < message.length; at += RECORD_MAX) records.push(hex('16 0303'), sized(2, message.subarray(at, at + RECORD_MAX)));
  return Buffer.concat(records);
}

// OpenSSL keeps an object for each entry of these lists, so the largest lists of the smallest entries take the most memory.
// For comparison, all but the end of the largest ClientHello takes 170 KiB.
const OCSP_RESPONDERS = extension('0005', hex('01'), sized(2, hex('0004 a1023000', 10900)), hex('0000'));
const AUTHORITIES = extension('002f', sized(2, hex('0002 3000', 16350)));

const CLIENTS = {
  'an ordinary client': { connections: 300, figure: /normally takes about (\d+) (KiB|MiB)/, bytes: clientHello({ withKey: true }) },
  'a client with the largest lists': { connections: 20, figure: /can make it take up to (\d+) (KiB|MiB)/, bytes: Buffer.concat([
    clientHello({ withKey: false, ciphers: 32767, extra: OCSP_RESPONDERS }),
    clientHello({ withKey: true, ciphers: 32767, extra: AUTHORITIES })]) },
};

for (const [name, { connections, figure, bytes }] of Object.entries(CLIENTS)) {
  test(`the manual gives the memory for the unfinished handshake of ${name}`, async (t) => {
    const [, number, unit] = figure.exec(readPage('docs/http.md').section('Request size').text) ?? assert.fail(`the manual lacks ${figure}`);
    const documentedKb = Number(number) * (unit === 'MiB' ? 1024 : 1);
    const dir = mkdtempSync(join(tmpdir(), 'glbp-tls-memory-'));
    const { cert: certificate, key } = makeCertificate(join(dir, 'tls'), 'localhost');
    const { agent, host, port } = await startSingleAgent(RELEASE, dir, { tls: { certificate, key }, limits: { header_ms: 60000 } });
    const sockets = [];
    t.after(async () => {
      for (const socket of sockets) socket.destroy();
      await agent.end();
      rmSync(dir, { recursive: true });
    });

    const before = restUse(agent.pid).anonymous_kb;
    sockets.push(...Array.from({ length: connections }, () => connect(port, host).resume()));
    for (const socket of sockets) socket.write(bytes);
    await until('the certificate on each connection', () => sockets.every((socket) => socket.bytesRead > RETRY_REQUEST_MAX));
    const eachKb = (restUse(agent.pid).anonymous_kb - before) / connections;
    t.diagnostic(`${Math.round(eachKb)} KiB for each connection`);
    assert.ok(eachKb > documentedKb / 2 && eachKb <= documentedKb, `${eachKb} KiB instead of ${documentedKb}`);
  });
}
