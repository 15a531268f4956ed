// What an operator reads on a host of a test cluster.
import assert from 'node:assert/strict';
import { now, sleep } from './sh.mjs';

/** Waits until the text that `read` returns matches, and returns the match. */
export async function eventually(read, pattern, timeout = 30000) {
  for (const end = now() + timeout; ; await sleep(50)) {
    const text = await read();
    const match = pattern.exec(text);
    if (match) return match;
    assert.ok(now() < end, `no match for ${pattern} in:\n${text}`);
  }
}

export const logs = (host, pattern) => eventually(() => host.agentLog(), pattern);

export const doctorSays = (host, pattern) => eventually(() => host.ctl('doctor').stdout, pattern);

export const lastLine = (host, pattern) => host.agentLog().split('\n').findLast((line) => pattern.test(line)) ?? '';

/** Waits until the pool of `host` has the gateway of `other` in that state, or 'none'. */
export const sees = (host, other, state) => eventually(async () =>
  (await host.status()).groups[0].gateways.find(({ node }) => node === other.name)?.state ?? 'none', new RegExp(state));
