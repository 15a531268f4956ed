// What the benchmark adds to the manual's BFF: a route that takes time, a WebSocket, and a graceful exit.
import { openSync, writeSync } from 'node:fs';
import { WebSocketServer } from 'ws';
import { now } from '../../support/cluster/sh.mjs';
import { createWorkers } from './workers.mjs';

const sentAtOf = (request) => Number(request.get('Sent-At') ?? now());

/** Every request blocks the event loop for `workMs`. */
function addBlockingWork(app, workMs, record) {
  const neverSet = new Int32Array(new SharedArrayBuffer(4));
  let doneAt = 0;
  app.all('/api/work/:id', (request, response) => {
    record(request);
    // The gap before a request that was already waiting counts as its work, or the capacity would depend on the machine's load.
    doneAt = Math.max(doneAt, sentAtOf(request)) + workMs;
    Atomics.wait(neverSet, 0, 0, doneAt - now());
    response.json({ pid: process.pid });
  });
}

/** Every request occupies a worker for the time in its URL. The other routes wait for a worker too, but take no time. */
function addWorkers(app, count, record) {
  const queue = createWorkers(count);
  app.all('/api/work/:id', (request, response) =>
    queue({ ms: Number(request.query.ms), onStart: () => record(request), onEnd: () => response.json({ pid: process.pid }) }));
  app.use((_request, _response, next) => queue({ ms: 0, onEnd: next }));
}

/**
 * To be called before the app's own routes.
 * @param {import('express').Express} app
 * @param {{ host: string, journalFile: string, workers?: number, workMs: number }} options
 */
export function addWork(app, { host, journalFile, workers, workMs }) {
  const journal = openSync(journalFile, 'a');
  function record(request) {
    const entry = { host, id: request.get('Request-Id') ?? request.params.id, method: request.method, sentAt: sentAtOf(request), startedAt: now() };
    writeSync(journal, `${JSON.stringify(entry)}\n`);
  }
  if (workers) addWorkers(app, workers, record);
  else addBlockingWork(app, workMs, record);
}

/** @param {import('node:http').Server} server */
export function addSocketAndExit(server) {
  const sockets = new WebSocketServer({ server, path: '/live' });
  process.on('SIGTERM', () => {
    for (const socket of sockets.clients) socket.close();
    server.close(() => process.exit(0));
  });
}
