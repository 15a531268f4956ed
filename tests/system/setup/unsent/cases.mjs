// The writes that the client must retry after GLBP-Unsent, and those that it must not.
import { send } from '../shapes/requests.mjs';
import { BFF, HOST } from '../shapes/site-file.mjs';

/** What the cases need in nginx's blocks. Nothing listens on port 3001. */
export const ROUTES = {
  http: `upstream first_takes { server 127.0.0.1:3000 max_fails=0; server 127.0.0.1:3001 backup max_fails=0; }
    upstream both_refuse { server 127.0.0.1:3001 max_fails=0; server 127.0.0.1:3000 backup max_fails=0; }`,
  server: `location /impatient/ { ${BFF}; ${HOST} proxy_read_timeout 500ms; }
    location /first-takes/ { proxy_pass http://first_takes; ${HOST} proxy_next_upstream error non_idempotent; }
    location /both-refuse/ { proxy_pass http://both_refuse; ${HOST} }
    location /internal/ { internal; proxy_pass http://127.0.0.1:3001; ${HOST} }`,
};

export const dies = ({ host }) => host.bff.end();
const responds = (status, headers) => ({ response }) => response.writeHead(status, headers).end();

function redirectsAndDies(status, location) {
  return ({ server, request, response }) => {
    server.close();
    response.writeHead(status, { Location: location ?? request.url }).end();
  };
}

/** As if the BFF had called another host, and had copied that one's response. */
export const passesHeaderOn = ({ request, response }) =>
  response.writeHead(502, { 'GLBP-Unsent': `${request.method} ${request.url}`, 'Access-Control-Expose-Headers': 'GLBP-Unsent' }).end();

/**
 * The BFF forwards the request to bff-2, whose BFF is dead, and copies that nginx's response. bff-2 then recovers, so it would
 * apply a retry. With `keepsHost`, the forwarded request has the Host header that the client sent.
 */
export function forwards({ keepsHost = false } = {}) {
  return async ({ host, request, response }) => {
    const other = host.site.hosts[1];
    const Host = new URL((keepsHost ? host : other).url).host;
    const { status, headers } = await send(other.url + request.url, { method: request.method, headers: { Host, Origin: host.site.url } });
    await other.startBff();
    const copied = headers.filter((line) => /^(GLBP|Access-Control)-/.test(line)).map((line) => line.split(': '));
    response.writeHead(status, Object.fromEntries(copied)).end();
  };
}

export const RETRIED = { outcome: { status: 200, retries: 1 }, appliedBy: ['bff-2'] };
export const NOT_RETRIED = { outcome: { status: 502, retries: 0 }, appliedBy: ['bff-1'] };

/** `bffs` are the behaviours of bff-1 and bff-2. Every write goes to bff-1 first. With `isLate`, nginx may respond before a BFF has read it. */
export const CASES = {
  'a POST is retried if nginx could not connect': { bffs: ['dead'], ...RETRIED },
  'so is a PATCH': { bffs: ['dead'], request: { method: 'PATCH' }, ...RETRIED },
  'so is a POST with params': { bffs: ['dead'], request: { params: { id: 7, tags: ['a', 'b'] } }, ...RETRIED },
  'so is one whose params get escaped': { bffs: ['dead'], request: { params: { 'q[name]': '订单 "a" & b\'s 100%: $1,+#/?' } }, ...RETRIED },
  'so is one whose path gets escaped': { bffs: ['dead'], request: { path: '/api/订单/a b/%2f{1}|^[2]?q=\'é\' "x"#top' }, ...RETRIED },
  'so is one with an empty query': { bffs: ['dead'], request: { path: '/api/orders?' }, ...RETRIED },
  'so is an upload': { bffs: ['dead'], request: { isUpload: true }, minBytes: 200000, ...RETRIED },
  'so is one that every server of an upstream refused': { bffs: ['dead'], request: { path: '/both-refuse/orders' }, ...RETRIED },

  'retry: false still means once': { bffs: ['dead'], request: { glbp: { retry: false } }, ...NOT_RETRIED, appliedBy: [] },
  'the app gets 502 if both BFFs are dead': { bffs: ['dead', 'dead'], outcome: { status: 502, retries: 1 }, appliedBy: [] },
  'a retry that a BFF has read is the last': { bffs: ['dead', dies], ...RETRIED, outcome: { status: 502, retries: 1 } },
  'the outcome is unknown if the retry gets no response': {
    bffs: ['dead', ({ host }) => host.nginx.kill('SIGKILL')], endsNginx: true, ...RETRIED, outcome: { outcomeUnknown: true, retries: 1 },
  },

  'no retry after a BFF that reads the POST and dies': { bffs: [dies], ...NOT_RETRIED },
  'nor after one that times out': {
    bffs: [() => undefined], request: { path: '/impatient/orders' }, isLate: true, ...NOT_RETRIED, outcome: { status: 504, retries: 0 },
  },
  'nor after 303 and death': { bffs: [redirectsAndDies(303, '/api/orders/7')], ...NOT_RETRIED },
  'nor after 303 to the same URL': { bffs: [redirectsAndDies(303)], ...NOT_RETRIED },
  'nor after 307 and death': { bffs: [redirectsAndDies(307, '/api/orders/7')], ...NOT_RETRIED },
  'nor after 307 to the same path without the params': {
    bffs: [redirectsAndDies(307, '/api/orders')], request: { params: { step: 1 } }, ...NOT_RETRIED,
  },
  'nor after 307 to the same URL, except with XMLHttpRequest': {
    bffs: [redirectsAndDies(307)], ...NOT_RETRIED,
    // A limit in docs/client.md: XMLHttpRequest hides this redirect, which would repeat the POST without the crash too.
    withXhr: { ...RETRIED, appliedBy: ['bff-1', 'bff-2'] },
  },
  'nor after an X-Accel-Redirect to a dead server': { bffs: [responds(200, { 'X-Accel-Redirect': '/internal/receipt' })], ...NOT_RETRIED },
  'nor if the first server of an upstream took the POST': { bffs: [dies], request: { path: '/first-takes/orders' }, ...NOT_RETRIED },
  "nor after a BFF's own 502": { bffs: [responds(502)], ...NOT_RETRIED },
  'nor after a header that a BFF passes on': { bffs: [passesHeaderOn], ...NOT_RETRIED },
  "nor after another gateway's response to the same Host header": { bffs: [forwards({ keepsHost: true }), 'dead'], ...NOT_RETRIED },
};
