// glbpAdapter against axios's own adapter, for every version of axios in package.json.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { launch } from '../../support/browser/engines.mjs';
import { echo } from './lib/echo.mjs';
import { bundle, folder, library } from './lib/project.mjs';
import { listen } from './lib/server.mjs';

const ENTRY = "export * from './axios-cases.js'";
const versions = Object.keys(library('./package.json').devDependencies).filter((name) => name.startsWith('axios'));
const dir = folder();
const gateway = await listen(echo);
const site = await listen((request, response) => {
  const name = request.url.slice(1);
  if (!name) response.setHeader('Content-Type', 'text/html').end('<!doctype html>');
  else if (versions.includes(name)) response.setHeader('Content-Type', 'text/javascript').end(bundle(dir, ENTRY, { alias: { axios: name } }));
  else echo(request, response);
});
const tab = await launch(process.env.ENGINE);
await tab.goto(site.url);
after(async () => {
  await tab.close();
  site.kill();
  gateway.kill();
});

function importInNode(name) {
  const file = join(dir, `${name}.mjs`);
  writeFileSync(file, bundle(dir, ENTRY, { platform: 'node', alias: { axios: name }, external: [name] }));
  return import(file);
}

function assertSame({ own, glbp, routed }) {
  assert.equal(own['method get'].status, 200);
  assert.match(own.timeout.message, /timeout of 50ms/);
  assert.ok(routed > 50, `only ${routed} requests went through the client`);
  const differences = Object.keys(own).filter((name) => !isDeepStrictEqual(glbp[name], own[name]))
    .map((name) => `${name}\n- ${JSON.stringify(own[name])}\n+ ${JSON.stringify(glbp[name])}`);
  assert.equal(differences.length, 0, differences.join('\n'));
}

for (const name of versions) {
  test(`${name} in Node: same requests, responses and errors`, async () => {
    const results = await (await importInNode(name)).compare(gateway.url);
    assert.deepEqual(results.disabled, results.own);
    // The one intended difference: axios's own adapter returns a string here.
    results.own['responseType blob'].data[0] = '[object Blob]';
    assertSame(results);
  });

  test(`${name} in a browser: same requests, responses and errors`, async () => {
    const results = await tab.evaluate(async (module, url) => (await import(module)).compare(url), `/${name}`, gateway.url);
    assert.deepEqual(results.disabled, results.own);
    assertSame(results);
  });

  test(`${name} in a browser: the XSRF token goes where the cookies go`, async () => {
    const tokens = await tab.evaluate(async (module, other) => {
      const { axios, createGlbp, glbpAdapter } = await import(module);
      const token = async (url, config, options) => {
        const { data } = await axios.post('/echo', {}, { adapter: glbpAdapter(createGlbp({ gateways: [url], ...options })), ...config });
        return Object.fromEntries(data.headers)['x-xsrf-token'] ?? null;
      };
      document.cookie = 'XSRF-TOKEN=a%3Db';
      const sent = [await token(location.origin), await token(other, { withCredentials: true }), await token(other),
        await token(other, {}, { credentials: 'include' }), await token(other, { withCredentials: false }, { credentials: 'include' })];
      document.cookie = 'XSRF-TOKEN=; Max-Age=0';
      return sent;
    }, `/${name}`, gateway.url);
    assert.deepEqual(tokens, ['a=b', 'a=b', null, 'a=b', 'a=b']);
  });
}

test('in Node, a download that keeps arriving may outlast the timeout', async () => {
  const { axios, createGlbp, glbpAdapter } = await importInNode('axios');
  const adapter = glbpAdapter(createGlbp({ gateways: [gateway.url] }));
  const responses = await Promise.all([{ baseURL: gateway.url }, { adapter }].map((config) => axios.get('/trickle', { ...config, timeout: 2500 })));
  assert.deepEqual(responses.map(({ data }) => data.length), [30, 30]);
});

test('in a browser, a reused FormData is sent as it was at each call', async () => {
  const values = await tab.evaluate(async (url) => {
    const { axios, createGlbp, form, glbpAdapter } = await import('/axios');
    const http = axios.create({ adapter: glbpAdapter(createGlbp({ gateways: [url] })) });
    const reused = form('');
    return Promise.all([1, 2, 3].map(async (value) => {
      reused.set('field', `value-${value}`);
      return /value-(\d)/.exec((await http.post('/echo', reused)).data.body)[1];
    }));
  }, gateway.url);
  assert.deepEqual(values, ['1', '2', '3']);
});

test('in a browser, responseType "stream" gives a ReadableStream', async () => {
  const result = await tab.evaluate(async (url) => {
    const { axios, createGlbp, glbpAdapter } = await import('/axios');
    const { data } = await axios.get('/gzip', { responseType: 'stream', adapter: glbpAdapter(createGlbp({ gateways: [url] })) });
    return [data instanceof ReadableStream, await new Response(data).text()];
  }, gateway.url);
  assert.deepEqual(result, [true, '[1]']);
});
