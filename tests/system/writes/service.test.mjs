// When glbpctl handover reloads a real nginx, and when it must not.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { appendFileSync, chmodSync, copyFileSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { GLBPCTL } from '../../support/addresses/host.mjs';
import { ipv4, Site } from '../../support/addresses/site.mjs';
import { Process } from '../../support/cluster/process.mjs';
import { sleep } from '../../support/cluster/sh.mjs';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { SETUPS } from '../../support/experiments/writes.mjs';
import { BOOT_MS, startHosts } from '../../support/experiments/writes/shop.mjs';
import { eventually, until } from '../../support/wait.mjs';
import { conditionOf } from './lib/orders.mjs';

/** `drain --wait` is as short as it can be. */
const GROUP = { refresh_ms: 1000 };

/** The agent warns only about a state that has lasted for 4 s. */
const QUIET_MS = 6000;

/** Runs `body` with the first of two hosts. `beforeStart` gets that host too. */
function withHost(body, { beforeStart } = {}) {
  const options = { ...SETUPS.address, hosts: 2, addresses: ipv4(1), clients: [], services: [], location: 'proxy_read_timeout 10m;' };
  return Site.with({ ...options, group: GROUP }, async (site) => {
    const started = beforeStart?.(site.hosts[0]);
    startHosts(site);
    await started;
    await eventually(() => site.settled(), BOOT_MS);
    await body(site.hosts[0], site);
  });
}

const reloadsOf = (host) => host.log('handover').match(/nginx has reloaded/g)?.length ?? 0;
const stateOf = async (host) => (await host.status()).handover?.state;
const isInRotation = async (host) => (await host.status()).groups[0].gateways.some(({ node, weight }) => node === host.name && weight > 0);
const untilOut = (host) => until('the gateway is out of rotation', async () => !await isInRotation(host));

/** Resolves with what a successful `drain --wait` has printed. */
async function drain(host) {
  const { code, output } = await host.attempt(GLBPCTL, 'drain', 'all', '--wait');
  assert.equal(code, 0, output);
  return output;
}

function workersOf(host) {
  const { pid } = host.processes.nginx;
  return readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim().split(' ');
}

/** Like a WebSocket, a long request keeps its worker alive. */
async function holdWorker(t, host, name) {
  const argv = host.net.argv('curl', '-vk', '--noproxy', '*', '--http1.1', 'https://127.0.0.1/api/stream?wait=600000');
  const curl = new Process(argv, { log: join(host.dir, `${name}.log`) });
  t.after(() => curl.end());
  await until('the request has been sent', () => curl.text().includes('> GET'));
  // The BFF must have read it before its database fails. It has once it responds to a later request through nginx's only worker.
  await host.net.run('curl', '-sSfk', '--noproxy', '*', 'https://127.0.0.1/api/later');
  return curl;
}

describe('the handover service', SIDE_BY_SIDE, () => {
  test('a healthy system is never reloaded: not at boot, nor when an agent or the service restarts', () => withHost(async (host, site) => {
    const workers = site.hosts.map(workersOf);
    for (const service of ['handover', 'agent', 'forwarder']) {
      await host.restart(service);
      await site.settled();
    }
    await host.stop('handover', 'SIGKILL');
    host.start('handover');
    await Promise.all(site.hosts.map((each) => each.restart('agent')));
    await site.settled();
    await sleep(QUIET_MS);
    assert.deepEqual(site.hosts.map(workersOf), workers);
    for (const each of site.hosts) assert.doesNotMatch(each.log('agent') + each.log('handover'), /-4-HANDOVER|asking nginx|has reloaded/);
  }, {
    // Its BFF is slow to start, so the other gateway is in rotation first.
    async beforeStart(host) {
      host.setDatabase('fails');
      await eventually(async () => assert.ok((await host.status()).groups[0].gateways.some(({ weight }) => weight > 0)), BOOT_MS);
      await until('its check is down', () => conditionOf(host, 'check_down'));
      await sleep(1000);
      host.setDatabase();
    },
  }));

  test('drain --wait waits for one reload, but not for a long request', (t) => withHost(async (host) => {
    const [worker] = workersOf(host);
    const curl = await holdWorker(t, host, 'stream');
    assert.doesNotMatch(await drain(host), /warning/);
    assert.match(readFileSync(`/proc/${worker}/cmdline`, 'utf8'), /is shutting down/);
    assert.equal(curl.exit, null);
    assert.match(await host.ctl('status'), /Handover state is ready, old workers of nginx 1/);
    await eventually(() => assert.match(host.log('agent'), /-5-HANDOVER: .* has left the rotation; asking nginx to reload[^]*-5-HANDOVER: .* nginx has reloaded/));

    await host.restart('handover');
    await host.ctl('drain', 'all', '--wait'); // as glbpd-drain@ does, after the deploy command's own drain
    await host.stop('app', 'SIGKILL');
    await until('the check is down', () => conditionOf(host, 'check_down'));
    assert.equal(reloadsOf(host), 1);
    await curl.end();
  }));

  test('a stopped nginx neither blocks drain --wait nor raises a warning', () => withHost(async (host) => {
    await host.stop('nginx');
    await untilOut(host);
    await host.ctl('drain', 'all', '--wait=20');
    await sleep(QUIET_MS);
    assert.equal(await stateOf(host), 'no_nginx');
    assert.equal(await conditionOf(host, 'handover_failing'), undefined);
    host.start('nginx');
    await host.ctl('undrain', 'all', '--wait');
    assert.equal(await stateOf(host), 'ready');
  }));

  test('an nginx that is quitting does not block drain --wait either', (t) => withHost(async (host) => {
    const curl = await holdWorker(t, host, 'stream');
    host.processes.nginx.kill('SIGQUIT');
    await until('the service has noticed', async () => await stateOf(host) === 'no_nginx');
    await host.ctl('drain', 'all', '--wait=20');
    assert.equal(curl.exit, null);
    await curl.end();
    await host.processes.nginx.exited;
  }));

  test('drain --wait fails with the remedy if the reload does, and succeeds after it', () => withHost(async (host) => {
    appendFileSync(join(host.dir, 'nginx.conf'), 'no_such_directive;\n');
    const { code, output } = await host.attempt(GLBPCTL, 'drain', 'all', '--wait=12');
    assert.equal(code, 1);
    assert.match(output, /timed out .*nginx has not reloaded.*run nginx -t/);
    host.writeNginxConfig();
    await host.ctl('drain', 'all', '--wait');
    assert.equal(await stateOf(host), 'ready');
  }));

  test('a stale PID file gets no other process a signal, and the agent reports it', (t) => withHost(async (host) => {
    const impostor = join(host.dir, 'nginx');
    copyFileSync('/bin/sleep', impostor);
    const other = new Process([impostor, '600'], { log: join(host.dir, 'other.log') });
    t.after(() => other.end());
    await once(other.child, 'spawn');
    writeFileSync(host.pidFile, `${other.pid}\n`);
    const { text, remedy } = await until('the agent warns', () => conditionOf(host, 'handover_failing'));
    assert.match(text, /nginx\.pid names no running master process/);
    assert.match(remedy, /--pid-file/);
    assert.match(await drain(host), /warning: the handover service finds no nginx/);
    assert.equal(other.exit, null, 'SIGHUP would have ended it');
  }));

  test('drain --wait warns if the PID file is gone', () => withHost(async (host) => {
    rmSync(host.pidFile);
    await until('the agent warns', () => conditionOf(host, 'handover_failing'));
    assert.match(await drain(host), /warning: the handover service finds no nginx .*No such file.*--pid-file/);
    assert.equal(reloadsOf(host), 0);
  }));

  test("drain --wait warns about an nginx in a container, and reloads it once the file has the host's PID", () => withHost(async (host) => {
    await host.stop('nginx');
    host.command = () => ['setsid', 'unshare', '--pid', '--fork', '--kill-child', ...host.nginx];
    host.start('nginx');
    await until('the agent warns', () => conditionOf(host, 'handover_failing'));
    assert.equal(readFileSync(host.pidFile, 'utf8'), '1\n');
    assert.match(await drain(host), /warning: the handover service finds no nginx/);
    assert.equal(reloadsOf(host), 0);

    await host.ctl('undrain', 'all', '--wait');
    const [master] = workersOf(host); // the child of unshare
    writeFileSync(host.pidFile, `${master}\n`);
    await until('the service has found nginx', async () => await stateOf(host) === 'ready');
    assert.doesNotMatch(await drain(host), /warning/);
    assert.equal(reloadsOf(host), 1);
    process.kill(Number(master), 'SIGTERM'); // unshare passes no signal on
    await host.processes.nginx.exited;
  }));

  test('without CAP_KILL, the agent warns before a reload is needed; with it, an ordinary user can reload', () => withHost(async (host, site) => {
    for (const dir of [site.dir, host.dir]) chmodSync(dir, 0o755);
    const program = join(host.dir, 'glbpctl'); // the build may be in a private directory
    copyFileSync(GLBPCTL, program);
    async function runAsNobody(capabilities) {
      await host.stop('handover');
      const argv = ['setpriv', '--reuid=nobody', '--clear-groups', `--inh-caps=${capabilities}`, `--ambient-caps=${capabilities}`,
        program, '-s', host.control, 'handover', '--pid-file', host.pidFile];
      host.processes.handover = new Process(argv, { log: join(host.dir, 'handover.log') });
    }
    await runAsNobody('-all');
    assert.match((await until('the agent warns', () => conditionOf(host, 'handover_failing'))).message, /not permitted.*CAP_KILL/);
    await runAsNobody('+kill');
    await until('the service can act', async () => await stateOf(host) === 'ready');
    await host.ctl('drain', 'all', '--wait');
    assert.equal(reloadsOf(host), 1);
    assert.equal(await conditionOf(host, 'handover_failing'), undefined);
  }));

  test('a service that has died is reported and blocks drain --wait, but one that was stopped does neither', () => withHost(async (host) => {
    await host.stop('handover', 'SIGKILL');
    await until('the agent warns', () => conditionOf(host, 'handover_lost'));
    assert.match((await host.attempt(GLBPCTL, 'drain', 'all', '--wait=10')).output, /timed out .*restart glbpd-handover/);
    host.start('handover');
    await until('it makes up for the reload', () => reloadsOf(host) === 1);
    await host.ctl('undrain', 'all', '--wait');
    await host.stop('handover');
    await host.ctl('drain', 'all', '--wait');
    const { handover, warnings } = await host.status();
    assert.equal(handover, null);
    assert.doesNotMatch(warnings.join(), /handover/);
  }));

  test('a flapping check leaves at most eight generations of workers, with a warning before, and a drain still reloads', (t) => withHost(async (host) => {
    const streams = [];
    async function flap(reloads) {
      streams.push(await holdWorker(t, host, `stream-${streams.length}`));
      host.setDatabase('fails');
      await untilOut(host);
      await eventually(async () => assert.deepEqual([reloadsOf(host), (await host.status()).handover.old_workers], [reloads, reloads]));
      host.setDatabase();
      await until('the gateway is back', () => isInRotation(host));
      return [await stateOf(host), Boolean(await conditionOf(host, 'old_workers'))];
    }
    for (const reloads of [1, 2, 3, 4, 5]) assert.deepEqual(await flap(reloads), ['ready', false]);
    for (const reloads of [6, 7]) assert.deepEqual(await flap(reloads), ['crowded', true]);
    for (const reloads of [8, 8]) assert.deepEqual(await flap(reloads), ['full', true]);
    await host.ctl('drain', 'all', '--wait');
    assert.equal(reloadsOf(host), 9);
    await Promise.all(streams.map((curl) => curl.end()));
    await until('the warning ends with the streams', async () => !await conditionOf(host, 'old_workers'));
  }));

  test("with DNS records, a drain reloads again when the record's TTL has expired", () => withHost(async (host, site) => {
    for (const each of site.hosts) {
      each.configure({ labels: { ip: `10.0.0.${each.number}` } });
      await each.ctl('reload');
    }
    const [records, script] = [join(site.dir, 'records'), join(site.dir, 'dns')];
    writeFileSync(records, '10.0.0.1\n10.0.0.2\n');
    writeFileSync(script, `#!/bin/sh\n[ "$1" = get ] && exec cat ${records}\nshift\nprintf '%s\\n' "$@" >${records}\n`, { mode: 0o755 });
    const argv = [GLBPCTL, '-s', host.control, 'apply', 'web', '--all', 'ip', '--turn', '1', '--ttl', '6', script];
    host.processes.runner = new Process(argv, { log: join(host.dir, 'runner.log') });
    await until('the runner has read the records', async () => (await host.status()).groups[0].entries?.[0].state === 'right');

    await host.ctl('drain', 'all', '--wait');
    const reloadedAt = [...host.log('handover').matchAll(/^(\S+) .*nginx has reloaded/gm)].map(([, time]) => Date.parse(time));
    assert.equal(reloadedAt.length, 2);
    assert.ok(reloadedAt[1] >= statSync(records).mtimeMs + 6000);
  }));
});
