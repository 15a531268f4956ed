#!/usr/bin/env node
// Inputs to begin with, made from what others keep: golden datagrams and configs, words of HTTP and
// of the control socket.
//   tests/fuzz/seeds.mjs DIRECTORY    a folder a target
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const GOLDEN = join(dirname(fileURLToPath(import.meta.url)), '../golden');
const HEADER = 40;
const out = process.argv[2];
if (!out) {
  console.error('usage: tests/fuzz/seeds.mjs DIRECTORY');
  process.exit(2);
}

function put(target, name, bytes) {
  mkdirSync(join(out, target), { recursive: true });
  writeFileSync(join(out, target, name), bytes);
}
const golden = (folder, end) => readdirSync(join(GOLDEN, folder)).filter((name) => name.endsWith(end))
  .map((name) => [name.slice(0, -end.length), readFileSync(join(GOLDEN, folder, name))]);

// ---- datagrams: the kind is the value of the first key ----
const KINDS = ['hello', 'slice', 'resign', 'relay', 'hello' /* also takes seeks */];
const kindOf = (payload) => KINDS[payload[payload[0] === 0xde ? 4 : 2]];
for (const [name, file] of golden('wire', '.txt')) {
  const hex = file.toString().split('[reading]')[0].replace(/#.*/g, '').replace(/\s/g, '');
  const datagram = Buffer.from(hex, 'hex');
  const payload = datagram.subarray(HEADER);
  put(kindOf(payload), name, payload);
  put('envelope', name, Buffer.concat([Buffer.from([0, 0, 0, 0, 0]), datagram]));
  put('envelope', `${name}-sealed`, Buffer.concat([Buffer.from([1, 2, 1, 0, 77]), payload]));
}

// Each hexadecimal line of a golden datagram, such as a key with its value, three times.
for (const [name, file] of golden('wire', '.txt')) {
  const parts = file.toString().split('[reading]')[0].replace(/#.*/g, '').split('\n')
    .map((line) => Buffer.from(line.replace(/\s/g, ''), 'hex')).filter((part) => part.length > 0);
  const kind = kindOf(Buffer.concat(parts).subarray(HEADER));
  parts.forEach((part, k) => {
    if (Buffer.concat(parts.slice(0, k)).length <= HEADER) return;
    const payload = Buffer.concat([...parts.slice(0, k), part, part, ...parts.slice(k)]).subarray(HEADER);
    payload[payload[0] === 0xde ? 2 : 0] += 2; // the number of keys
    put(kind, `${name}-repeated-${k}`, payload);
  });
}

put('envelope', 'chain', Buffer.from([5, 2, 0, 5, 1, 0, 4, 0, 4, 2, 3, 255, 3, 255]));
put('envelope', 'chain-stale', Buffer.from([5, 3, 1, 20, 9, 0, 4, 0, 6, 2, 30, 40, 30, 40, 7, 4, 6, 1, 4]));
put('envelope', 'chain-twice', Buffer.from([5, 2, 0, 5, 1, 0, 4, 0, 4, 1, 3, 255, 3, 255]));

// ---- configs ----
const configs = golden('config', '.json');
for (const [name, text] of configs) put('config', name, text);
for (const [i, { text }] of JSON.parse(readFileSync(join(GOLDEN, 'config-forms.json'), 'utf8')).entries())
  put('config', `form-${i}`, text);
put('config', 'variables', '{"node":"${BREAK}${LATIN}"}');
put('config', 'many-errors', JSON.stringify(Object.fromEntries(Array.from({ length: 60 }, (_, i) => [`unknown${i}`, i]))));
put('config', 'time-with-fraction', '{"auth":{"keys":[{"id":1,"file":"/proc/self/fd/200/good","accept_until":"2030-01-01T00:00:00.250+01:00"}]}}');
put('config', 'each-kind-of-check', JSON.stringify({
  auth: { keys: [] },
  groups: [{ name: 'web', checks: [{ file: '/run/out' }, { url: 'http://localhost/', unix: '/run/bff' }, 'tcp://127.0.0.1:5432', { exec: ['/bin/true'] }] }],
}));
put('config', 'no-keys', '{"auth":{}}');
put('config', 'load-file', Buffer.concat([Buffer.from('load\n'), configs[0][1]]));
const whole = '{"node":"a","cluster":"c","state_dir":"/s","control":"/c","log":{"level":"debug"},'
  + '"transport":{"listen":"127.0.0.1:1","peers":["b","127.0.0.2:5"]},"http":{"threads":2,"listen":"",'
  + '"cors":["http://a"],"hosts":["a"],"url":"http://a"},"url_allow":["http://*:*"],"groups":'
  + '[{"name":"web","id":1,"url":"http://a"},{"name":"x","id":2,"url":"http://a","checks":'
  + '[{"file":"/f","drain":true},{"exec":["/e","x"]},{"url":"http://a/?b","headers":["A: b"],"body":"x","unix":"/u"}]}]}';
put('config', 'whole', whole);
put('config', 'reload', `${whole}\n===\n${whole.replace('"node":"a"', '"node":"b"')
  .replace('"name":"web","id":1', '"name":"y","id":3,"max_members":9').replace('/s', '/t')}`);
put('config', 'reload-order', `{"node":"a","groups":[{"name":"a","id":1},{"name":"b","id":2}]}\n===\n`
  + '{"node":"a","groups":[{"name":"b","id":2},{"name":"c","id":1,"max_members":9}]}');
for (const file of ['good', 'spare', 'open', 'short', 'long', 'words', 'dash', 'none', '.'])
  put('config', `key-${file}`, '{"node":"a","auth":{"keys":[{"id":1,"file":"/proc/self/fd/200/'
    + `${file}","send_from":"2026-12-31T00:00:00Z"}]}}`);
for (const transport of ['"multicast":{"interface":"lo"}', '"advertise":"10.0.0.1:5"',
  '"listen":"[::]:3222","peers":["fe80::1%lo","[::1]"]', '"peers":["127.0.0.1"]',
  '"listen":"[fe80::1%absent]"', '"listen":"10.0.0.1"', '"multicast":{"group":"ff02::7","ttl":3}'])
  put('config', `transport-${transport.replace(/\W/g, '')}`, `{"transport":{${transport}}}`);
for (const [i, http] of ['"url":"https://bff-1.example.com"', '"url":"http://bff-1:8080"', '"url":"http://10.0.0.1:8080"', '"listen":"[::]:8080"'].entries())
  put('config', `ipv6-listener-${i}`, `{"transport":{"peers":["fd00::2"]},"http":{${http}}}`);
put('config', 'domain', '{"dns":{"listen":"0.0.0.0:53","domain":"a b"}}');
put('config', 'weights', '{"groups":[{"name":"a","id":1,"labels":{"site":"fra","b":"c d"},"prefer":"rack"}]}');
const tls = (cert, key) => JSON.stringify({ http: { tls: {
  certificate: `/proc/self/fd/200/${cert}`, key: `/proc/self/fd/200/${key}` } } });
for (const files of [['cert', 'cert-key'], ['words', 'cert-key'], ['cert', 'words'], ['none', 'none']])
  put('config', `tls-${files.join('-')}`, tls(...files));
put('config', 'reload-tls', `${tls('cert', 'cert-key')}\n===\n${tls('cert', 'cert-key')}`);

// ---- the control socket ----
const lines = ['{"cmd":"status"}', '{"cmd":"pool","group":"web"}', '{"cmd":"members"}',
  '{"cmd":"events","last":10,"follow":true}', '{"cmd":"drain","group":"all"}',
  '{"cmd":"undrain","group":"10"}', '{"cmd":"weight","group":"web","weight":50}',
  '{"cmd":"weight","group":"web","weight":"auto"}', '{"cmd":"resign","group":"web"}',
  '{"cmd":"reload"}', '{"cmd":"version"}', '{"cmd":"weight","group":"web"}', '{"cmd":"drain"}',
  '{"cmd":"no"}', '[]', '{', '{"cmd":"status","x":1}', '{"cmd":"events","last":-1}',
  '{"cmd":"events","follow":1}', '{"cmd":"weight","group":"web","weight":70000}',
  '{"cmd":"pool","group":""}', '{"cmd":7}'];
lines.forEach((line, k) => put('control', `line-${k}`, line));

// ---- the state file ----
const be = (value, width) => Buffer.from(BigInt(value).toString(16).padStart(2 * width, '0'), 'hex');
function pack(value) {
  if (Array.isArray(value))
    return Buffer.concat([Buffer.from([0x90 | value.length]), ...value.map(pack)]);
  if (typeof value === 'string')
    return Buffer.concat([Buffer.from([0xd9, value.length]), Buffer.from(value)]);
  return value < 128 ? Buffer.from([value]) : Buffer.concat([Buffer.from([0xcf]), be(value, 8)]);
}
const gateway = (node, slot) =>
  [node, slot, '10.0.0.1', 3222, `http://${node}`, '', 100, 0, 2, 0, 8, 'site=fra'];
const table = pack([[1796000000000, 'a', 7], ['web', 'b', 1, 0, 5000, 1000],
  [gateway('a', 1), gateway('b', 2)]]);
const commands = (drain, weighs, weight) => Buffer.concat([Buffer.from([drain, weighs]), be(weight, 4)]);
const record = (id, term, bytes, said = commands(0, 0, 0)) =>
  [be(id, 4), be(term, 8), said, be(bytes.length, 4), bytes];
const body = (...records) => Buffer.concat([Buffer.from([1, 1]), Buffer.from('a'),
  be(1796000000000, 8), be(records.length, 4), ...records.flat()]);
put('state', 'none', body());
put('state', 'one', body(record(10, 9, table)));
put('state', 'three', body(record(11, 1, Buffer.alloc(0)), record(3, 2, table), record(10, 1, table)));
put('state', 'commands', body(record(10, 9, table, commands(1, 1, 50))));
put('state', 'not-a-command', body(record(10, 9, table, commands(2, 0, 0))));
put('state', 'twice', body(record(3, 1, table), record(3, 2, table)));
put('state', 'raw', Buffer.concat([Buffer.from([0]), Buffer.from('GLBS'), be(2, 4), be(0, 4),
  Buffer.alloc(32)]));

// ---- HTTP ----
const requests = ['GET /pool HTTP/1.1\r\nHost: a.example.com\r\n\r\n',
  'GET /pool/web HTTP/1.1\nhost: a.example.com\nIf-None-Match: "x", W/"1.a.1-0123456789abcdef", *\n\n',
  'GET /next/web?client=a%20b HTTP/1.1\r\nHost: a.example.com\r\nAccept: text/plain;q=0.5, */*\r\n\r\n',
  'HEAD /next/10 HTTP/1.0\r\n\r\n', 'OPTIONS * HTTP/1.1\r\nHost: a.example.com:80\r\n\r\n',
  'GET /health HTTP/1.1\r\nHost: a.example.com\r\n\r\nGET /ready HTTP/1.1\r\nHost: a.example.com\r\n\r\n',
  'GET /v1/health/service/web?passing&index=1&wait=1s HTTP/1.1\r\nHost: a.example.com\r\n\r\n',
  ...['/v1/catalog/services?dc=dc1&stale=', '/v1/catalog/service/web?tag=site%3Dfra&tag=a-b=1', '/v1/catalog/nodes',
    '/v1/health/state/any?index=2&wait=1m30s', '/v1/agent/self?filter=a', '/nginx/web?addresses&quorum=0']
    .map((target) => `GET ${target} HTTP/1.1\r\nHost: a.example.com\r\n\r\n`),
  'POST /v3/discovery:endpoints HTTP/1.1\r\nHost: a.example.com\r\nContent-Length: 46\r\n\r\n'
    + '{"resource_names":["web"],"version_info":"17"}',
  'GET http://a.example.com/status HTTP/1.1\r\nHost: x\r\n\r\n',
  'GET /metrics HTTP/1.1\r\nHost: localhost\r\nOrigin: http://b\r\nConnection: close\r\n\r\n',
  'POST /pool HTTP/1.1\r\nHost: a.example.com\r\nContent-Length: 3\r\n\r\nabc',
  'GET / HTTP/1.1\r\nHost: a.example.com\r\nContent-Length: 0\r\n\r\n',
  'GET / HTTP/1.1\r\nHost: a.example.com\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n',
  'GET /events/web?last=2 HTTP/1.1\r\nHost: a.example.com\r\nOrigin: https://b.example.com\r\n\r\n',
  'GET /pool?wait=9s&stamp=1.a.1 HTTP/1.1\r\nHost: a.example.com\r\nX-Forwarded-For: [::2]:1, 127.0.0.1\r\n\r\n',
  'GET /pool HTTP/1.1\r\nHost: a.example.com\r\nExpect: 100-continue\r\nTransfer-Encoding: chunked\r\n\r\n'
    + '1;a="b"\r\nx\r\n0\r\nT: 1\r\n\r\n',
  `GET /pool?${'a&'.repeat(150)} HTTP/1.0\r\nConnection: keep-alive\r\nCookie: ${'x'.repeat(660)}\r\n\r\n`,
  'GET / HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n', 'GET / HTTP/1.1\r\nHo st: a\r\n\r\n',
  'GET / HTTP/1.1\r\nHost: a.example.com\r\nX: b\r\n c\r\n\r\n', 'GET /%00 HTTP/1.1\r\nHost: a\r\n\r\n'];
// Each header that the agent or llhttp reads, and each parameter, five times.
const HEADERS = ['Host: a.example.com', 'Origin: https://b.example.com', 'Accept: text/plain', 'If-None-Match: "x"',
  'X-Forwarded-For: 10.0.0.1', 'Last-Event-ID: 1-1', 'Expect: 100-continue', 'Content-Length: 0', 'Transfer-Encoding: chunked',
  'Connection: keep-alive', 'Proxy-Connection: close', 'Upgrade: h2c', 'Access-Control-Request-Method: GET',
  'Access-Control-Request-Headers: a', 'Cookie: a=b'];
const PARAMETERS = ['wait=1s', 'stamp=1.a.1', 'client=a', 'last=1', 'incidents', 'index=1', 'tag=a', 'passing', 'dc=dc1', 'addresses', 'quorum=0'];
const TARGETS = ['GET /pool', 'OPTIONS /pool', 'GET /next/web', 'GET /events/web', 'GET /nginx/web', 'GET /v1/health/service/web'];
for (const target of TARGETS) {
  requests.push(...HEADERS.map((header) => `${target} HTTP/1.1\r\nHost: a.example.com\r\n${`${header}\r\n`.repeat(5)}\r\n`),
    ...PARAMETERS.map((parameter) => `${target}?${`${parameter}&`.repeat(5)} HTTP/1.1\r\nHost: a.example.com\r\n\r\n`));
}
for (const member of ['"resource_names":["web","web"]', '"version_info":"17"', '"node":{"id":"a"}']) {
  const json = `{${`${member},`.repeat(5)}"resource_names":["web"]}`;
  requests.push(`POST /v3/discovery:endpoints HTTP/1.1\r\nHost: a.example.com\r\nContent-Length: ${json.length}\r\n\r\n${json}`);
}
requests.push(`GET /pool HTTP/1.1\r\nHost: a.example.com\r\nTransfer-Encoding: chunked\r\n\r\n${'1;a=b\r\nx\r\n'.repeat(5)}0\r\n${'T: 1\r\n'.repeat(5)}\r\n`);
// The first byte holds the options of http.c.
requests.forEach((text, k) => [0, 1, 0x8f].forEach((options) =>
  put('http', `request-${k}-${options}`, Buffer.concat([Buffer.from([options]), Buffer.from(text)]))));
const fields = [['/pool/%77eb%00%zz?client=%', '%'],
  ['W/"1796000000000.bff-1.17-0123456789abcdef", "1796000000000.bff-1.17-0123456789abcdef"', '*',
    ' , "a'],
  ['text/plain', 'application/json, text/plain, */*', 'text/*;q=0.9;x, application/*;q=1.000',
    'text/plain;q=2'],
  ['shop.example.com:80', '[2001:db8::1]:8080', '10.0.0.1:8080', 'localhost', '[::1', '[::1]', ''],
  ['TEXT cpu_utilization=0.3, mem_utilization=0.8, application_utilization=1e-1', 'TEXT cpu_utilization=x,',
    'JSON {"cpu_utilization":0.3,"applicationUtilization":"0.8"}',
    `TEXT ${'cpu_utilization=0.3, '.repeat(5)}a=1`, `JSON {${'"cpu_utilization":"0.3",'.repeat(5)}"a":{}}`],
  ['1m30s', '1.5s', '0'], ['a-b=1,a_b=2,url=3', 'a=,'.repeat(21)], ['größer 数据库 🔥']];
fields.forEach((list, part) => list.forEach((text, k) =>
  put('query', `part-${part}-${k}`, Buffer.concat([Buffer.from([part]), Buffer.from(text)]))));

// ---- sequences: any bytes are one ----
let random = 1n;
for (let k = 0; k < 32; k++)
  put('group', `random-${k}`, Buffer.from(Array.from({ length: 64 + 40 * k }, () => {
    random = (random * 6364136223846793005n + 1442695040888963407n) & 0xffffffffffffffffn;
    return Number(random >> 56n);
  })));

// ---- questions of HAProxy, and by DNS: each over TCP and over UDP ----
put('asks', 'haproxy', '\0default bff-1\n');
put('asks', 'haproxy-number', '\x000 bff-3\n');
for (const [name, type] of [['default.glbp', 1], ['default.glbp', 28], ['default.glbp', 33],
  ['default.glbp', 16], ['default.glbp', 255], ['bff-2.default.glbp', 1], ['glbp', 6], ['a.test', 1],
  ['glbp', 2], ['ns.glbp', 1], ['_http._tcp.default.glbp', 33], ['fra.default.glbp', 1]]) {
  const labels = name.split('.').flatMap((label) => [label.length, ...Buffer.from(label)]);
  const question = [0, 7, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, ...labels, 0, 0, type, 0, 1];
  put('asks', `${name}-${type}-tcp`, Buffer.from([1, 0, question.length, ...question]));
  put('asks', `${name}-${type}-udp`, Buffer.from([2, ...question]));
  const edns = Buffer.from([6, ...question, 0, 0, 41, 16, 0, 0, 0, 128, 0, 0, 0]);
  edns[12] = 1; // one additional record
  put('asks', `${name}-${type}-edns-cname`, edns);
}
// Each type of record four times in each section. The mutator in responder_mutate.c also gives them data.
for (const type of [...Array(264).keys(), 32768, 32769]) {
  const question = Buffer.concat([Buffer.from([0]), be(type, 2), be(1, 2)]);
  const empty = Buffer.concat([question, Buffer.alloc(6)]);
  put('asks', `repeated-${type}`,
    Buffer.concat([Buffer.from([2, 0, 7, 1, 0, 0, 4, 0, 4, 0, 4, 0, 4]), ...Array(4).fill(question), ...Array(12).fill(empty)]));
}
put('asks', 'hurried', Buffer.from([3, 0, 7, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, 4, 103, 108, 98, 112, 0, 0, 1, 0, 1]));

// ---- what doctor reads of a web page ----
for (const table of ['policies', 'pages'])
  for (const [i, { policy, html }] of JSON.parse(readFileSync(join(GOLDEN, `../unit/doctor/${table}.json`), 'utf8')).entries())
    put('page', `${table}-${i}`, policy ?? html);

// ---- what glbpd-setup reads: the output of nginx -T, for a site that includes one of our nginx files ----
const NGINX = join(GOLDEN, '../../deploy/install/nginx');
for (const name of readdirSync(NGINX).filter((file) => file.endsWith('.conf'))) {
  put('nginx', name, `# configuration file /etc/nginx/nginx.conf:
http { server { listen 443 ssl; server_name shop.example.com; include ${name}; } }

# configuration file /etc/nginx/${name}:
${readFileSync(join(NGINX, name), 'utf8')}`);
}

// ---- the forwarder ----
const fromHex = (text) => Buffer.from(text.replaceAll(' ', ''), 'hex');
put('arp', 'announcement', fromHex('0001 0800 06 04 0001 020000000001 0a000065 66a3e08900b1 0a000065'));
put('ndp', 'announcement', fromHex('88000000 20000000 fd000000000000000000000000000101 0201020000000001 fd0166a3e08900b1'));
for (const type of [1, 2, 14, 253]) { // each option that the forwarder reads, and one that it skips
  put('ndp', `repeated-${type}`, Buffer.concat([fromHex('88000000 20000000 fd000000000000000000000000000101'),
    ...Array(5).fill(Buffer.from([type, 1, 2, 0, 0, 0, 0, 1]))]));
}
const SYN = 'c0000050 00000001 00000000 5002ffff 00000000';
put('segment', 'ipv4', fromHex(`45000028 00000000 01060000 0a000001 0a000065 ${SYN}`));
put('segment', 'ipv6', fromHex(`60000000 00140601 fd000000000000000000000000000001 fd000000000000000000000000000101 ${SYN}`));
put('segment', 'mapped', fromHex(`60000000 00140601 fd000000000000000000000000000001 00000000000000000000ffff0a000065 ${SYN}`));
put('roster', 'three', JSON.stringify({ node: 'h1', current: true, quorate: true,
  hold_ms: 1000, load_balancing: 0, recovery_ms: 1250, hang_grace_ms: 75000, hosts: [1, 2, 3].map((slot) => (
    { node: `h${slot}`, label: 'fwd=1', slot, address: `10.0.0.${slot}`, state: slot, weight: slot === 1 ? 100 : 0, closing: false,
      failure: 0, hung: false, entry_flags: 0, agent_live: true, agent_left: false, direct: true, age_ms: 0 })) }));
put('control', 'forward', JSON.stringify({ cmd: 'forward', group: 'web', report: { warnings: ['text'], addresses: [
  { address: '10.0.0.101', holder: 'h1', local: true, reason: 'home', since_ms: 1, moves: 0 }] } }));
