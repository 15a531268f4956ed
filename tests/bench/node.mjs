#!/usr/bin/env node
// The CPU time of an Express request with glbp-client/node, as a ratio to plain Express in the same run.
// The route only returns a constant, and every request comes from the site's page, so a real app has a lower ratio.
// `tests/run setup:health` installs what it needs.
//
//   tests/bench/node.mjs [--runs 7] [--requests 10000]
import '../support/script.mjs';
import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { Agent, get } from 'node:http';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { installNodeEntry } from '../support/node-entry.mjs';
import { median } from './stats.mjs';

const { values: options } = parseArgs({ options: { runs: { type: 'string', default: '7' }, requests: { type: 'string', default: '10000' } } });
const SITE = 'https://shop.example.com';
const VARIANTS = { plain: 'Express alone', entry: 'with `glbpGateway()`', cors: 'with the package `cors`' };
const CONNECTIONS = { 'a connection for each request, as from nginx': false, 'keep-alive': true };
const WARM_UP = 5000;
/** The variants take turns after this many requests, so that all meet the same load of the machine. */
const TURN = 100;
const AT_ONCE = 4;

async function startBff(file, variant, keepAlive) {
  const child = fork(file, [variant], { env: { NODE_ENV: 'production' } });
  const [port] = await once(child, 'message');
  const agent = new Agent({ keepAlive, maxFreeSockets: AT_ONCE });
  async function send(count) {
    for (let sent = 0; sent < count; sent++) {
      const [response] = await once(get({ host: '127.0.0.1', port, path: '/api/orders', agent, headers: { origin: SITE } }), 'response');
      assert.deepEqual([response.statusCode, response.headers['access-control-allow-origin']], [200, variant === 'plain' ? undefined : SITE]);
      await once(response.resume(), 'end');
    }
  }
  return {
    takeTurn: () => Promise.all(Array.from({ length: AT_ONCE }, () => send(TURN / AT_ONCE))),
    async cpuUs() {
      child.send('');
      const [{ user, system }] = await once(child, 'message');
      return user + system;
    },
    stop: () => child.disconnect(),
  };
}

/** Resolves with each variant's microseconds for a request. Each run has new processes, because V8 optimizes each differently. */
async function measure(file, keepAlive) {
  const bffs = await Promise.all(Object.keys(VARIANTS).map((variant) => startBff(file, variant, keepAlive)));
  async function cpuAfter(turns) {
    for (let turn = 0; turn < turns; turn++)
      for (const index of bffs.keys()) await bffs[(turn + index) % bffs.length].takeTurn();
    return Promise.all(bffs.map((bff) => bff.cpuUs()));
  }
  const turns = Math.ceil(options.requests / TURN);
  const [before, after] = [await cpuAfter(WARM_UP / TURN), await cpuAfter(turns)];
  for (const bff of bffs) bff.stop();
  return after.map((us, index) => (us - before[index]) / (turns * TURN));
}

const dir = mkdtempSync(join(tmpdir(), 'glbp-bench-'));
try {
  installNodeEntry(dir, resolve('tests/system/setup/node_modules'));
  copyFileSync('tests/bench/node/bff.mjs', join(dir, 'bff.mjs'));
  const [, ...compared] = Object.values(VARIANTS);
  const times = [];
  console.log(`| connections | ${compared.join(' | ')} |\n| --- |${' ---: |'.repeat(compared.length)}`);
  for (const [connections, keepAlive] of Object.entries(CONNECTIONS)) {
    const runs = [];
    while (runs.length < options.runs) runs.push(await measure(join(dir, 'bff.mjs'), keepAlive));
    const cells = compared.map((_, index) => {
      const ratios = runs.map((run) => run[index + 1] / run[0]);
      const [middle, least, most] = [median(ratios), Math.min(...ratios), Math.max(...ratios)].map((ratio) => ratio.toFixed(2));
      return `${middle} (${least} to ${most})`;
    });
    console.log(`| ${connections} | ${cells.join(' | ')} |`);
    times.push(`${connections}: ${Object.values(VARIANTS).map((name, index) => `${median(runs.map((run) => run[index])).toFixed(0)} µs ${name}`).join(', ')}`);
  }
  console.log(`\n${times.join('\n')}`);
} finally {
  rmSync(dir, { recursive: true });
}
