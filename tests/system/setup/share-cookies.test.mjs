// The headers of deploy/install/share-cookies.mjs. ./cookies.test.mjs shows what browsers make of them.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { COPYING, shareCookies, SHARE_COOKIES } from './cookies/bffs.mjs';

const SESSION = 'connect.sid=s%3A1=; Path=/; Expires=Fri, 01 Jan 2038 00:00:00 GMT; HttpOnly; Secure; SameSite=Strict';

/** Resolves with the Set-Cookie headers that leave a BFF which has set `lines`, and with the Cookie header that this BFF saw. */
async function exchange(t, lines, cookie, { names = COPYING.names, headers = {} } = {}) {
  const middleware = shareCookies({ ...COPYING, names });
  const server = createServer((request, response) =>
    middleware(request, response, () => response.writeHead(200, { ...headers, 'Set-Cookie': lines }).end(request.headers.cookie)));
  t.after(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const response = await fetch(`http://127.0.0.1:${server.address().port}/`, { headers: cookie && { cookie } });
  return { sent: response.headers.getSetCookie(), seen: await response.text() };
}

const asCookieHeader = (lines) => lines.map((line) => line.split(';')[0]).join('; ');

test('a copy has the attributes of its original, and other cookies stay as they are', async (t) => {
  const others = ['id=1; Path=/; Domain=example.com', 'connect.sid2=1; Domain=example.com'];
  const { sent } = await exchange(t, [SESSION, ...others]);
  const copy = `${SESSION.replace('connect.sid', 'connect.sid.shop')}; Domain=example.com`;
  assert.deepEqual(sent.filter((line) => !/^(shared\.|.*\.seen=)/.test(line)), [SESSION, copy, ...others]);
  assert.deepEqual(await exchange(t, others, 'a=1;b; =c'), { sent: others, seen: 'a=1;b; =c' });
});

test('a caller that returns only the original, such as a mobile app, keeps working', async (t) => {
  assert.deepEqual(await exchange(t, [], asCookieHeader([SESSION])), { sent: [], seen: asCookieHeader([SESSION]) });
});

test('a WebSocket server gets the session without a response object', async (t) => {
  const { sent } = await exchange(t, [SESSION]);
  const request = { url: '/socket', headers: { cookie: asCookieHeader(sent.filter((line) => line.includes('Domain='))) } };
  await new Promise((next) => shareCookies(COPYING)(request, {}, next));
  assert.match(request.headers.cookie, /^connect\.sid=s%3A1=;/);
});

for (const [line, reason] of [
  ['connect.sid=1; Path=/api', /another Path than "\/"/],
  ['connect.sid=1', /another Path than "\/"/],
  ['connect.sid=1; Path=/; domain=example.com', /already has a Domain/],
  ['remember=1; Path=/', /"remember" .* not in `names`/],
]) {
  test(`${line.slice(0, 45)} is left alone, with one error`, async (t) => {
    const log = t.mock.method(console, 'error', () => undefined);
    assert.deepEqual((await exchange(t, [line, line])).sent, [line, line]);
    assert.equal(log.mock.callCount(), 1);
    assert.match(log.mock.calls[0].arguments[0], reason);
  });
}

for (const [title, length, policyLength] of [['two long tokens', 900, 0], ['a long policy', 300, 2400]]) {
  test(`with ${title}, the headers still fit into nginx's default buffer`, async (t) => {
    const names = ['access', 'refresh'];
    const lines = names.map((name) => `${name}=${'x'.repeat(length)}; Path=/; HttpOnly; Secure`);
    const options = { names, headers: { 'Content-Security-Policy': 'x'.repeat(policyLength) } };
    const first = await exchange(t, lines, undefined, options);
    assert.deepEqual(first.sent.slice(0, -1), lines, 'a browser that may reject the domain keeps the originals');

    const { sent } = await exchange(t, lines, asCookieHeader(first.sent), options);
    assert.ok(sent.map((line) => `Set-Cookie: ${line}\r\n`).join('').length + policyLength < 3900);
    const { seen } = await exchange(t, [], asCookieHeader(sent.filter((line) => !line.includes('Max-Age=0'))), options);
    assert.ok(seen.startsWith(asCookieHeader(lines)), seen);
  });
}

test('wrong options say what is right', () => {
  assert.throws(() => shareCookies({ ...COPYING, domain: 'https://example.com' }), /domain must be a name, such as/);
  assert.throws(() => shareCookies({ ...COPYING, suffix: '' }), /suffix must be a word, such as/);
  assert.throws(() => shareCookies({ ...COPYING, names: 'connect.sid' }), /names must be a list, such as/);
  assert.throws(() => shareCookies({ ...COPYING, xsrf: '__Host-csrf' }), /no Domain for __Host-csrf\. Rename/);
});

test('the file passes the type checker', () => {
  const options = ['--noEmit', '--strict', '--allowJs', '--checkJs', '--skipLibCheck', '--module', 'nodenext', '--typeRoots', 'client/node_modules/@types', '--types', 'node'];
  const { status, stdout } = spawnSync('client/node_modules/.bin/tsc', [...options, SHARE_COOKIES], { encoding: 'utf8' });
  assert.equal(status, 0, stdout);
});
