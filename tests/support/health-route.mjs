// Runs the code of docs/health.md as a gateway, with an agent and the client. To be run under browser/isolate.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { buildSync } from 'esbuild';
import { Process } from './cluster/process.mjs';
import { sleep } from './cluster/sh.mjs';
import { until } from './wait.mjs';

const { GLBPD, SITE_DIR } = process.env;
const START_MS = 60000;
/** Three times what the default check needs to change its state. */
const SETTLE_MS = 4000;
const SHARED_MS = 200;
const path = (relative) => fileURLToPath(new URL(relative, import.meta.url));
let nextPort = 21000;

/** The working tree's client, as one module. */
export const CLIENT_FILE = join(SITE_DIR, 'client.mjs');
buildSync({ entryPoints: [path('../../client/src/index.ts')], outfile: CLIENT_FILE, bundle: true, format: 'esm' });
export const { createGlbp } = await import(CLIENT_FILE);

/** The file that a block's first line names. */
export const fileOf = (code) => /^\/\/ (\S+)/.exec(code)[1];

/** The source of what the page leaves to its reader. `ready` returns both plain values and promises, since the entry must take either. */
export const SITE_AND_READY = `
import { existsSync, readFileSync as readFlag, rmSync } from 'node:fs'
const site = process.env.SITE ?? 'https://shop.example.com'
function ready() {
  console.log('ready runs')
  const next = process.env.UNREADY_FILE + '.next'
  if (existsSync(next)) {
    const fault = readFlag(next, 'utf8')
    rmSync(next)
    if (fault === 'never ends') return new Promise(() => {})
    throw new Error('one query failed')
  }
  if (existsSync(process.env.UNREADY_FILE + '.throws')) return Promise.reject(new Error('no database'))
  return existsSync(process.env.UNREADY_FILE) ? Promise.resolve(false) : true
}
`;

/** Starts `node script`, which listens on $PORT, and waits until it has logged `started`. */
export async function startGateway(t, script, { origin = 'http://127.0.0.1', env = {}, started = /listening/i, runtime = process.execPath } = {}) {
  const port = nextPort++;
  const unready = join(SITE_DIR, `${port}.unready`);
  const wholeEnv = { PORT: port, UNREADY_FILE: unready, ...env };
  const server = new Process([runtime, script], { log: join(SITE_DIR, `${port}.log`), env: wholeEnv });
  const kill = () => {
    server.kill('SIGKILL');
    return server.exited;
  };
  t.after(kill);
  await until(`${script} starts`, () => {
    assert.ok(!server.exit, server.text());
    return started.test(server.text());
  }, START_MS);
  const setFlag = (file, isSet) => (isSet ? writeFileSync(file, '') : rmSync(file));
  return {
    url: `${origin}:${port}`,
    process: server,
    script,
    env: wholeEnv,
    kill,
    log: () => server.text(),
    setReady: (ready) => setFlag(unready, !ready),
    setThrowing: (throws) => setFlag(`${unready}.throws`, throws),
    runs: () => server.text().match(/^ready runs$/gm)?.length ?? 0,
    /** Resolves once a single run of ready() has met the fault, which is "fails" or "never ends". */
    spoilNextRun(fault) {
      writeFileSync(`${unready}.new`, fault);
      renameSync(`${unready}.new`, `${unready}.next`);
      return until(`a run ${fault}`, () => !existsSync(`${unready}.next`));
    },
  };
}

/** Starts an agent for the gateway at `url`. Without `checks` it uses the default check. */
export async function startAgent(t, url, { checks } = {}) {
  const dir = mkdtempSync(join(SITE_DIR, 'agent-'));
  const [address, admin] = [nextPort++, nextPort++].map((port) => `127.0.0.1:${port}`);
  writeFileSync(join(dir, 'gateway.json'), JSON.stringify({
    node: 'bff-1',
    state_dir: '',
    control: '',
    transport: { listen: address, peers: [address] },
    http: { listen: address, admin_listen: admin },
    groups: [{ name: 'web', url, checks }],
  }));
  const agent = new Process([GLBPD, '-c', join(dir, 'gateway.json')], { log: join(dir, 'agent.log') });
  t.after(() => agent.end());
  const state = () => fetch(`http://${admin}/pool/web`).then((response) => response.json())
    .then(({ gateways: [{ weight }] }) => (weight > 0 ? 'in' : 'out')).catch(() => undefined);
  const becomes = (expected) => until(`the gateway is ${expected} (${agent.log})`, async () => (await state()) === expected, START_MS);
  return {
    becomes,
    outages: () => agent.text().match(/Up -> Down/g)?.length ?? 0,
    async stays(expected) {
      await becomes(expected);
      await sleep(SETTLE_MS);
      assert.equal(await state(), expected);
    },
  };
}

/** Resolves once a new client, from its own probes alone, has the gateway `expected` ("in" or "out") beside a healthy one. */
export async function clientFinds(url, expected, probe = {}) {
  const other = createServer((_request, response) => response.end());
  await once(other.listen(0, '127.0.0.1'), 'listening');
  const glbp = createGlbp({ gateways: [url, `http://127.0.0.1:${other.address().port}`], sharedSessions: true, probe });
  glbp.start();
  try {
    await until(`the client finds ${url} ${expected}`, () => {
      const { health, latency, eligible } = glbp.explain().find((gateway) => gateway.url === url);
      return expected === 'in' ? eligible && latency !== null : !eligible && ['failing', 'dead'].includes(health);
    }, START_MS);
  } finally {
    glbp.stop();
    other.close();
    other.closeAllConnections();
  }
}

/** Sends many probes, and compares the runs of ready() with the time that they took. */
async function assertSharesRuns(gateway, url) {
  const [startedAt, runsBefore] = [performance.now(), gateway.runs()];
  for (let burst = 0; burst < 10; burst++) {
    const responses = await Promise.all(Array.from({ length: 10 }, () => fetch(url, { method: 'HEAD' })));
    for (const { status } of responses) assert.equal(status, 200);
  }
  const [runs, elapsedMs] = [gateway.runs() - runsBefore, performance.now() - startedAt];
  assert.ok(runs >= 1 && runs <= 1 + elapsedMs / SHARED_MS, `100 probes in ${elapsedMs} ms caused ${runs} runs`);
}

/** A run that fails, or never ends, concerns no request after its 200 ms. */
async function assertForgetsBadRun(gateway, url, fault) {
  // A timer can fire a millisecond early.
  const sharingEnds = () => sleep(SHARED_MS + 5);
  const status = () => fetch(url, { signal: AbortSignal.timeout(START_MS) }).then((response) => response.status, String);
  await sharingEnds();
  const spoiled = gateway.spoilNextRun(fault);
  const first = status();
  await spoiled;
  await sharingEnds();
  assert.equal(await status(), 200, `after a run that ${fault}`);
  if (fault === 'fails') assert.equal(await first, 503);
}

/**
 * Healthy is in, 503 is out, healthy is in again, and killed is out. An error of ready() gives 503 too, and is logged.
 * Requests share its runs, but only briefly.
 */
export async function assertFollowsHealth(t, gateway, { checks, probe } = {}) {
  const url = gateway.url + (probe?.path ?? '/health');
  await assertSharesRuns(gateway, url);
  for (const fault of ['fails', 'never ends']) await assertForgetsBadRun(gateway, url, fault);

  const agent = await startAgent(t, gateway.url, { checks });
  const bothFind = (expected) => Promise.all([agent.becomes(expected), clientFinds(gateway.url, expected, probe)]);
  await bothFind('in');
  gateway.setReady(false);
  await bothFind('out');
  gateway.setThrowing(true);
  gateway.setReady(true);
  await until('the error is logged', () => /error: no database/i.test(gateway.log()));
  assert.equal((await fetch(url)).status, 503);
  gateway.setThrowing(false);
  await bothFind('in');
  await gateway.kill();
  await bothFind('out');
}
