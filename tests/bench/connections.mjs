#!/usr/bin/env node
// Memory and CPU time for many open connections, compared with nginx serving the same body.
//
//   tests/bench/connections.mjs [--connections 10000] [--most 100000] [--only idle,tls,streams,most]
//
//   --most   connections in the last case; lowered to what the limit on open files allows
//   GLBPD    the agent to measure (default build/release/bin/glbpd)
//
// Each connection makes one request and stays open. nginx allocates its connection table at startup, so its growth is
// counted from an nginx with a minimal table. It has no event streams, so those are compared with its idle connections.
// Kernel memory is not counted.
import '../support/script.mjs';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import net from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import tls from 'node:tls';
import { parseArgs } from 'node:util';
import { makeCertificate } from '../support/cluster/certificate.mjs';
import { GLBPD } from '../support/cluster/cluster.mjs';
import { killAll, Process } from '../support/cluster/process.mjs';
import { sleep } from '../support/cluster/sh.mjs';
import { nginxTempPaths } from '../support/nginx.mjs';
import { useServers } from '../support/servers.mjs';
import { startSingleAgent } from '../support/single-agent.mjs';
import { until } from '../support/wait.mjs';
import { printTable } from './cells.mjs';

useServers('nginx');

const { values: options } = parseArgs({ options: {
  connections: { type: 'string', default: '10000' },
  most: { type: 'string', default: '100000' },
  only: { type: 'string', default: 'idle,tls,streams,most' },
} });
// The agent reserves some descriptors, keeps a ninth of the rest for short requests, and evicts idle connections
// above 7/8 of its limit.
const files = Number(/^Max open files +\d+ +(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))[1]);
const possible = Math.floor((files - 560) * 8 / 9 * 7 / 8 / 1000) * 1000;
const count = Number(options.connections);
const CASES = {
  idle: { what: 'idle', n: count },
  tls: { what: 'idle, TLS 1.3', n: count, secure: true },
  streams: { what: 'event streams', n: count, path: '/events/web' },
  most: { what: 'idle', n: Math.min(Number(options.most), possible) },
};
const FIGURES = {
  growth: 'memory for the connections (MiB)',
  resident: 'memory of the whole process (MiB)',
  cpu: 'CPU time to open one and respond (µs)',
};

const dir = mkdtempSync(join(tmpdir(), 'glbp-connections-'));
process.on('exit', () => {
  killAll();
  rmSync(dir, { recursive: true, force: true });
}).on('SIGINT', () => process.exit(130));
const { cert: certificate, key } = makeCertificate(join(dir, 'tls'), 'localhost');
const secureContext = tls.createSecureContext();

/** Resident memory in MiB, and CPU time so far in µs. */
function usage({ pid }) {
  const read = (path) => readFileSync(`/proc/${pid}/${path}`, 'utf8');
  return {
    resident: /^VmRSS:\s+(\d+)/m.exec(read('status'))[1] / 1024,
    cpu: readdirSync(`/proc/${pid}/task`).reduce((sum, task) => sum + parseInt(read(`task/${task}/schedstat`), 10) / 1000, 0),
  };
}

async function startNginx({ host, port, pool }, connections, secure) {
  const file = join(dir, 'nginx.conf');
  rmSync(`${file}.pid`, { force: true });
  writeFileSync(file, `daemon off; master_process off; pid ${file}.pid; events { worker_connections ${connections}; }
    http { access_log off; keepalive_timeout 1h; ${nginxTempPaths(dir)}
      server { listen ${host}:${port} ${secure ? 'ssl' : ''}; return 200 '${pool}';
        ${secure ? `ssl_protocols TLSv1.3; ssl_certificate ${certificate}; ssl_certificate_key ${key};` : ''} } }`);
  const nginx = new Process(['nginx', '-e', 'stderr', '-c', file], { log: `${file}.log` });
  await until('nginx to start', () => {
    if (nginx.exit) throw new Error(nginx.text());
    return existsSync(`${file}.pid`);
  });
  await sleep(500); // its memory must have settled before it is measured
  return nginx;
}

/** Opens the connections, measures the server and stops it. */
async function measure(server, { host, port }, { n, secure, path = '/pool' }) {
  const before = usage(server);
  const sockets = [];
  await Promise.all(Array.from({ length: 20 }, async () => {
    while (sockets.length < n) {
      const localAddress = `127.0.1.${1 + Math.floor(sockets.length / 5000)}`; // one address has too few ports
      const socket = (secure ? tls : net).connect({ host, port, localAddress, secureContext, rejectUnauthorized: false });
      sockets.push(socket);
      socket.write(`GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`);
      const [data] = await once(socket, 'data');
      if (!data.includes('HTTP/1.1 200')) throw new Error(String(data));
    }
  }));
  await sleep(500);
  const after = usage(server);
  if (sockets.some((socket) => socket.destroyed)) throw new Error(`the server closed connections\n${server.text()}`);
  await server.end();
  for (const socket of sockets) socket.destroy();
  return { resident: after.resident, growth: after.resident - before.resident, cpu: (after.cpu - before.cpu) / n };
}

async function compare(load) {
  const connections = Math.ceil(load.n * 8 / 7) + 8;
  const started = await startSingleAgent(GLBPD, dir, {
    limits: { connections, streams: connections, idle_ms: 3600000 }, ...(load.secure && { tls: { certificate, key } }) });
  const ours = await measure(started.agent, started, load);
  const minimal = await startNginx(started, 8, load.secure);
  const base = usage(minimal).resident;
  await minimal.end();
  // nginx evicts idle connections above 15/16 of its table.
  const theirs = await measure(await startNginx(started, Math.ceil(load.n * 16 / 15) + 8, load.secure), started, load);
  theirs.growth = theirs.resident - base;
  return Object.entries(FIGURES).map(([name, title]) =>
    [`${load.n.toLocaleString('en')} ${load.what}`, title, ours[name].toFixed(1), theirs[name].toFixed(1), (ours[name] / theirs[name]).toFixed(2)]);
}

const rows = [];
for (const name of options.only.split(',')) {
  if (!CASES[name]) throw new Error(`--only: no case "${name}"; choose from ${Object.keys(CASES).join(', ')}`);
  rows.push(...await compare(CASES[name]));
}
printTable(['connections', 'figure', 'glbpd', 'nginx', 'ratio to nginx'], rows, 2);
