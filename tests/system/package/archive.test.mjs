// The self-contained archive, named by GLBP_ARCHIVE, in roots that contain nothing else.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { appendFileSync, chownSync, existsSync, mkdirSync, mkdtempSync, readFileSync, readlinkSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { makeCertificate } from '../../support/cluster/certificate.mjs';
import { ip4 } from '../../support/cluster/net.mjs';
import { converged, oneAvg, outOfPools } from '../../support/cluster/predicates.mjs';
import { Process } from '../../support/cluster/process.mjs';
import { now, run } from '../../support/cluster/sh.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { until } from '../../support/wait.mjs';

const ARCHIVE = process.env.GLBP_ARCHIVE;
const KEY = randomBytes(32).toString('hex');
const scratch = mkdtempSync(join(tmpdir(), 'glbp-archive-'));
process.on('exit', () => rmSync(scratch, { recursive: true }));
const unpacked = join(scratch, 'with space');
mkdirSync(unpacked);
run('tar', ['-xzf', ARCHIVE, '-C', unpacked, '--strip-components', '1']);

const INSTALL = join(unpacked, 'install');
const read = (...path) => readFileSync(join(...path), 'utf8');
const filesIn = (root) => run('find', [root, '!', '-type', 'd', '-printf', '%P\n']).trim().split('\n').sort();
const untilCluster = (cluster, what, predicate) => cluster.until(now(), predicate, { timeout: 30000, what });

function write(root, files) {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text, { mode: path.endsWith('key') ? 0o440 : 0o644 });
  }
}

function runOn(host, argv) {
  const [command, ...args] = host.argv(argv);
  return spawnSync(command, args, { encoding: 'utf8' });
}

function startOn(host, argv) {
  host.agent = new Process(host.argv(argv), { log: host.log('agent') });
}

/** Installs the archive into a new root, adds `files`, and starts the agent there. Returns the root. */
function startInEmptyRoot(host, config, files) {
  const root = join(host.dir, 'root');
  run(INSTALL, ['--root', root]);
  write(root, { ...files, 'etc/glbpd/gateway.json': JSON.stringify({ node: host.name, auth: { keys: [] }, ...config }) });
  for (const directory of ['run', 'var/lib']) mkdirSync(join(root, directory), { recursive: true });
  startOn(host, ['chroot', root, '/usr/local/bin/glbpd']);
  return root;
}

clusterTest('three agents elect a leader, serve /pool and fail over', { n: 3, started: false }, async (cluster) => {
  const config = { auth: { keys: [{ id: 1, file: '/key' }] }, transport: { peers: cluster.names } };
  const hosts = cluster.hosts.map(({ i, name }) => `${ip4(i)} ${name}\n`).join('');
  const [root] = cluster.hosts.map((host) => startInEmptyRoot(host, config, { key: KEY, 'etc/hosts': hosts }));
  await untilCluster(cluster, 'the election', converged(cluster.names));
  const leader = cluster.avg();
  for (const host of cluster.hosts) {
    const { avg, gateways } = await host.json('/pool', 8080);
    assert.equal(avg, leader.name);
    assert.deepEqual(gateways.map(({ url }) => url).sort(), cluster.hosts.map(({ url }) => url));
  }
  assert.match(run('chroot', [root, '/usr/local/bin/glbpctl', 'pool']), new RegExp(`AVG is ${leader.name}`));

  const rest = cluster.others(leader).map(({ name }) => name);
  leader.crash();
  await untilCluster(cluster, 'the failover', (world) => oneAvg(rest)(world) && outOfPools(rest, leader.name)(world));
});

clusterTest("TLS and exec checks work with only RHEL's CA path", { n: 1, started: false }, async ({ hosts: [host] }) => {
  const { cert, key } = makeCertificate(join(host.dir, 'tls'), 'right.test');
  const root = startInEmptyRoot(host, {
    http: { listen: ':443', tls: { certificate: '/cert', key: '/key' } },
    groups: { checks: ['https://right.test/health', 'https://wrong.test/health', { exec: ['/usr/local/bin/glbpd', '-v'] }] },
  }, {
    cert: read(cert), key: read(key), 'dev/null': '',
    'etc/pki/tls/certs/ca-bundle.crt': read(cert), 'etc/hosts': '127.0.0.1 right.test wrong.test\n',
  });
  const glbpctl = (...args) => runOn(host, ['chroot', root, '/usr/local/bin/glbpctl', ...args]).stdout;
  for (const result of [/check1.*200 in/, /check2.*SSL.*wrong\.test/, /check3.*exit code 0: glbpd/])
    await until(result, () => result.test(glbpctl('status')));
  await until('doctor to read the pool', () =>
    glbpctl('doctor', 'https://right.test/pool', '--origin', 'https://shop.test').includes(host.url));
});

clusterTest("the image's files run read-only under any UID, from variables", { n: 3, started: false }, async (cluster) => {
  const stage = read('deploy/Dockerfile').split(/^FROM /m).find((text) => text.startsWith('scratch'));
  const instruction = (name) => JSON.parse(new RegExp(`^${name} .*?(\\[.*)`, 'm').exec(stage)[1]);
  const container = `mount --bind "$0" "$0"
    for volume in ${instruction('VOLUME').join(' ')}; do mount --bind "$0$volume" "$0$volume"; done
    mount -o remount,bind,ro "$0"
    exec chroot --userspec=54321:54321 "$0" "$@"`;
  const [inFirst] = cluster.hosts.map((host) => {
    const root = join(host.dir, 'image');
    run('deploy/image/make-root', [ARCHIVE, root]);
    write(root, { 'etc/glbpd/key': KEY });
    chownSync(join(root, 'etc/glbpd/key'), 0, 54321);
    const inContainer = ['unshare', '--mount', 'sh', '-ec', container, root];
    startOn(host, ['env', `GLBP_NODE=${host.name}`, `GLBP_PEERS=${cluster.hosts.map(({ i }) => ip4(i))}`, 'GLBP_GROUP=web',
      `GLBP_WEIGHT=${host.i}0`, 'GLBP_CHECK_URL=http://127.0.0.1:3000/health', ...inContainer, ...instruction('CMD')]);
    return inContainer;
  });
  await untilCluster(cluster, 'the election', converged(cluster.names));
  const [first] = cluster.hosts;
  assert.deepEqual((await first.json('/pool/web', 8080)).gateways.map(({ weight }) => weight).sort(), [10, 20, 30]);
  await until('the state file', () => existsSync(join(first.dir, 'image/var/lib/glbpd/state')));

  const healthCheck = () => runOn(first, [...inFirst, ...instruction('HEALTHCHECK')]).status;
  assert.equal(healthCheck(), 0);
  first.crash();
  await first.agent.exited;
  assert.notEqual(healthCheck(), 0);
});

test('the image has the apply command, but not its unit, user or recipes', () => {
  const root = join(scratch, 'image');
  run('deploy/image/make-root', [ARCHIVE, root]);
  assert.match(run('chroot', [root, '/usr/bin/glbpctl', '--help']), /^ +apply /m);
  assert.deepEqual(filesIn(root).filter((path) => /glbpd-apply|recipes\/|sysusers/.test(path)), []);
  assert.doesNotMatch(read(root, 'etc/passwd'), /apply/);
});

test("the manual lists all of the image's variables", () => {
  const variables = (path) => new Set(read(path).match(/\bGLBP_(?!LLHTTP|TESTS)\w+/g));
  assert.deepEqual(variables('docs/install.md'), variables('deploy/image/gateway.json'));
});

test('checksums, notices and the runbook are included', () => {
  assert.match(run('env', ['-C', dirname(ARCHIVE), 'sha256sum', '--check', 'SHA256SUMS']), /linux-.*tar\.gz: OK/);
  const packages = read(unpacked, 'licenses/libraries.tsv').trim().split('\n').slice(1).map((line) => line.split('\t')[0]);
  for (const name of ['libc6', 'libssl3', 'zlib1g', 'node-llhttp', 'libmsgpack-dev']) assert.ok(packages.includes(name), name);
  for (const name of packages) assert.match(read(unpacked, `licenses/${name}.txt`), /copyright/i);
  assert.match(read(unpacked, 'licenses/common-licenses/LGPL-2.1'), /LESSER GENERAL PUBLIC/);
  assert.match(read(unpacked, 'share/doc/glbpd/runbook.md'), /GlbpNoLeader/);
});

test('an upgrade drops old files, and removal keeps configuration and state', () => {
  const root = join(scratch, 'upgrade root');
  const kept = { 'etc/glbpd/gateway.json': '{}', 'var/lib/glbpd/state': 'state' };
  run('sh', ['-c', 'umask 077; "$0" --root "$1" --prefix /usr', INSTALL, root]);
  assert.equal(statSync(join(root, 'opt/glbpd')).mode & 0o777, 0o755);
  write(root, kept);
  const installed = filesIn(root);
  write(root, { 'opt/glbpd/bin/old': '', 'usr/bin/old': '' });
  run(INSTALL, ['--root', root]);
  assert.deepEqual(filesIn(root), installed);
  run(join(root, 'opt/glbpd/install'), ['--remove', '--root', root]);
  assert.deepEqual(Object.fromEntries(filesIn(root).map((path) => [path, read(root, path)])), kept);
});

test("an operator's recipes outlast an upgrade, a removal and a new installation", () => {
  const root = mkdtempSync(join(scratch, 'root'));
  const shared = join(root, 'opt/glbpd/share/glbpd');
  const own = { 'notify.sh': 'hook', 'recipes/.key': 'token', 'recipes/lib/api.sh': 'library', 'recipes/my cloud': 'recipe' };
  const assertKept = () => {
    for (const [path, text] of Object.entries(own)) assert.equal(read(shared, path), text);
    assert.equal(statSync(join(shared, 'recipes/.key')).mode & 0o777, 0o440);
    assert.equal(readlinkSync(join(root, 'usr/local/share/glbpd')), '/opt/glbpd/share/glbpd');
  };
  run(INSTALL, ['--root', root]);
  write(shared, own);
  const installed = filesIn(root);

  write(shared, { 'recipes/withdrawn': 'of the old version' });
  appendFileSync(join(root, 'opt/glbpd/manifest'), 'share/glbpd/recipes/withdrawn\n');
  run(INSTALL, ['--root', root]);
  assertKept();
  assert.deepEqual(filesIn(root), installed);

  assert.match(run(join(root, 'opt/glbpd/install'), ['--remove', '--root', root]), /your own files/);
  assertKept();
  assert.deepEqual(filesIn(join(root, 'opt')), Object.keys(own).map((path) => `glbpd/share/glbpd/${path}`));

  run(INSTALL, ['--root', root]);
  assertKept();
  assert.deepEqual(filesIn(root), installed);
});

test("an upgrade refuses to replace an operator's recipe by a new one of that name", () => {
  const root = mkdtempSync(join(scratch, 'root'));
  const [home, recipe] = [join(root, 'opt/glbpd'), 'share/glbpd/recipes/floating-ip'];
  run(INSTALL, ['--root', root]);
  write(home, { [recipe]: 'mine', manifest: read(home, 'manifest').replace(`${recipe}\n`, '') });
  assert.throws(() => run(INSTALL, ['--root', root]), /floating-ip: rename yours/);
  assert.equal(read(home, recipe), 'mine');
});

test('the installer finds its files with CDPATH set', () => {
  const root = mkdtempSync(join(scratch, 'root'));
  assert.match(run('env', ['-C', scratch, 'CDPATH=.', 'with space/install', '--root', root]), /^installed in/);
});

test('a build of the archive names a space in its path as the obstacle', () => {
  const tree = mkdtempSync(join(scratch, 'my sources'));
  run('cp', ['-a', '--parents', 'CMakeLists.txt', 'deploy/package', 'deploy/lib', 'deploy/archive', tree]);
  assert.throws(() => run(join(tree, 'deploy/package'), ['archive']), /a path with a space: move or copy/);
});

test('the installer leaves other installations alone', () => {
  for (const path of ['usr/bin/glbpctl', 'usr/local/bin/glbpctl', 'usr/local/lib/systemd/system/glbpd.service', 'opt/glbpd/notes']) {
    const root = mkdtempSync(join(scratch, 'root'));
    write(root, { [path]: '' });
    for (const action of [[], ['--remove']])
      assert.throws(() => run(INSTALL, ['--root', root, ...action]), /was not installed by this script/);
    assert.deepEqual(filesIn(root), [path]);
  }
});

test("an upgrade refuses to replace the operator's files at paths that are new to it", () => {
  for (const [prefix, exported, own] of [
    ['/usr/local', ['opt/glbpd/share/glbpd', 'usr/local/share/glbpd'], 'usr/local/share/glbpd/notify.sh'],
    ['/srv/tools', [], 'usr/local/lib/systemd/system/glbpd.service'],
  ]) {
    const root = mkdtempSync(join(scratch, 'root'));
    run(INSTALL, ['--root', root, '--prefix', prefix]);
    run(INSTALL, ['--root', root]);
    for (const path of exported) rmSync(join(root, path), { recursive: true }); // as if the installed version lacked them
    write(root, { [own]: 'mine' });
    assert.throws(() => run(INSTALL, ['--root', root]), /was not installed by this script/);
    assert.equal(read(root, own), 'mine');
  }
});

test('a link that a rollback left behind does not stop an installation', () => {
  const root = mkdtempSync(join(scratch, 'root'));
  run(INSTALL, ['--root', root]);
  const installed = filesIn(root);
  rmSync(join(root, 'opt/glbpd/share/glbpd'), { recursive: true }); // as after a rollback to a version that lacks it
  run(join(root, 'opt/glbpd/install'), ['--remove', '--root', root]);
  run(INSTALL, ['--root', root]);
  assert.deepEqual(filesIn(root), installed);
});

test("the installer copies only the archive's files", () => {
  const [clean, source, root] = ['clean', 'source', 'root'].map((name) => mkdtempSync(join(scratch, name)));
  run(INSTALL, ['--root', clean]);
  run('tar', ['-xzf', ARCHIVE, '-C', source, '--strip-components', '1']);
  write(source, { key: KEY, '.ssh/key': KEY, 'bin/key': KEY });
  run(join(source, 'install'), ['--root', root]);
  assert.deepEqual(filesIn(root), filesIn(clean));
  assert.deepEqual(filesIn(join(root, 'opt/glbpd')), [...filesIn(unpacked), 'prefix'].sort());

  rmSync(join(source, 'lib/libc.so.6'));
  assert.throws(() => run(join(source, 'install'), ['--root', root]), /libc\.so\.6 is missing/);
  assert.deepEqual(filesIn(root), filesIn(clean));
});

test('a prefix that cannot work is refused before anything is installed', () => {
  const root = mkdtempSync(join(scratch, 'root'));
  write(root, { file: '' });
  for (const prefix of ['/', '/opt/glbpd', '//opt//glbpd/bin', '/srv/../opt/glbpd', 'relative', '/file/below']) {
    assert.throws(() => run(INSTALL, ['--root', root, '--prefix', prefix]), /--prefix (must|needs)|cannot write to/, prefix);
    assert.deepEqual(filesIn(root), ['file']);
  }
});
