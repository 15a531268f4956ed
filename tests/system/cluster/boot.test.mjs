// A service that starts before its host has a name, an address or a file. tests/system/package/boot.sh does that under systemd.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { uptime } from 'node:os';
import { GLBPCTL, GLBPD } from '../../support/cluster/cluster.mjs';
import { ip4 } from '../../support/cluster/net.mjs';
import { logs } from '../../support/cluster/operator.mjs';
import { run } from '../../support/cluster/sh.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { eventually } from '../../support/wait.mjs';

const ONE_HOST = { n: 1, started: false };
const HOUR_S = 3600;
const [RETRIED, FINAL] = [1, 2]; // exit codes
const WAITING = /waiting .* for a host name/;

// How long ago the kernel and systemd started; the latter by the wall clock.
const BOOTING = { kernelS: 5, systemdS: 5 };
const BOOTED = { kernelS: HOUR_S, systemdS: HOUR_S };

/** The words that run a command as a service of a host of that age, which is named localhost. */
function asService({ kernelS, systemdS }) {
  const script = `mount -t tmpfs none /run && mkdir /run/systemd && touch -d '${-systemdS} seconds' /run/systemd/notify &&
    hostname localhost && NOTIFY_SOCKET=/run/systemd/notify exec env -u HOSTNAME "$@"`;
  return ['unshare', '--mount', '--uts', '--time', `--boottime=${kernelS - Math.floor(uptime())}`, 'sh', '-c', script, 'sh'];
}

function runOn(host, argv) {
  const [command, ...args] = host.argv(argv);
  return spawnSync(command, args, { encoding: 'utf8', timeout: 30000 });
}

const untilPool = (host, node, url) => eventually(async () => {
  const { gateways } = await host.json('/pool', 8080);
  assert.deepEqual(gateways.map((gateway) => [gateway.id, gateway.url, gateway.weight]), [[node, url, 100]]);
});

async function bootBeforeName(host) {
  host.wrap = asService(BOOTING);
  host.startAgent();
  await logs(host, WAITING);
  run('nsenter', ['--target', String(host.agent.pid), '--uts', 'hostname', 'late']);
}

clusterTest('a late host name becomes the node', ONE_HOST, async ({ hosts: [host] }) => {
  delete host.config.node;
  await bootBeforeName(host);
  await untilPool(host, 'late', host.url);
});

clusterTest('a late host name reaches a variable', ONE_HOST, async ({ hosts: [host] }) => {
  host.config.node = 'gateway-${HOSTNAME%%.*}';
  await bootBeforeName(host);
  await untilPool(host, 'gateway-late', host.url);
});

for (const [when, age, node] of [['after its boot', BOOTED, undefined], ['if the file names the node', BOOTING, 'localhost']]) {
  clusterTest(`a host named localhost starts its agent at once ${when}`, ONE_HOST, async ({ hosts: [host] }) => {
    host.config.node = node;
    host.wrap = asService(age);
    host.startAgent();
    await untilPool(host, 'localhost', host.url);
    assert.doesNotMatch(host.agentLog(), WAITING);
  });
}

const MISSING = {
  key: { auth: { keys: [{ id: 1, file: '/run/late' }] } },
  'CA file': { groups: [{ checks: [{ url: 'https://127.0.0.1/health', ca: '/run/late' }] }] },
  card: { transport: { listen: '[fe80::1%late]:3222' } },
};

/** Starts the agent and the forwarder behind the words of `wrap`, without each thing that may be late. */
function assertExitCode(host, wrap, code) {
  for (const [thing, config] of Object.entries(MISSING)) {
    host.config = { auth: { keys: [] }, ...config };
    for (const program of [[GLBPD, '-c'], [GLBPCTL, 'forward']]) {
      // The shell forks, because older kernels move only children into a new time namespace.
      const { status, stderr } = runOn(host, [...wrap, 'sh', '-c', '"$@"; exit', 'sh', ...program, host.writeConfig()]);
      assert.match(stderr, /[/%]late/);
      assert.equal(status, code, `${program[0]} without its ${thing}: ${stderr}`);
    }
  }
}

clusterTest('a missing file or card is retried at boot, also in a container or after a step of the clock', ONE_HOST, ({ hosts: [host] }) => {
  for (const age of [BOOTING, { ...BOOTING, kernelS: HOUR_S }, { ...BOOTING, systemdS: HOUR_S }]) {
    assertExitCode(host, asService(age), RETRIED);
  }
});

clusterTest('an error is final after the boot, outside a service, and for --check', ONE_HOST, ({ hosts: [host] }) => {
  assertExitCode(host, asService(BOOTED), FINAL);
  assertExitCode(host, asService({ ...BOOTED, systemdS: -HOUR_S }), FINAL);
  assertExitCode(host, [...asService(BOOTING), 'env', '-u', 'NOTIFY_SOCKET'], FINAL);
  assert.equal(runOn(host, [...asService(BOOTING), GLBPD, '--check', '-c', host.file]).status, FINAL);
});

/** Gives the gateway the default URL, and allows only that of the host's final address. Returns that URL. */
function allowOwnUrl(host, peer) {
  const { url } = host;
  host.config.transport = { peers: [peer] };
  host.config.groups = [{ name: 'web', id: 10 }];
  host.config.url_allow = [url];
  delete host.config.http.url;
  return url;
}

for (const hasBridge of [false, true]) {
  clusterTest(`url_allow waits for a late address${hasBridge ? ', beside a bridge' : ''}`, ONE_HOST, async ({ net, hosts: [host] }) => {
    const url = allowOwnUrl(host, ip4(2));
    net.flush(host.i);
    if (hasBridge) {
      const script = 'ip link add docker0 up type veth peer name guest && ip link set guest up && ip address add 172.17.0.1/16 dev docker0';
      assert.equal(runOn(host, ['sh', '-c', script]).status, 0);
    }
    host.startAgent();
    await logs(host, /url_allow/);
    assert.match(host.agentLog(), hasBridge ? /while its URL is http:..172\.17\.0\.1/ : /while its URL is/);
    net.address(host.i);
    await untilPool(host, host.name, url);
    await eventually(async () => assert.doesNotMatch((await host.status()).warnings.join(), /url_allow/));
  });
}

clusterTest('with named peers and no default route, a reload refuses a mistyped url_allow', ONE_HOST, async ({ hosts: [host] }) => {
  const url = allowOwnUrl(host, 'bff-2.invalid');
  assert.equal(runOn(host, ['sh', '-c', 'ip route flush exact 0/0 && ip -6 route flush exact ::/0']).status, 0);
  host.startAgent();
  await untilPool(host, host.name, url);
  host.config.url_allow = [`${url}0`];
  host.writeConfig();
  const { status, stderr } = host.ctl('reload');
  assert.match(stderr, /is not allowed by url_allow/);
  assert.equal(status, 1);
});

clusterTest('an agent that starts with closed standard streams exits cleanly', ONE_HOST, async ({ hosts: [host] }) => {
  host.wrap = ['sh', '-c', 'exec "$@" <&- >&-', 'sh'];
  host.startAgent();
  await untilPool(host, host.name, host.url);
  host.kill('SIGTERM');
  assert.deepEqual(await host.agent.exited, { code: 0, signal: null });
});
