// Raw requests for raw-requests.test.mjs. Each character is one byte.
export const request = (line, fields = '', body = '') => `${line} HTTP/1.1\r\nHost: localhost\r\n${fields}\r\n${body}`;
const get = (fields, body) => request('GET /pool', fields, body);
const post = (body) => request('POST /v3/discovery:endpoints', `Content-Length: ${body.length}\r\n`, body);
const CHUNKED = 'Transfer-Encoding: chunked\r\n';

const TARGETS = ['/pool', '/pool/web', '/pool/10', '/pool/none', '/pool/w%65b', '/pool%2Fweb', '/pool/', '//pool', '/pool#a',
  '/pool?', '/pool?wait', '/pool?WAIT=x', '/pool?wait=1+s', '/pool?w%61it=%zz%4', '/pool?stamp=\xc3\xa4', '/pool?a=b&&c&=d?',
  '/pool?wait=1s&wait=x', '/pool?q={"a"|[^`\\<>]}', '/pool?stamp=1.a.1&wait=9s', 'http://localhost/pool', 'HTTP://[::1]:80/pool?a',
  '/next/web', '/next/web?client=a', '/health', '/none', '/events/none', '/nginx/web', '/nginx/web?quorum=false', '/prometheus/web',
  '/v1/health/service/web?passing', '/v1/catalog/services', '/v1/catalog/service/web?tag=a%3Db&tag=c', '*'];

/** After these, the connection stays open. */
export const PERSISTENT = [
  ...['GET', 'HEAD', 'OPTIONS'].flatMap((method) => TARGETS.map((target) => request(`${method} ${target}`))),
  ...['If-None-Match: *', 'If-None-Match: "a"\r\nif-none-match: *', 'Origin: https://app.example.com', 'Origin: null',
    'X:', 'X:y', 'X: \t y \t', 'X: \xff\x01\x7f', 'Cookie: a={"b": 1}; flag; =x', 'Content-Length: 0', 'Content-Length: 000',
    'Connection: Upgrade\r\nUpgrade: h2c', 'Connection:', 'Connection: closed', 'Proxy-Connection: close', 'Expect: other',
    'Range: bytes=0-1', 'X-Forwarded-For: 203.0.113.7'].map((field) => get(`${field}\r\n`)),
  request('GET /next/web', 'Accept: text/plain\r\n'),
  request('GET /pool?wait=20ms', 'If-None-Match: *\r\n'),
  request('OPTIONS /pool', 'Origin: https://app.example.com\r\nAccess-Control-Request-Method: GET\r\n'),
  get(`Content-Length: ${get().length}\r\n`, get()),
  get('Connection: upgrade\r\nUpgrade: h2c\r\nContent-Length: 2\r\n', '{}'),
  post('{"resource_names":["web"]}'),
  `\r\n\n${get()}`,
  get('X:\r\n').replaceAll('\r', ''),
  get().replace('1.1', '1.2'),
  'GET /pool HTTP/1.0\r\nConnection: keep-alive\r\n\r\n',
];

export const CLOSING = [
  get('Connection: close\r\n'),
  get('Connection: TE,\tClose\r\n'),
  'GET /pool HTTP/1.0\r\n\r\n',
  'GET /pool HTTP/1.0\r\nProxy-Connection: keep-alive\r\n\r\n',
  'GET /pool HTTP/1.0\r\nConnection: keep-alive, close\r\n\r\n',
  get(CHUNKED, '0\r\n\r\n'),
  get('transfer-encoding: CHUNKED\r\n', '0A;c="d e";a=b\r\n0123456789\r\n0\r\nTrailer: x\r\n\r\n'),
  request('GET /v1/catalog/services?dc=other'),
  post('{'),
  post(''),
];

export const LARGE = [
  get(`X: ${'x'.repeat(28000)}\r\n`),
  get('X: y\r\n'.repeat(200)),
  request(`GET /pool?${'a&'.repeat(127)}`),
  post('{"resource_names":["web"]}'.padEnd(256 * 1024)),
];

/** By the status that they get. */
export const REJECTED = {
  400: [
    ...[`${CHUNKED}Content-Length: 0`, 'Content-Length: 0\r\nContent-Length: 0', 'Content-Length: +0', 'Content-Length: 0, 0',
      'Content-Length:', 'Content-Length : 0', 'Transfer-Encoding: identity', 'Transfer-Encoding: gzip, chunked',
      'Transfer-Encoding:', 'Transfer-Encoding: \x0bchunked', 'Host: other', 'X: a\rb', 'X: a\0b', 'X Y: z', 'X']
      .map((field) => get(`${field}\r\n`)),
    get(CHUNKED, '-1\r\n'),
    get(CHUNKED, '1\r\nxyz0\r\n\r\n'),
    ...['GET /pool%00', 'GET /po ol', 'GET  /pool', 'GET\t/pool'].map((line) => request(line)),
    'GET /pool HTTP/1.1\r\n\r\n',
    'GET /pool\r\n\r\n',
  ],
  405: ['POST', 'PUT', 'BREW', 'get'].map((method) => request(`${method} /pool`)),
  411: [request('POST /v3/discovery:endpoints', CHUNKED, '0\r\n\r\n')],
  413: [get('Content-Length: 262145\r\n')],
  414: [request(`GET /${'x'.repeat(40000)}`), request(`GET /pool?${'a&'.repeat(2000)}`)],
  431: [get(`X: ${'x'.repeat(29000)}\r\n`), get('X:\r\n'.repeat(2000))],
  505: [get().replace('1.1', '2.0')],
};

/** A proxy may see these requests end elsewhere. */
export const AMBIGUOUS = [
  get('X: a\r\n Content-Length: 5\r\n'),
  get(CHUNKED, '1\nx\n0\n\n'),
  get(CHUNKED, '1;a\nx\r\n0\r\n\r\n'),
  get(':\r\n'),
];
