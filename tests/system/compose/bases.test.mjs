// An image that starts from a moving distribution can stop building on any day.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

const DOCKERFILE = readFileSync('deploy/Dockerfile', 'utf8');
const stages = [...DOCKERFILE.matchAll(/^FROM (\S+)(?: AS (\S+))?$/gm)].map(([, base, name]) => ({ base, name }));

test('each stage starts from a named stable release of Debian', () => {
  const images = stages.map(({ base }) => base).filter((base) => base !== 'scratch' && !stages.some(({ name }) => name === base));
  assert.ok(images.length > 0);
  for (const image of images) assert.match(image, /^(debian:|\w+:\d+-)(bookworm|trixie)(-slim)?$/);
});

test("the build stage has the GCC that CMake requires, and adds only its own release's backports", () => {
  const [, required] = /"GNU" AND CMAKE_C_COMPILER_VERSION VERSION_LESS (\d+)/.exec(readFileSync('CMakeLists.txt', 'utf8'));
  const [image, release] = stages.find(({ name }) => name === 'build').base.split('-');
  assert.equal(image, `gcc:${required}`);
  assert.deepEqual(DOCKERFILE.match(/(?<='deb \S+ )\S+/g), [`${release}-backports`]);
});
