// Descriptors run out, or the log's pipe, the disk or the name server hangs. The agent says so
// where it still can, goes on, and recovers without a restart.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { closeSync, constants, mkdirSync, openSync, readdirSync, readFileSync, rmSync,
  writeSync } from 'node:fs';
import { join } from 'node:path';
import { RELEASE } from '../../support/cluster/cluster.mjs';
import { converged } from '../../support/cluster/predicates.mjs';
import { Process } from '../../support/cluster/process.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { ip4, restUse } from '../../support/cluster/net.mjs';
import { now, run, sleep } from '../../support/cluster/sh.mjs';
import { until } from '../../support/wait.mjs';

const PATIENCE_MS = 20000;

const says = (host, text) => until(`"${text}" in the log of ${host.name}`,
  () => host.agentLog().includes(text));
const fifo = (path) => run('mkfifo', ['-m', '600', path]);
const limit = (pid, soft) => run('prlimit', ['--pid', String(pid), `--nofile=${soft}:`]);
const softLimit = (pid) =>
  /Max open files\s+(\d+)/.exec(readFileSync(`/proc/${pid}/limits`, 'utf8'))[1];
const leads = (cluster, { name }) =>
  cluster.timeline.world().get(name).status.d?.groups[0].state === 'Active';

clusterTest('no descriptor is left: the AVG goes on, clients and checks wait',
  { n: 3 }, async (cluster) => {
    const host = cluster.avg();
    const { pid } = host.agent;
    const before = softLimit(pid);
    const descriptors = readdirSync(`/proc/${pid}/fd`).map(Number);
    const at = now();
    limit(pid, 3); // every number that is free is beyond it
    await sleep(3000);
    // It leads on, and its gateway serves: a check that finds no descriptor has no verdict.
    const [peer] = cluster.others(host);
    assert.equal((await peer.status()).groups[0].avg, host.name);
    const { gateways } = await peer.json('/pool', 8080);
    assert.deepEqual(gateways.map(({ weight }) => weight), cluster.hosts.map(() => 100));
    assert.equal(host.agent.exit, null);
    assert.notEqual(host.ctl('version').status, 0);
    limit(pid, before);
    await cluster.until(at, converged(cluster.names), { timeout: PATIENCE_MS, stable: 500,
      what: 'all as before' });
    await until('glbpctl is answered', () => host.ctl('version').status === 0);
    await until('HTTP is answered', async () => (await host.get('/pool')).code === 200);
    const after = readdirSync(`/proc/${pid}/fd`).length;
    assert.ok(after <= descriptors.length + 8, `${descriptors.length} before, ${after} now`);
  });

clusterTest("no descriptor is left: HAProxy's agent check waits without using the CPU",
  { n: 1, patch(config) { config.http.haproxy_agent = '127.0.0.1:5555'; } }, async (cluster) => {
    const [host] = cluster.hosts;
    const { pid } = host.agent;
    const before = softLimit(pid);
    limit(pid, 3);
    const script = "net.connect(5555, '127.0.0.1', () => console.log('connected')).on('data', () => console.log('answered')).write('shop bff-1\\n')";
    const client = new Process(host.argv(['node', '-e', script]), { log: join(host.dir, 'client.log') });
    cluster.tools.push(client);
    await until('the connection', () => client.text().includes('connected'));

    const usedMs = restUse(pid).cpu_ms;
    await sleep(3000);
    const spentMs = restUse(pid).cpu_ms - usedMs;
    assert.doesNotMatch(client.text(), /answered/);
    limit(pid, before);
    assert.ok(spentMs < 300, `${spentMs} ms of CPU time`);
    await until('the response', () => client.text().includes('answered'));
  });

/** Writes to a FIFO until it takes no more. Returns the number of bytes. */
function fillPipe(path) {
  const filler = openSync(path, constants.O_WRONLY | constants.O_NONBLOCK);
  let filled = 0;
  try {
    for (const bytes = Buffer.alloc(4096, '.'); ;) filled += writeSync(filler, bytes);
  } catch (error) {
    assert.equal(error.code, 'EAGAIN');
  }
  closeSync(filler);
  return filled;
}

clusterTest('a log that nobody reads stops no agent, and comes when it is read',
  { n: 2, started: false }, async (cluster) => {
    const [host, other] = cluster.hosts;
    const path = join(host.dir, 'log.fifo');
    fifo(path);
    // Full from the first line on: the reader reads nothing.
    const reader = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
    const filled = fillPipe(path);
    host.wrap = ['sh', '-c', 'exec "$@" 2>"$0"', path];
    const at = now();
    host.startAgent();
    other.startAgent();
    await cluster.until(at, converged(cluster.names), { timeout: PATIENCE_MS, what: 'both' });
    for (let i = 0; i < 3; i++)
      for (const what of ['drain', 'undrain']) assert.equal(host.ctl(what, 'web').status, 0);
    assert.equal((await host.get('/pool')).code, 200);
    // Now somebody reads.
    const cat = new Process(['cat', path], { log: join(host.dir, 'read.log') });
    await until('the lines that waited', () => /STATECHANGE: web/.test(cat.text()));
    closeSync(reader); // not before cat has it open: a pipe without a reader takes nothing
    assert.ok(cat.text().length > filled);
    assert.equal(host.ctl('drain', 'web').status, 0);
    await until('new lines', () => (cat.text().match(/command drain web/g) ?? []).length >= 4);
    host.ctl('undrain', 'web');
    await host.agent.end();
    host.agent = null;
    cat.kill('SIGKILL');
  });

clusterTest('a reader of the log that is stopped stops no agent', { n: 2, started: false },
  async (cluster) => {
    const [host] = cluster.hosts;
    const path = join(host.dir, 'log.fifo');
    fifo(path);
    const cat = new Process(['cat', path], { log: join(host.dir, 'read.log') });
    host.wrap = ['sh', '-c', 'exec "$@" 2>"$0"', path];
    const at = now();
    for (const each of cluster.hosts) each.startAgent();
    await cluster.until(at, converged(cluster.names), { timeout: PATIENCE_MS, what: 'both' });
    cat.kill('SIGSTOP');
    await until('the reader to stop', () => /^State:\s+T/m.test(readFileSync(`/proc/${cat.pid}/status`, 'utf8')));
    fillPipe(path); // or it would have room for all of the agent's lines
    const stopped = now();
    for (let i = 0; i < 10; i++)
      for (const what of ['drain', 'undrain']) assert.equal(host.ctl(what, 'web').status, 0);
    await cluster.until(stopped, converged(cluster.names), { timeout: PATIENCE_MS, stable: 1000,
      what: 'both, while it is stopped' });
    cat.kill('SIGCONT');
    await until('all lines', () =>
      (cat.text().match(/command undrain web/g) ?? []).length === 10);
    await host.agent.end();
    host.agent = null;
    cat.kill('SIGKILL');
  });

clusterTest('a disk that hangs: the agent says so, goes on, and writes when it answers',
  { n: 2, started: false }, async (cluster) => {
    const [host] = cluster.hosts;
    const dir = host.config.state_dir;
    const temp = join(dir, 'state.tmp');
    mkdirSync(dir, { mode: 0o750 });
    fifo(temp); // to open it for writing waits until somebody reads
    const at = now();
    for (const each of cluster.hosts) each.startAgent();
    await cluster.until(at, converged(cluster.names), { timeout: PATIENCE_MS, stable: 500,
      what: 'both, without a disk' });
    assert.equal(host.ctl('drain', 'web').status, 0);
    assert.equal(host.ctl('undrain', 'web').status, 0);
    const cat = spawn('cat', [temp], { stdio: 'ignore' });
    await says(host, 'cannot be written'); // a FIFO is no file: fsync() says so
    rmSync(temp, { force: true });
    await says(host, 'is writable again');
    cat.kill('SIGKILL');
    assert.ok(readFileSync(join(dir, 'state')).subarray(0, 4).equals(Buffer.from('GLBS')));
  });

clusterTest('a disk that is full: the agent says so once, and writes when there is room', { n: 1,
  started: false }, async (cluster) => {
  const [host] = cluster.hosts;
  mkdirSync(host.config.state_dir, { mode: 0o750 });
  // The mount is in the agent's own namespace, reached by /proc.
  host.wrap = ['unshare', '--mount', 'sh', '-c', 'mount -t tmpfs -o size=16k,mode=700 none "$0" && '
    + 'dd if=/dev/zero of="$0"/filler bs=4k count=8 2>/dev/null; exec "$@"', host.config.state_dir];
  host.startAgent();
  await says(host, 'cannot be written: No space left');
  await until('it leads', () => leads(cluster, host));
  await until('the failure is counted', async () =>
    (await host.status()).counters.state_failures > 0);
  rmSync(`/proc/${host.agent.pid}/root${host.config.state_dir}/filler`);
  await says(host, 'is writable again');
  assert.equal(host.agentLog().match(/cannot be written/g).length, 1);
  await until('the write is counted', async () =>
    (await host.status()).counters.state_writes > 0);
});

clusterTest('a name server that never answers: the agent leads alone, stops at once, and finds the '
  + 'others when it does', { n: 2, spare: 1, started: false,
  patch(config) {
    config.transport = { listen: '0.0.0.0:3222', peers: ['agents.test'] };
  } }, async (cluster, t) => {
  const [first, second] = cluster.hosts;
  const dns = cluster.tool(3, 'dns.mjs', [ip4(3)]);
  await dns.ask({ names: null });
  const at = now();
  for (const host of cluster.hosts) {
    host.resolveBy(ip4(3));
    host.startAgent();
  }
  await until('each leads alone', () => cluster.hosts.every((host) => leads(cluster, host)), PATIENCE_MS);
  t.diagnostic(`alone after ${Math.round(now() - at)} ms`);
  await says(first, 'agents.test');
  // One that is waiting for an answer ends all the same.
  const begun = now();
  first.expectExit = true;
  const exit = await first.agent.end(PATIENCE_MS);
  assert.equal(exit.code, 0);
  t.diagnostic(`ended after ${Math.round(now() - begun)} ms`);
  assert.ok(now() - begun < 9000, 'it waited for the name server');
  first.expectExit = false;
  first.startAgent();
  await dns.ask({ names: { 'agents.test': [first, second].map(({ i }) => ip4(i)) } });
  await cluster.until(now(), converged(cluster.names), { timeout: 60000, what: 'both' });
});

clusterTest('SIGTERM ends an agent with 64 groups of 64 checks', { n: 1, started: false, patch(config) {
  const checks = Array.from({ length: 64 }, (_, k) =>
    ({ name: `check-${k}`, url: 'http://127.0.0.1:3000/health' }));
  config.groups = Array.from({ length: 64 }, (_, id) =>
    ({ name: `group-${id}`, id, url: `http://10.77.0.1:${3000 + id}`, checks }));
} }, async (cluster, t) => {
  const [host] = cluster.hosts;
  // The sanitizer build ends when a callback takes long, and with 4,096 checks it does.
  host.program = RELEASE;
  host.startAgent();
  await until('glbpctl is answered', () => host.ctl('version').status === 0,
    4 * PATIENCE_MS);
  await sleep(3000); // of 4096 checks a second
  const at = host.kill('SIGTERM');
  assert.deepEqual(await host.agent.exited, { code: 0, signal: null });
  t.diagnostic(`ended after ${Math.round(now() - at)} ms`);
  assert.ok(now() - at < 2 * PATIENCE_MS);
});
