// The release that contains the archive GLBP_ARCHIVE: its files, records for scanners, symbols, sources, the client, the
// signature and the version.
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { run } from '../../support/cluster/sh.mjs';

const ARCHIVE = process.env.GLBP_ARCHIVE;
const RELEASE = dirname(ARCHIVE);
const VERSION = /^project\(glbpd VERSION (\S+)/m.exec(readFileSync('CMakeLists.txt', 'utf8'))[1];
const scratch = mkdtempSync(join(tmpdir(), 'glbp-release-'));
process.on('exit', () => rmSync(scratch, { recursive: true }));
const read = (...path) => readFileSync(join(...path), 'utf8');

function unpack(file) {
  const directory = mkdtempSync(join(scratch, 'unpacked'));
  run('tar', ['-xf', file, '-C', directory, '--strip-components', '1']);
  return directory;
}

/** A tree of its own with the release scripts and the files that state the version. */
function copySources() {
  const tree = mkdtempSync(join(scratch, 'tree'));
  const paths = ['deploy', 'docs', 'CHANGELOG.md', 'CMakeLists.txt', 'tests/protocol/m32/CMakeLists.txt', 'package.json',
    ...readdirSync('client').filter((name) => name.endsWith('.md')).map((name) => `client/${name}`),
    ...['client', 'client/example'].flatMap((folder) => [`${folder}/package.json`, `${folder}/package-lock.json`])];
  for (const path of paths) cpSync(path, join(tree, path), { recursive: true });
  return tree;
}

/** The packages that dpkg reads from the records below `root`, in the form of libraries.tsv. */
function recordedPackages(root) {
  const database = mkdtempSync(join(scratch, 'dpkg'));
  const records = join(root, 'var/lib/dpkg/status.d');
  writeFileSync(join(database, 'status'), readdirSync(records).map((name) => read(records, name)).join('\n'));
  const format = '${Package}\t${Version}\t${source:Package}\t${source:Version}\n';
  return run('dpkg-query', [`--admindir=${database}`, '--show', `--showformat=${format}`]).trim().split('\n').sort();
}

const bundle = unpack(ARCHIVE);
const libraries = read(bundle, 'licenses/libraries.tsv').trim().split('\n').slice(1).sort();

test('a release has every file for both architectures, and SHA256SUMS covers them all', () => {
  const files = readdirSync(RELEASE).filter((name) => name !== 'SHA256SUMS');
  const own = run('dpkg', ['--print-architecture']).trim();
  assert.deepEqual(files.map((name) => name.replace(VERSION, 'V').replace(/\d{14}/, 'TIME')).sort(), [
    'glbp-client-V.tgz', 'glbpd-V-TIME.aarch64.rpm', 'glbpd-V-TIME.x86_64.rpm',
    `glbpd_V+TIME_${own}.deb`, `glbpd-dbgsym_V+TIME_${own}.deb`,
    ...['amd64', 'arm64'].flatMap((arch) => [`glbpd-V-linux-${arch}.tar.gz`, `glbpd-V-linux-${arch}.cdx.json`,
      `glbpd-V-debug-symbols-${arch}.tar.gz`, `glbpd-V-library-sources-${arch}.tar`]),
  ].sort());
  const checked = run('env', ['-C', RELEASE, 'LC_ALL=C', 'sha256sum', '--check', 'SHA256SUMS']);
  assert.deepEqual(checked.trim().split('\n').sort(), files.map((name) => `${name}: OK`).sort());
});

for (const [arch, emulator, loader] of [
  ['amd64', 'qemu-x86_64', 'ld-linux-x86-64.so.2'],
  ['arm64', 'qemu-aarch64', 'ld-linux-aarch64.so.1'],
]) {
  test(`the ${arch} archive runs, and the release has the source package of each of its libraries`, () => {
    const root = unpack(join(RELEASE, `glbpd-${VERSION}-linux-${arch}.tar.gz`));
    const lib = join(root, 'lib');
    for (const name of ['glbpd', 'glbpctl']) {
      const argv = [join(lib, loader), '--inhibit-rpath', ':', '--library-path', lib, join(root, 'bin', name), '--version'];
      assert.ok(run(emulator, argv).includes(`${name} ${VERSION}`));
    }

    const sources = unpack(join(RELEASE, `glbpd-${VERSION}-library-sources-${arch}.tar`));
    const found = readdirSync(sources).filter((name) => name.endsWith('.dsc')).map((name) => {
      const dsc = read(sources, name);
      for (const [, hash, file] of dsc.matchAll(/^ (\w{64}) \d+ (\S+)$/gm))
        assert.equal(run('sha256sum', [join(sources, file)]).slice(0, 64), hash);
      return `${/^Source: (.*)/m.exec(dsc)[1]}\t${/^Version: (.*)/m.exec(dsc)[1]}`;
    });
    const rows = read(root, 'licenses/libraries.tsv').trim().split('\n').slice(1);
    assert.deepEqual(new Set(found), new Set(rows.map((row) => row.split('\t').slice(2).join('\t'))));
  });
}

test('the archive and the image have a dpkg record of each library', () => {
  const image = join(scratch, 'image');
  run('deploy/image/make-root', [ARCHIVE, image]);
  assert.deepEqual(recordedPackages(bundle), libraries);
  const [certificates, ...rest] = recordedPackages(image);
  assert.match(certificates, /^ca-certificates\t/);
  assert.deepEqual(rest, libraries);
  for (const root of [bundle, image]) {
    assert.match(read(root, 'etc/os-release'), /^VERSION_ID="12"$/m);
    assert.match(read(root, 'etc/debian_version'), /^12\./);
  }
});

test('the SBOM names each library and its source package', () => {
  const { metadata, components } = JSON.parse(read(ARCHIVE.replace(/tar\.gz$/, 'cdx.json')));
  assert.equal(metadata.component.version, VERSION);
  const listed = components.filter(({ type }) => type === 'library').map(({ purl }) => {
    const { pathname, searchParams } = new URL(purl);
    return `${decodeURIComponent(pathname.replace('deb/debian/', ''))}@${searchParams.get('upstream')}`.replaceAll('@', '\t');
  });
  assert.deepEqual(listed.sort(), libraries);
});

test('the debug symbols belong to the stripped programs', () => {
  const symbols = unpack(ARCHIVE.replace('-linux-', '-debug-symbols-'));
  const buildId = (file) => /Build ID: (\w+)/.exec(run('readelf', ['--notes', file]))[1];
  for (const name of ['glbpd', 'glbpctl']) {
    const [program, debug] = [join(bundle, 'bin', name), join(symbols, `${name}.debug`)];
    assert.equal(buildId(debug), buildId(program));
    assert.doesNotMatch(run('readelf', ['--sections', program]), /\.debug_info|\.symtab/);
    const [, main] = /^(\w+) T main$/m.exec(run('nm', [debug]));
    assert.match(run('addr2line', ['-e', debug, main]), /agent\/\w+\/main\.c:\d+/);
  }
});

test("the client's tarball can be imported", async () => {
  const client = unpack(join(RELEASE, `glbp-client-${VERSION}.tgz`));
  assert.equal(typeof (await import(join(client, 'dist/index.js'))).createGlbp, 'function');
});

test('deploy/version finds each file that disagrees, and sets them all', () => {
  const tree = copySources();
  const version = (...args) => run(join(tree, 'deploy/version'), args).trim();
  assert.equal(version(), VERSION);
  for (const path of ['package.json', 'client/package.json', 'client/example/package-lock.json', 'docs/modes/setup.md']) {
    writeFileSync(join(tree, path), read(path).replaceAll(VERSION, '9.9.9'));
    assert.throws(version, new RegExp(`${path}:\\d+: 9\\.9\\.9, but`));
    assert.throws(() => run(join(tree, 'deploy/package'), ['release']), /9\.9\.9, but/);
    cpSync(path, join(tree, path));
  }
  assert.throws(() => version('1.0'), /usage/);
  assert.equal(version('10.20.30'), '10.20.30');
  const { packages: { '': own, ...dependencies } } = JSON.parse(read(tree, 'client/package-lock.json'));
  assert.equal(own.version, '10.20.30');
  assert.doesNotMatch(JSON.stringify(dependencies), /10\.20\.30/);
  writeFileSync(join(tree, 'CHANGELOG.md'), '## 10.20.3\n');
  assert.throws(() => run(join(tree, 'deploy/package'), ['release']), /CHANGELOG\.md has no section/);
});

// Signing is independent of the format, so this packs an empty client.
test('--sign signs the checksums, and a later build leaves no stale signature', (t) => {
  const tree = copySources();
  const home = join(scratch, 'gnupg');
  const withKeys = (...argv) => run('env', ['-C', tree, `GNUPGHOME=${home}`, 'NO_INSTALL=1', ...argv]);
  mkdirSync(home, { mode: 0o700 });
  t.after(() => withKeys('gpgconf', '--kill', 'gpg-agent'));
  writeFileSync(join(tree, 'client/package.json'), JSON.stringify({ name: 'glbp-client', version: VERSION }));
  cpSync('client/package-lock.json', join(tree, 'client/node_modules/.package-lock.json'));
  run('touch', ['-d', 'yesterday', join(tree, 'client/package-lock.json')]);

  assert.throws(() => withKeys('deploy/package', '--sign', 'test-key', 'npm'), /no secret key 'test-key'/);
  withKeys('gpg', '--batch', '--passphrase', '', '--quick-generate-key', 'test-key', 'ed25519');
  withKeys('deploy/package', '--sign', 'test-key', 'npm');
  withKeys('gpg', '--verify', 'build/package/SHA256SUMS.asc', 'build/package/SHA256SUMS');
  assert.match(read(tree, 'build/package/SHA256SUMS'), /glbp-client-.*\.tgz/);
  withKeys('deploy/package', 'npm');
  assert.ok(!readdirSync(join(tree, 'build/package')).includes('SHA256SUMS.asc'));
});
