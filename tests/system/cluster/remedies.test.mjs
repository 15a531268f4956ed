// Each row causes a fault, waits for its conditions, applies the remedy, and waits until no host reports anything.
// Before the remedy, the conditions must also outlast a brief cut, and a start of the agent while the fault is present.
// The suites `forward` and `entry` have the conditions of those modes, incidents.test.mjs has name_shared and gateway_certificate,
// and tests/unit/diagnose those that end after a set time.
import assert from 'node:assert/strict';
import { copyFileSync, mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe } from 'node:test';
import { makeCertificate } from '../../support/cluster/certificate.mjs';
import { writeKey } from '../../support/cluster/faults.mjs';
import { glbpctl } from '../../support/cluster/installed.mjs';
import { ip4 } from '../../support/cluster/net.mjs';
import { Process } from '../../support/cluster/process.mjs';
import { now } from '../../support/cluster/sh.mjs';
import { clusterTest, within } from '../../support/cluster/testing.mjs';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { until } from '../../support/wait.mjs';

const AT_ONCE_MS = 3000;
const NEXT_RETRY_MS = 10000;
const PAST = '2020-01-01T00:00:00Z';
const [LEADER, THIRD] = [0, 2];

function reload(host) {
  host.writeConfig();
  return glbpctl(host, 'reload');
}

async function stop(host, signal) {
  host.kill(signal);
  await host.agent.exited;
}

async function restart(host) {
  await stop(host, 'SIGTERM');
  host.startAgent();
}

function firewall({ cluster: { net }, i }, hook, match) {
  net.run(net.namespace(i), ['nft', '-f', '-'],
    { input: `table ip firewall { chain rules { type filter hook ${hook} priority 0; ${match} drop; }; }\n` });
}

const openFirewall = ({ cluster: { net }, i }) => net.run(net.namespace(i), ['nft', 'delete table ip firewall']);
const ip = ({ cluster: { net }, i }, command) => net.run(net.namespace(i), ['ip', ...command.split(' ')]);
const group = (settings) => (config) => Object.assign(config.groups[0], settings);
const check = (settings) => (config) => Object.assign(config.groups[0].checks[0], settings);
const wrongPort = (config) => { config.groups[0].url = config.groups[0].url.replace(':3000', ':3001'); };
const tlsFiles = (host, name, options) => {
  const { cert, key } = makeCertificate(join(host.dir, `${name}-${options?.since ?? 0}`), name, options);
  return { certificate: cert, key };
};

const running = ({ hosts }) => hosts.filter(({ agent }) => !agent.exit);

/** Which agents hear another one. */
async function contacts(cluster) {
  const hearing = await Promise.all(running(cluster).map(async (host) => {
    const { members } = (await host.status()).groups[0];
    return members.some(({ alive, node }) => alive && node !== host.config.node) ? [`${host.name} in contact`] : [];
  }));
  return hearing.flat();
}

/** Which agent reports which of `codes`. */
async function reporters(cluster, codes) {
  const pairs = await Promise.all(running(cluster).map(async (host) =>
    (await reported({ hosts: [host] }, codes)).filter((code) => codes.includes(code)).map((code) => `${host.name} reports ${code}`)));
  return pairs.flat();
}

async function untilIncludes(what, wanted, read) {
  let seen;
  await until(() => `${wanted} ${what}, among ${seen}`, async () => {
    seen = await read();
    return wanted.every((item) => seen.includes(item));
  });
}

/** All agents lose each other and meet again. Each must then report what it did before. */
async function briefCut({ cluster }, codes) {
  const [heard, conditions] = [await contacts(cluster), await reporters(cluster, codes)];
  cluster.net.partition(cluster.hosts.map(({ i }) => [i]));
  await until('the agents to lose each other', async () => (await contacts(cluster)).length === 0);
  cluster.net.uncut();
  await untilIncludes(`after a cut with ${codes}`, heard, () => contacts(cluster));
  await untilIncludes('after a cut', conditions, () => reporters(cluster, codes));
}

async function startWithFault(host, codes) {
  await restart(host);
  await until('the new agent', async () => (await host.get('/status', { port: 8081 })).code === 200);
  await untilIncludes('after a start', codes, () => reported(host.cluster, codes));
}

const ALL_STEPS = [briefCut, startWithFault];
/** For a fault that a start ends, or that prevents a start. */
const ONLY_CUT = { steps: [briefCut] };
/** For a fault that is a cut itself. */
const ONLY_START = { steps: [startWithFault] };

/**
 * A wrong setting, which is corrected with each of `by`. Only the last of those rows has the steps.
 * `starts`: the agent reads the setting only when it starts.
 */
function mistake(codes, edit, { starts = false, by = starts ? [restart] : [reload, restart], on = THIRD, steps = starts ? [briefCut] : ALL_STEPS } = {}) {
  return by.map((apply) => {
    let correct;
    return {
      codes, on, how: apply.name,
      steps: apply === by.at(-1) ? steps : [],
      cause(host) {
        correct = structuredClone(host.config);
        edit(host.config, host);
        return starts ? restart(host) : reload(host);
      },
      remedy(host) {
        host.config = correct;
        return apply(host);
      },
    };
  });
}

const fault = (codes, cause, remedy, options) => ({ codes, cause, remedy, on: THIRD, how: 'repair', steps: ALL_STEPS, ...options });

const GATEWAYS = [
  mistake(['url_fails'], wrongPort),
  mistake(['url_fails'], wrongPort, { on: LEADER }),
  mistake(['check_down', 'gateway_down'], check({ url: 'http://127.0.0.1:3001/health' })),
  mistake(['check_inconclusive'], (config, host) => {
    writeFileSync(join(host.dir, 'ca.pem'), '');
    check({ url: 'https://127.0.0.1:3000/health', ca: join(host.dir, 'ca.pem') })(config);
  }, { by: [reload] }),
  mistake(['check_inconclusive', 'gateway_down'], (config, host) => {
    const file = join(host.dir, 'unreadable');
    symlinkSync(file, file);
    config.groups[0].checks.push({ file, drain: true });
    check({ url: 'http://127.0.0.1:3001/health' })(config);
  }, { starts: true }),
  mistake(['check_rate_limited'], check({ url: 'http://127.0.0.1:3429/health' })),
  mistake(['check_gets_page'], check({ url: 'http://127.0.0.1:3200/health' }), { by: [reload] }),
  mistake(['file_present'], (config) => config.groups[0].checks.push({ file: '/dev/null' }), { by: [reload] }),
  fault(['drained'], (host) => glbpctl(host, 'drain', 'web'), (host) => glbpctl(host, 'undrain', 'web')),
  fault(['weight_zero'], (host) => glbpctl(host, 'weight', 'web', '0'), (host) => glbpctl(host, 'weight', 'web', 'auto')),
  fault(['no_gateway'], ({ cluster }) => Promise.all(cluster.hosts.map((host) => host.fault({ status: 503 }))),
    ({ cluster }) => Promise.all(cluster.hosts.map((host) => host.fault({ status: 0 })))),
  fault(['url_fails'], (host) => {
    ip(host, `address add ${ip4(33)}/24 dev eth0`);
    firewall(host, 'input', `ip daddr ${ip4(33)}`);
    host.config.groups[0].url = `http://${ip4(33)}:3000`;
    return reload(host);
  }, openFirewall, { bar: NEXT_RETRY_MS }),
  fault(['url_stopped'], (host) => {
    firewall(host, 'input', `ip daddr ${ip4(33)}`);
    return glbpctl(host, 'doctor'); // makes the others probe now
  }, (host) => {
    host.config.groups[0].url = `http://${ip4(host.i)}:3000`;
    return reload(host);
  }, { how: 'reload' }),
];

const SETTINGS = [
  mistake(['peer_differs', 'leader_differs'], group({ timers: { hello_ms: 500, hold_ms: 3000 } })),
  mistake(['leader_differs'], group({ refresh_ms: 7000 }), { on: LEADER }),
  mistake(['peer_differs'], group({ url: `http://${ip4(1)}:3000` })),
  mistake(['peer_differs'], (config) => { config.url_allow = [`http://${ip4(3)}:*`, config.http.url]; }),
  mistake(['group_name'], group({ name: 'shop' }), { starts: true }),
  mistake(['too_many_agents'], group({ max_members: 2 }), { starts: true }),
  mistake(['duplicate_name'], (config) => { config.node = 'bff-2'; }, { starts: true }),
  mistake(['reload_failed'], (config) => { config.nod = 1; }, ONLY_CUT),
  mistake(['restart_needed'], (config) => { config.http.threads = 1; }, ONLY_CUT),
  mistake(['listener'], (config) => { config.http.haproxy_agent = '0.0.0.0:3000'; }, { starts: true }),
  mistake(['permissive'], (config) => { config.auth.mode = 'permissive'; }),
  mistake(['no_keys', 'rejected'], (config) => { config.auth = { keys: [] }; }, ONLY_START),
  mistake(['rejected'], (config, host) => { config.auth.keys[0].file = writeKey(host.dir, 1, 'another'); }, ONLY_START),
  mistake(['key_pending'], (config, host) => config.auth.keys.push({ id: 2, file: writeKey(host.dir, 2, 'next') })),
  mistake(['key_expired'], (config) => { config.auth.keys[0].send_until = PAST; }),
];

const HOST = [
  mistake(['socket', 'no_leader'], (config) => { config.transport.listen = `${ip4(99)}:3222`; }, { starts: true }),
  mistake(['peer_never_heard'], (config) => config.transport.peers.push(ip4(99)), { by: [reload] }),
  fault(['agent_stopped'], (host) => stop(host, 'SIGTERM'), (host) => host.startAgent(), ONLY_CUT),
  fault(['agent_silent'], (host) => stop(host, 'SIGKILL'), (host) => host.startAgent(), ONLY_CUT),
  // A deaf agent cannot prove itself again after a cut or a start, so other conditions then describe these two faults.
  fault(['minority', 'peer_deaf', 'second_leader'], (host) => firewall(host, 'input', 'udp dport 3222'), openFirewall, { steps: [] }),
  fault(['peer_deaf', 'peer_indirect'], (host) => firewall(host, 'input', `ip saddr ${ip4(2)} udp dport 3222`), (host) => {
    openFirewall(host);
    return restart(host);
  }, { how: 'restart', steps: [] }),
  fault(['filtered'], (host) => firewall(host, 'output', 'udp dport 3222'), openFirewall, { bar: NEXT_RETRY_MS, ...ONLY_START }),
  fault(['cut_off'], (host) => ip(host, 'route del 10.77.0.0/24'), (host) => ip(host, 'route add 10.77.0.0/24 dev eth0'), ONLY_START),
  fault(['state_file'], async (host) => {
    renameSync(host.config.state_dir, `${host.config.state_dir}.away`);
    writeFileSync(host.config.state_dir, '');
    await glbpctl(host, 'weight', 'web', '50');
  }, (host) => {
    rmSync(host.config.state_dir);
    mkdirSync(host.config.state_dir);
  }, { bar: NEXT_RETRY_MS }),
  mistake(['certificate'], (config, host) => { config.http.tls = tlsFiles(host, 'bff.test', { since: 89 }); }),
  mistake(['certificate_name'], (config, host) => { config.http.tls = tlsFiles(host, 'other.test'); }),
  fault(['certificate_rejected'], (host) => {
    copyFileSync(host.config.http.tls.certificate, join(host.dir, 'good.crt'));
    writeFileSync(host.config.http.tls.certificate, 'garbage');
  }, (host) => {
    host.config.http.tls.certificate = join(host.dir, 'good.crt');
    return reload(host);
  }, { how: 'reload', bar: NEXT_RETRY_MS, ...ONLY_CUT }),
];

const NAMED_URL = 'http://gateway.test:3000';
const setDns = ({ cluster: { dns } }, works) => dns.ask({ names: works ? { 'gateway.test': [ip4(3)] } : {} });
const onAll = ({ cluster }, act) => Promise.all(cluster.hosts.map(act));

/** Removes the host from the peers of the others, waits until they report nothing, and brings it back for the next row. */
const retire = (apply) => async (host) => {
  const { cluster } = host;
  const setPeers = (peers, by) => Promise.all(cluster.others(host).map((other) => {
    other.config.transport.peers = peers.map(ip4);
    return by(other);
  }));
  await setPeers([1, 2], apply);
  await until('the others to report nothing', async () => (await reported(cluster)).length === 0, 3 * AT_ONCE_MS);
  await setPeers([1, 2, 3], reload);
  host.startAgent();
};

async function vanish(host) {
  await stop(host, 'SIGTERM');
  await glbpctl(host.cluster.hosts[LEADER], 'evict', host.name);
}

function reloadCheck(host, settings) {
  check(settings)(host.config);
  return reload(host);
}

const GROUP = [
  fault(['no_peers', 'alone'], async (host) => {
    await stop(host, 'SIGTERM');
    rmSync(host.config.state_dir, { recursive: true });
    firewall(host, 'input', 'udp dport 3222'); // or it would discover the others
    host.config.transport.peers = [];
    host.startAgent();
  }, async (host) => {
    host.config.transport.peers = [1, 2, 3].map(ip4);
    await reload(host);
    await until('no_peers to end', async () => !(await reported(host.cluster)).includes('no_peers'));
    openFirewall(host);
  }, { how: 'reload' }),
  fault(['peer_missing'], vanish, (host) => host.startAgent(), ONLY_CUT),
  [reload, restart].map((apply) => fault(['peer_missing'], vanish, retire(apply), { how: apply.name, ...ONLY_CUT })),
  fault(['panic'], (host) => onAll(host, async (each) => {
    each.config.groups[0].panic_threshold = 50;
    await reload(each);
    await each.fault({ status: 503 });
  }), (host) => onAll(host, (each) => each.fault({ status: 0 }))),
  fault(['check_flapping'], (host) => reloadCheck(host, { url: 'http://127.0.0.1:3999/health', fall: 5 }), async (host) => {
    await reloadCheck(host, { fall: 6 });
    assert.deepEqual(await reported(host.cluster, ['check_flapping']), ['check_flapping'], 'the request is still the same');
    await reloadCheck(host, { url: 'http://127.0.0.1:3000/health' });
  }, { how: 'reload' }),
];

async function checkByName(host) {
  await setDns(host, true);
  host.config.groups[0].url = `http://${ip4(host.i)}:3000`;
  host.config.groups[0].checks[1] = { name: 'named', url: `${NAMED_URL}/health`, interval_ms: 200 };
  await reload(host);
  await until('the check', async () => (await host.status()).groups[0].checks.every(({ up }) => up));
  await setDns(host, false);
}

const NAMES = [
  mistake(['cannot_probe'], group({ url: NAMED_URL })),
  fault(['cannot_probe'], (host) => {
    host.config.groups[0].url = NAMED_URL;
    return reload(host);
  }, (host) => setDns(host, true), { bar: NEXT_RETRY_MS }),
  fault(['check_unresolved'], checkByName, (host) => setDns(host, true)),
  fault(['check_unresolved'], checkByName, (host) => {
    Object.assign(host.config.groups[0].checks[1], { url: 'http://127.0.0.1:3000/health' });
    return reload(host);
  }, { how: 'reload' }),
];

/** The codes that any running agent reports. The rows together are a series of outages, which is remembered on purpose. */
async function reported(cluster, expected = []) {
  const codes = await Promise.all(running(cluster).map(async (host) => {
    const { code, body } = await host.get('/status', { port: 8081 });
    return code === 200 ? JSON.parse(body).conditions.map((condition) => condition.code) : ['(no status)'];
  }));
  return codes.flat().filter((code) => expected.includes(code) || !code.endsWith('_flapping'));
}

async function untilHealthy(cluster, what, expected) {
  let codes;
  await until(() => `${what}; still ${codes}`, async () => {
    codes = await reported(cluster, expected);
    if (codes.length > 0) return false;
    const { avg, standby, gateways } = (await cluster.hosts[LEADER].status()).groups[0];
    return avg === 'bff-1' && standby === 'bff-2' && gateways.filter(({ state }) => state === 'active').length === 3;
  });
}

function patch(config, i) {
  const dir = join(config.state_dir, '..');
  config.auth = { keys: [{ id: 1, file: writeKey(join(dir, '..'), 1, 'shared') }] };
  config.http.url = 'https://bff.test';
  config.http.tls = tlsFiles({ dir }, 'bff.test');
  Object.assign(config.groups[0], { priority: 200 - i, preempt: { enabled: true, delay_ms: 0 } });
}

/** A port 3xxx responds with the status xxx, and an HTML page. Port 3999 fails every other request. */
const OTHER_SERVERS = `let n = 0;
http.createServer((_, response) => response.writeHead(n++ % 2 ? 503 : 200).end()).listen(3999);
for (const status of [200, 429])
  http.createServer((_, response) => response.writeHead(status, { 'Content-Type': 'text/html' }).end('<!DOCTYPE html>')).listen(3000 + status)`;

describe('a condition ends after its remedy', SIDE_BY_SIDE, () => {
  for (const [name, rows] of Object.entries({ gateways: GATEWAYS, settings: SETTINGS, 'the host': HOST, 'the group': GROUP, names: NAMES })) {
    clusterTest(name, { n: 3, started: false, period: 1000, timeout: 900000, peers: [1, 2, 3].map(ip4), patch }, async (cluster, t) => {
      cluster.tools.push(new Process(cluster.hosts[THIRD].argv(['node', '-e', OTHER_SERVERS]), { log: join(cluster.dir, 'servers.log') }));
      cluster.dns = cluster.tool(1, 'dns.mjs', [ip4(1)]);
      for (const host of cluster.hosts) {
        host.resolveBy(ip4(1));
        host.config.transport.peers = [...host.config.transport.peers];
        host.startAgent();
      }
      await untilHealthy(cluster, 'the start');
      for (const { codes, on, how, cause, steps, remedy, bar = AT_ONCE_MS } of rows.flat()) {
        const host = cluster.hosts[on];
        const what = `${codes} to end after a ${how} of ${host.name}`;
        await cause(host);
        await untilIncludes('after the fault', codes, () => reported(cluster, codes));
        for (const step of steps) await step(host, codes);
        await remedy(host);
        const at = now();
        await untilHealthy(cluster, what, codes);
        within(t, what, now() - at, bar);
      }
    });
  }
});
