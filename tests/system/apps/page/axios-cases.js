// Sends the same requests through axios's own adapter and through glbpAdapter. Runs in Node and in a browser.
import axios from 'axios';
import { createGlbp } from 'glbp-client';
import { glbpAdapter } from 'glbp-client/axios';

export { axios, createGlbp, glbpAdapter };

export function form(value) {
  const data = new FormData();
  data.set('field', value);
  data.set('file', new Blob(['content'], { type: 'text/csv' }), 'a.csv');
  return data;
}

const each = (label, values, send) => Object.fromEntries(values.map((value) => [`${label} ${value}`, (http) => send(http, value)]));

const CASES = {
  ...each('method', ['get', 'head', 'options', 'delete', 'post', 'put', 'patch'], (http, method) => http[method]('/echo')),
  ...each('JSON with', ['get', 'delete', 'post', 'put', 'patch'], (http, method) => http({ method, url: '/echo', data: { a: '网' } })),
  ...each('status', [201, 204, 304, 400, 401, 429, 500, 503, 601], (http, status) => http.get(`/status/${status}`)),
  ...each('responseType', ['text', 'json', 'arraybuffer', 'blob'], (http, responseType) => http.get('/text', { responseType })),
  ...each('redirect', [302, 307], (http, status) => http.post(`/redirect/${status}`, 'body')),
  ...each('body', ['', 0, false, null, 'a=1'], (http, data) => http.post('/echo', data)),
  ...each('generous timeout', [0, 60000, '60000'], (http, timeout) => http.get('/echo', { timeout })),
  ...each('withCredentials', [true, false], (http, withCredentials) => http.post('/echo', {}, { withCredentials })),
  ...each('connection reset on', ['get', 'post'], (http, method) => http[method]('/reset')),
  'GET with empty data': (http) => http.get('/echo', { data: {}, headers: { 'Content-Type': 'application/json' } }),
  'data: URL': (http) => http.get('data:text/plain;base64,YQ==', { baseURL: '' }),
  'params': (http) => http.get('/echo?x=1#part', { params: { list: [1, 2], text: "a b&c'网", none: null, at: new Date(0) } }),
  'paramsSerializer': (http) => http.get('/echo', { params: { a: 1 }, paramsSerializer: () => 'custom' }),
  'path without a slash': (http) => http.get('echo'),
  'path in baseURL': (http) => http.get('/x', { baseURL: `${http.defaults.baseURL ?? ''}/v1/` }),
  'headers': (http) => http.get('/echo', { headers: { 'X-Number': 1, 'X-Empty': '', 'X-List': ['a', 'b'] } }),
  'disabled header': (http) => http.post('/echo', 'a', { headers: { 'Content-Type': false } }),
  'header outside Latin-1': (http) => http.get('/echo', { headers: { 'X-Name': 'a网' } }),
  'basic auth': (http) => http.get('/echo', { auth: { username: 'user', password: 'pä:ss' } }),
  'URLSearchParams': (http) => http.post('/echo', new URLSearchParams({ a: '1 2' })),
  'bytes': (http) => http.put('/echo', new Uint8Array([0, 255, 1])),
  'Blob': (http) => http.put('/echo', new Blob(['a'], { type: 'image/png' })),
  'FormData': (http) => http.post('/echo', form('1')),
  'FormData with a Content-Type': (http) => http.post('/echo', form('1'), { headers: { 'Content-Type': 'multipart/form-data' } }),
  'postForm': (http) => http.postForm('/echo', { a: 1 }),
  'transforms': (http) => http.post('/echo', 'a', { transformRequest: (data) => `<${data}>`, transformResponse: (data) => [data] }),
  'validateStatus null': (http) => http.get('/status/500', { validateStatus: null }),
  'validateStatus rejects 200': (http) => http.get('/echo', { validateStatus: () => false }),
  'gzip': (http) => http.get('/gzip'),
  'maxContentLength': (http) => http.get('/text', { maxContentLength: 2 }),
  'maxRedirects': (http) => http.get('/redirect/302', { maxRedirects: 0 }),
  'timeout': (http) => http.get('/hang', { timeout: 50 }),
  'timeoutErrorMessage': (http) => http.post('/hang', {}, { timeout: 50, timeoutErrorMessage: 'too slow' }),
  'clarifyTimeoutError': (http) => http.get('/hang', { timeout: 50, transitional: { clarifyTimeoutError: true } }),
  'signal aborted before': (http) => http.get('/echo', { signal: AbortSignal.abort() }),
  'signal': (http) => http.get('/hang', { signal: AbortSignal.timeout(50) }),
  'cancelToken': (http) => http.get('/hang', { cancelToken: new axios.CancelToken((cancel) => setTimeout(cancel, 50, 'left the page')) }),
  'resending error.config': (http) => http.post('/status/401', { a: 1 }, { params: { b: 2 } })
    .catch(({ config }) => http({ ...config, url: '/echo' })),
};

const BROWSER_CASES = {
  'progress': async (http) => {
    const data = {};
    const response = await http.post('/text', 'abc', {
      onUploadProgress: ({ loaded }) => { data.sent = loaded; },
      onDownloadProgress: ({ loaded }) => { data.received = loaded; },
    });
    return { ...response, data };
  },
};

async function describeData(data) {
  const kind = Object.prototype.toString.call(data);
  return [kind, /Blob|ArrayBuffer|Uint8Array/.test(kind) ? await new Blob([data]).text() : data];
}

async function describeResponse({ status, statusText, headers, data, config, request }) {
  return { status, statusText, headers: { ...headers }, data: await describeData(data), url: config?.url, request: request?.constructor.name };
}

async function describeError(error) {
  const { name, message, code, status, config, request, response } = error;
  return {
    name, message, code, status,
    url: config?.url,
    timeout: config?.timeout,
    hasRequest: Boolean(request),
    isAxiosError: axios.isAxiosError(error),
    isCancel: axios.isCancel(error),
    response: response && await describeResponse(response),
  };
}

/** Returns what an app sees of each case, without the client, with it and with a disabled one, and how many requests the client routed. */
export async function compare(gateway) {
  const glbp = createGlbp({ gateways: [gateway], storageKey: false });
  const results = { own: {}, glbp: {}, disabled: {}, routed: 0 };
  const fetch = (...request) => {
    results.routed++;
    return glbp.fetch(...request);
  };
  const instances = {
    own: axios.create({ baseURL: gateway }),
    glbp: axios.create({ adapter: glbpAdapter({ fetch, gateways: glbp.gateways }) }),
    disabled: axios.create({ baseURL: gateway, adapter: glbpAdapter(createGlbp({ gateways: [gateway], enabled: false })) }),
  };
  for (const [name, send] of Object.entries({ ...CASES, ...(globalThis.document && BROWSER_CASES) })) {
    await Promise.all(Object.entries(instances).map(async ([side, http]) => {
      results[side][name] = await Promise.resolve(http).then(send).then(describeResponse, describeError);
    }));
  }
  return results;
}
