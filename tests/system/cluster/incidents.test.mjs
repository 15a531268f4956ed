// The commonest incidents, on hosts that are set up as in the manual: a key, a list of peers, nginx with a certificate, and a
// check without a name. Each row has the first thing that the log, doctor and /status say, on the affected host and on the others.
import assert from 'node:assert/strict';
import { chmodSync, cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe } from 'node:test';
import { fileURLToPath } from 'node:url';
import { consumerTest } from '../../support/cluster/consumers.mjs';
import { writeKey } from '../../support/cluster/faults.mjs';
import {
  configureNginx, dropIncoming, glbpctl, HOSTS, namesFile, publicName, replaceCertificate, start, startNginx, TO_AGENT,
  TO_GATEWAY,
} from '../../support/cluster/installed.mjs';
import { ip4 } from '../../support/cluster/net.mjs';
import { sees, untilMatch } from '../../support/cluster/operator.mjs';
import { Process } from '../../support/cluster/process.mjs';
import { now, sleep } from '../../support/cluster/sh.mjs';
import { OPTIONS, shareHosts } from '../../support/cluster/shared-hosts.mjs';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { until } from '../../support/wait.mjs';

const CHECK = String.raw`https://127\.0\.0\.1/health \(check1\)`;
const BFF = fileURLToPath(new URL('../../../deploy/bff/bff.mjs', import.meta.url));
const CLONE_WARNING_MS = 30000;
const FIRST_PROBES_MS = 3000;

async function stopAgent(host, signal) {
  host.kill(signal);
  await host.agent.exited;
}

function reload(host) {
  host.writeConfig();
  return glbpctl(host, 'reload');
}

/** Starts the agent of `host` on the spare host, with the same settings, key and state file. */
async function startCopy(host) {
  const copy = await host.cluster.addHost();
  copy.config = { ...structuredClone(host.config), state_dir: copy.config.state_dir, control: copy.config.control };
  cpSync(join(host.config.state_dir, 'state'), join(copy.config.state_dir, 'state'));
  copy.wrap = host.wrap;
  copy.startAgent();
  return copy;
}

const addressOf = async (host, node) => (await host.status()).groups[0].members.find((member) => member.node === node).address;
const metrics = async (host) => (await host.get('/metrics', { port: 8081 })).body;

/** The states that the log of `host` gives the gateway of `other` since that was last active, as in 'down suspect'. */
function statesSinceActive(host, other) {
  const changes = host.agentLog().matchAll(new RegExp(String.raw`gateway ${other.name}, slot \d: \w+ -> (\w+)`, 'g'));
  const states = [...changes].map(([, state]) => state);
  return states.slice(states.lastIndexOf('active') + 1).join(' ');
}

const NOTHING = { codes: [] };
const REFERRAL = { codes: [], first: /bff-3: its agent reports a problem: run glbpctl doctor on that host/ };
const GATEWAY_DOWN = {
  log: /GATEWAY: .* gateway bff-3, slot \d: active -> down \(reported by its agent/,
  codes: ['gateway_down'], says: /the gateway of bff-3 is down and gets no traffic: run glbpctl doctor on that host/,
};
const checkDown = (result, remedy, before = 'Up') => ({
  log: new RegExp(`TRACK: .* check ${CHECK} ${before} -> Down \\(${result}`),
  codes: ['check_down'], says: new RegExp(`the check ${CHECK} is down \\(${result}.*\\): ${remedy}`),
});
const START_BOTH = 'start the gateway, and any server in front of it; if they run, see their logs';
const NAME_SHARED = {
  codes: ['name_shared'],
  says: /two hosts use the node name bff-3, at 10\.77\.0\.3 and 10\.77\.0\.4: give one of them a new host name/,
};
const certificateWarning = (text) => ({ log: text, codes: ['gateway_certificate'], says: text });

// here, others: `log` matches the first warning or notice, if any, `codes` are the conditions that people see, and `says` matches the
// first of them. `first` is a finding of doctor's own that precedes them. weight: of the affected gateway.
// changesNetwork: the row adds a host, cuts a link or changes an address, so it gets its own hosts.
const INCIDENTS = {
  'the host is cloned with its host name': {
    changesNetwork: true,
    async inject(host) {
      const at = now();
      await startCopy(host);
      await untilMatch(() => host.agentLog(), /DUPNODE: two hosts/, 2 * CLONE_WARNING_MS);
      assert.ok(now() - at >= CLONE_WARNING_MS);
    },
    here: NAME_SHARED, others: NAME_SHARED, weight: 100,
    async afterwards(host, leader) {
      const clone = host.cluster.hosts.at(-1);
      assert.match(await glbpctl(clone, 'doctor'), /receives no UDP.*; if this host is a clone, give it a new host name\n/);
      assert.match(await metrics(leader), /^glbp_warnings 1$/m);
      assert.match(await metrics(leader), /^glbp_duplicate_name\{group="web"\} 0$/m);

      // The limit in the runbook: the clone takes the name when the original's agent restarts. The warning stays.
      await stopAgent(host, 'SIGTERM');
      await untilMatch(() => addressOf(leader, host.name), /^10\.77\.0\.4:/);
      host.startAgent();
      await untilMatch(() => glbpctl(host, 'doctor'), /if this host is a clone/);
      assert.match(await glbpctl(leader, 'doctor'), NAME_SHARED.says);

      await stopAgent(clone, 'SIGTERM');
      await untilMatch(() => leader.agentLog(), /DUPNODE: cleared after .*: two hosts/);
      assert.equal(leader.agentLog().match(/DUPNODE: two hosts/g).length, 1);
    },
  },
  'the gateway crashes': {
    inject: (host) => host.bff.kill('SIGKILL'),
    here: checkDown('502', 'start the gateway; if it runs'), others: GATEWAY_DOWN, weight: 0,
  },
  'nginx is stopped': {
    inject: (host) => host.nginx.end(),
    // nginx keeps its port open until its workers have exited, and then resets the connections that have waited there.
    here: { ...checkDown('connection refused', START_BOTH), log: checkDown('(connection refused|.*reset by peer)').log },
    others: GATEWAY_DOWN, weight: 0,
  },
  'nginx is out of connections': {
    inject(host, tools) {
      const file = configureNginx(tools, host);
      writeFileSync(file, readFileSync(file, 'utf8').replace('events {}', 'events { worker_connections 3; }'));
      host.nginx.kill('SIGHUP');
    },
    here: checkDown('', '.*any server in front of it'), others: GATEWAY_DOWN, weight: 0,
    afterwards: (host, _leader, tools) => assert.match(tools.read(`${host.name}.log`), /worker_connections are not enough/),
  },
  'the agent may not open the Unix socket of a check': {
    async inject(host, tools) {
      const socket = join(host.dir, 'bff.sock');
      configureNginx(tools, host, `listen unix:${socket}; location / { proxy_pass http://127.0.0.1:3000; } ${TO_AGENT}`);
      host.nginx.kill('SIGHUP');
      await until('the socket', () => existsSync(socket));
      await stopAgent(host, 'SIGKILL');
      host.config.groups[0].checks.push({ url: 'http://localhost/health', unix: socket, timeout_ms: 2000 });
      host.wrap = [...host.wrap, 'setpriv', '--bounding-set=-all', '--inh-caps=-all']; // root could open any socket
      host.startAgent();
      await untilMatch(() => host.agentLog(), /localhost\/health \(check2\) Unknown -> Up/);
      chmodSync(socket, 0o400);
    },
    here: { codes: ['check_down'], says: /is down \(Permission denied\): the agent's user, normally glbpd, may not open the check's Unix socket/ },
    others: { ...GATEWAY_DOWN, log: null }, weight: 0,
  },
  'the gateway listens only on loopback': {
    async inject(host) {
      host.bff.kill('SIGKILL');
      await host.bff.exited;
      host.bff = new Process(host.argv(['node', BFF, '--host', '127.0.0.1']), { log: host.log('bff') });
      await until('the gateway', async () => (await host.get('/health', { port: 3000 })).code === 200);
      delete host.config.groups[0].url;
      delete host.config.groups[0].checks;
      await reload(host);
    },
    here: {
      first: /the gateway accepts connections on loopback .* but not at http:\/\/10\.77\.0\.3:3000/,
      codes: ['check_down'], says: new RegExp(`${START_BOTH}, or correct the check`),
    },
    others: { ...GATEWAY_DOWN, log: null }, weight: 0,
  },
  'the gateway hangs': {
    inject: (host) => host.bff.kill('SIGSTOP'),
    here: checkDown('no response within 2000 ms', 'the gateway hangs or is overloaded'), others: GATEWAY_DOWN, weight: 0,
  },
  'the gateway loses its database': {
    inject: (host) => host.fault({ status: 503 }),
    here: checkDown('503', 'the gateway runs, but reports itself unhealthy'), others: GATEWAY_DOWN, weight: 0,
  },
  'nginx denies the check': {
    inject(host, tools) {
      configureNginx(tools, host, `location /health { allow 192.0.2.0/24; deny all; } ${TO_GATEWAY} ${TO_AGENT}`);
      host.nginx.kill('SIGHUP');
    },
    here: checkDown('403', "access is denied, by a login or by nginx's allow and deny"), others: GATEWAY_DOWN, weight: 0,
  },
  'the check passes again, but has not reached rise': {
    async inject(host) {
      Object.assign(host.config.groups[0].checks[0], { rise: 100, interval_ms: 1000, fast_interval_ms: 1000 });
      await reload(host);
      await host.fault({ status: 503 });
      await untilMatch(() => host.agentLog(), /Up -> Down/);
      await host.fault({ status: 0 });
    },
    here: { codes: ['check_down'], says: /is recovering \(200 in .*\): wait until it has passed 100 times in a row/ },
    others: GATEWAY_DOWN, weight: 0,
  },
  'the host loses power': {
    changesNetwork: true,
    inject(host) {
      host.cluster.net.isolate(host.i);
      host.crash();
    },
    others: {
      log: /MEMBER: .* member bff-3 is lost/,
      codes: ['agent_silent'], hidden: ['gateway_down'],
      says: /bff-3 does not respond at all: check that the host is running and connected/,
    },
    weight: 0,
  },
  'the agent crashes': {
    inject: (host) => host.kill('SIGKILL'),
    others: { log: /MEMBER: .* member bff-3 is lost/, codes: ['agent_silent'], says: /the agent of bff-3 is silent: start it/ },
    weight: 100,
  },
  'the certificate is about to expire': {
    inject: (host) => replaceCertificate(host, { days: 90, since: 80 }),
    here: certificateWarning(/the gateway's certificate for bff-3\.example\.com expires on 2[-\d]+: renew it/),
    others: REFERRAL, weight: 100,
    async afterwards(host) {
      replaceCertificate(host);
      await untilMatch(() => glbpctl(host, 'doctor'), /^nothing is wrong/);
    },
  },
  'the certificate has expired': {
    inject: (host) => replaceCertificate(host, { days: 90, since: 91 }),
    here: certificateWarning(/the gateway's certificate for bff-3\.example\.com expired on 2[-\d]+, so clients reject it: renew/),
    others: REFERRAL, weight: 100,
    async afterwards(host, leader) {
      const [, until] = /^glbp_gateway_certificate_until_seconds\{group="web",check="check1"\} (.*)/m.exec(await metrics(host));
      assert.equal(Math.round((Date.now() / 1000 - Number(until)) / 3600), 24);
      assert.match(await metrics(host), /^glbp_gateway_certificate_expiring\{group="web",check="check1"\} 1$/m);
      assert.match(await metrics(leader), /^glbp_gateway_certificate_expiring\{group="web",check="check1"\} 0$/m);
    },
  },
  'a check rejects the certificate': {
    inject(host) {
      host.config.groups[0].checks[0].verify = true;
      return reload(host);
    },
    // An unnamed check with another request is a new check.
    here: checkDown('.*certificate', 'the gateway runs, but the check rejects its certificate', 'Unknown'),
    others: GATEWAY_DOWN, weight: 0,
  },
  'a firewall closes port 443': {
    inject(host) {
      dropIncoming(host, 'tcp dport 443');
      return glbpctl(host, 'doctor'); // makes the others probe now instead of within a minute
    },
    here: {
      codes: ['url_stopped'], says: /the checks pass, but \S+ has stopped responding to the other hosts: check this host's firewall/,
    },
    others: {
      log: /URL: .* the URL of bff-3 does not respond as expected/,
      codes: ['url_stopped'], says: /no check has taken bff-3 out, but \S+ has stopped responding .*: on that host, check the firewall/,
    },
    weight: 100,
  },
  'the host has a new address, and its DNS record has the old one': {
    changesNetwork: true,
    async inject(host) {
      const { cluster: { net, hosts } } = host;
      net.flush(host.i);
      net.address(host.i, 9);
      for (const each of hosts) {
        each.config.transport.peers = [1, 2, 9].map(ip4);
        await reload(each);
      }
    },
    here: { codes: ['url_stopped'], says: /check this host's firewall, .*; also check that the URL's DNS record has the host's current address/ },
    others: { codes: ['url_stopped'], says: /on that host, check the firewall .*; also check that the URL's DNS record has/ },
    weight: 100,
  },
  'the DNS record of the host is deleted': {
    async inject({ cluster, i }) {
      await Promise.all(HOSTS.map((each) => cluster.tool(each, 'dns.mjs', ['127.0.0.1']).ask({ names: { [publicName(i)]: [] } })));
      writeFileSync(namesFile(cluster), readFileSync(namesFile(cluster), 'utf8').replace(`${ip4(i)} ${publicName(i)}\n`, ''));
    },
    here: {
      first: /cannot connect to https:\/\/bff-3\.example\.com .*: correct groups\[\]\.url or DNS(?!, or start)/,
      codes: ['url_stopped'], says: /the checks pass, but \S+ has stopped responding .* DNS record/,
    },
    others: {
      log: /URL: .* the URL of bff-3 does not respond as expected/,
      codes: ['url_stopped'], says: /no check has taken bff-3 out, but \S+ has stopped responding .*: its name does not resolve here; restore its DNS record/,
    },
    weight: 100,
  },
  'a firewall drops incoming UDP': {
    // The first probes of a silent agent's gateway have short timeouts, and overlap. On a busy machine, the deaf host can therefore
    // see that gateway as down, suspect and down again, and its diagnosis changes with each result. No other pool is affected.
    async inject(host) {
      dropIncoming(host, 'udp dport 3222');
      const others = host.cluster.others(host);
      await Promise.all(others.map((other) => sees(host, other, 'suspect|down')));
      await sleep(FIRST_PROBES_MS);
      await Promise.all(others.map((other) => sees(host, other, 'suspect')));
    },
    afterwards(host, leader) {
      for (const other of host.cluster.others(host)) {
        assert.match(statesSinceActive(host, other), /^(suspect )?(down suspect )?(down )?suspect$/);
        assert.equal(statesSinceActive(leader, other), '');
      }
    },
    here: {
      log: /MEMBER: .* member bff-[12] is lost/,
      codes: ['minority'], hidden: ['agent_silent'], says: /this host probably receives no UDP; let its firewall accept UDP port 3222/,
    },
    others: {
      log: /ONEWAY: .* bff-3 /,
      codes: ['peer_deaf', 'second_leader'], says: /bff-3 is heard, but does not hear this node: let its firewall accept UDP port 3222/,
    },
    weight: 100,
  },
  'a rebuilt host has another key': {
    async inject(host) {
      await stopAgent(host, 'SIGKILL');
      rmSync(host.config.state_dir, { recursive: true });
      rmSync(host.config.auth.keys[0].file);
      writeKey(host.dir, 1, 'another');
      host.startAgent();
    },
    here: {
      log: /BADAUTH: a datagram from 10\.77\.0\.[12] /,
      codes: ['rejected'], hidden: ['alone'],
      says: /datagrams from 10\.77\.0\.[12], 10\.77\.0\.[12] are rejected \(bad_mac\), because key 1 is not the same/,
    },
    others: {
      log: /BADAUTH: a datagram from 10\.77\.0\.3 |MEMBER: .* bff-3 is lost/, // whichever the restart's duration puts first
      codes: ['rejected'], hidden: ['agent_silent'],
      says: /datagrams from 10\.77\.0\.3 are rejected \(bad_mac\), because key 1 is not the same there and here: copy/,
    },
    weight: 100,
  },
  'a drain is forgotten': {
    inject: (host) => glbpctl(host, 'drain', 'all'),
    here: { log: /WEIGHT: .* is draining/, codes: ['drained'], says: /drained manually: clear that with glbpctl undrain web/ },
    others: NOTHING, weight: 0,
  },
};

// Lines about a command, a reload or a start only record the injection.
const WARNING = /%GLBP-[345]-(?!CONFIG: reload|CONTROL|START|STATE:).*/;

async function assertDiagnosis(host, { log, first, codes, hidden = [], says }, logStart) {
  const logged = () => host.agentLog().slice(logStart);
  if (log) assert.match((await untilMatch(logged, WARNING))[0], log);

  const own = first ? `.*${first.source}.*\n` : '';
  const lines = says ? `${own}.*${says.source}.*\n(.+\n){${codes.length - 1}}(note: .*\n)*` : own || 'nothing is wrong\n';
  await untilMatch(() => glbpctl(host, 'doctor'), new RegExp(`^${lines}$`));

  const { conditions } = await host.status();
  const shown = conditions.filter(({ secondary }) => !secondary);
  assert.deepEqual(shown.map(({ code }) => code), codes, host.name);
  assert.deepEqual(hidden.filter((code) => !conditions.some((condition) => condition.code === code)), [], host.name);
  if (says) assert.match(shown[0].message, says);
  assert.doesNotMatch(logged() + JSON.stringify(conditions), /secret/);
}

async function playIncident(cluster, tools, { inject, here, others, weight, afterwards }) {
  const [leader, standby, host] = cluster.hosts;
  const logStarts = new Map(cluster.hosts.map((each) => [each, each.agentLog().length]));
  await inject(host, tools);
  if (here) await assertDiagnosis(host, here, logStarts.get(host));
  await Promise.all([leader, standby].map((other) => assertDiagnosis(other, others, logStarts.get(other))));
  assert.deepEqual((await leader.status()).groups[0].gateways.map((gateway) => gateway.weight), [100, 100, weight]);
  await afterwards?.(host, leader, tools);
}

/** bff-1 has two addresses and bff-2 gets a new one. Both restart, and the spare host replaces bff-3. */
async function moveNames(cluster, tools) {
  const { net, hosts: [multiHomed, moved, replaced] } = cluster;
  net.address(multiHomed.i, 11);
  for (const host of cluster.hosts) host.config.transport.peers = [1, 11, 2, 12, 3, 4].map(ip4);
  await Promise.all(cluster.hosts.map((host) => startNginx(tools, host)));
  for (const host of cluster.hosts) host.startAgent();
  await untilMatch(async () => (await multiHomed.get('/pool/web')).body, /("alive":true.*){3}/);

  const successor = await startCopy(replaced);
  await untilMatch(() => metrics(multiHomed), /^glbp_datagrams_rejected_total\{reason="duplicate_name"\} [1-9]/m);
  await stopAgent(replaced, 'SIGKILL');
  await untilMatch(() => addressOf(multiHomed, replaced.name), /^10\.77\.0\.4:/);

  net.flush(moved.i);
  net.address(moved.i, 12);
  await untilMatch(() => addressOf(multiHomed, moved.name), /^10\.77\.0\.12:/);
  for (const [host, signal] of [[moved, 'SIGTERM'], [multiHomed, 'SIGKILL']]) {
    await stopAgent(host, signal);
    host.startAgent();
  }
  return [multiHomed, moved, successor];
}

describe('incidents', SIDE_BY_SIDE, () => {
  consumerTest('a host that restarts, gets a new address, has two or is replaced is no clone', OPTIONS, async (cluster, tools) => {
    const hosts = await moveNames(cluster, tools);
    await sleep(CLONE_WARNING_MS + 3000);
    for (const host of hosts) {
      assert.equal((await host.status()).groups[0].members.filter(({ alive }) => alive).length, 2, host.name);
      assert.doesNotMatch(host.agentLog(), /two hosts use/);
    }
  });

  const sharedTest = shareHosts();
  for (const [name, incident] of Object.entries(INCIDENTS)) {
    if (incident.changesNetwork) {
      consumerTest(name, OPTIONS, async (cluster, tools) => {
        await start(cluster, tools);
        await playIncident(cluster, tools, incident);
      });
    } else {
      sharedTest(name, (cluster, tools) => playIncident(cluster, tools, incident));
    }
  }
});
