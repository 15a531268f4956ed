// Runs a route of docs/health.md as a gateway, with an agent and the client. To be run under browser/isolate.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { buildSync } from 'esbuild';
import { Process } from './cluster/process.mjs';
import { sleep } from './cluster/sh.mjs';
import { readPage } from './markdown.mjs';
import { until } from './wait.mjs';

const { GLBPD, SITE_DIR } = process.env;
const START_MS = 60000;
/** Three times what the default check needs to change its state. */
const SETTLE_MS = 4000;
const path = (relative) => fileURLToPath(new URL(relative, import.meta.url));
const page = readPage('docs/health.md');
let nextPort = 21000;

const client = join(SITE_DIR, 'client.mjs');
buildSync({ entryPoints: [path('../../client/src/index.ts')], outfile: client, bundle: true, format: 'esm' });
const { createGlbp } = await import(client);

/** A framework's section: its route, the file that the route's first line names, and a lookup of the code in its prose. */
export function section(framework) {
  const part = page.section(framework);
  const [route] = part.codes();
  const advice = (text) => part.spans.find((span) => span.includes(text)) ?? assert.fail(`${part.name} has no code with "${text}"`);
  return { route, file: /^\/\/ (\S+)/.exec(route)?.[1], advice };
}

/** The source of the function that the page leaves to its reader. It returns both plain values and promises, since a route must take either. */
export const IS_READY = `
import { existsSync } from 'node:fs'
function isReady() {
  if (existsSync(process.env.UNREADY_FILE + '.throws')) return Promise.reject(new Error('no database'))
  return existsSync(process.env.UNREADY_FILE) ? Promise.resolve(false) : true
}
`;

/** Starts `node script`, which listens on $PORT, and waits until it has logged `started`. */
export async function startGateway(t, script, { origin = 'http://127.0.0.1', env = {}, started = /listening/i } = {}) {
  const port = nextPort++;
  const unready = join(SITE_DIR, `${port}.unready`);
  const server = new Process([process.execPath, script],
    { log: join(SITE_DIR, `${port}.log`), env: { PORT: port, UNREADY_FILE: unready, ...env } });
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
    kill,
    log: () => server.text(),
    setReady: (ready) => setFlag(unready, !ready),
    setThrowing: (throws) => setFlag(`${unready}.throws`, throws),
  };
}

/** Starts an agent for the gateway at `url`. Without `checks` it uses the default check. */
export async function startAgent(t, url, { program = GLBPD, checks } = {}) {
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
  const agent = new Process([program, '-c', join(dir, 'gateway.json')], { log: join(dir, 'agent.log') });
  t.after(() => agent.end());
  const state = () => fetch(`http://${admin}/pool/web`).then((response) => response.json())
    .then(({ gateways: [{ weight }] }) => (weight > 0 ? 'in' : 'out')).catch(() => undefined);
  const becomes = (expected) => until(`the gateway is ${expected} (${agent.log})`, async () => (await state()) === expected, START_MS);
  return {
    becomes,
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

/** Healthy is in, 503 is out, healthy is in again, and killed is out. An error of isReady() gives 503 too, and is logged. */
export async function assertFollowsHealth(t, gateway, { checks, probe } = {}) {
  const agent = await startAgent(t, gateway.url, { checks });
  const bothFind = (expected) => Promise.all([agent.becomes(expected), clientFinds(gateway.url, expected, probe)]);
  await bothFind('in');
  gateway.setReady(false);
  await bothFind('out');
  gateway.setThrowing(true);
  gateway.setReady(true);
  assert.equal((await fetch(gateway.url + (probe?.path ?? '/health'))).status, 503);
  await until('the error is logged', () => gateway.log().includes('Error: no database'));
  gateway.setThrowing(false);
  await bothFind('in');
  await gateway.kill();
  await bothFind('out');
}
