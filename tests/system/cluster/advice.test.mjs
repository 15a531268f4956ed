// Faults whose obvious remedy does not end them. Each test does what glbpctl doctor prints, and nothing else.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe } from 'node:test';
import { makeCertificate } from '../../support/cluster/certificate.mjs';
import { writeKey } from '../../support/cluster/faults.mjs';
import { attempt, glbpctl } from '../../support/cluster/installed.mjs';
import { sees, untilMatch } from '../../support/cluster/operator.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';

/** @typedef {import('../../support/cluster/cluster.mjs').Cluster['hosts'][number]} Host */

const HOUR_S = 3600;
const OPTIONS = { period: 500, hello: 250, hold: 5000, patch(config) {
  config.auth = { keys: [{ id: 1, file: writeKey(join(config.state_dir, '..'), 1, 'old') }] };
} };

/** @type {(host: Host, pattern: RegExp) => Promise<unknown>} */
const doctorSays = (host, pattern) => untilMatch(() => glbpctl(host, 'doctor'), pattern, 60_000);

describe("doctor's advice ends the fault", SIDE_BY_SIDE, () => {
  clusterTest('when all key files were replaced without a reload, and one agent restarts', { ...OPTIONS, n: 3 }, async ({ hosts }) => {
    for (const host of hosts) {
      rmSync(host.config.auth.keys[0].file);
      writeKey(host.dir, 1, 'new');
    }
    hosts[2].kill('SIGTERM');
    await hosts[2].agent.exited;
    hosts[2].startAgent();
    for (const host of hosts) await doctorSays(host, /to any host where it differs, and run glbpctl reload on all hosts\n/);

    // No file differs, so there is nothing to copy.
    for (const host of hosts) assert.equal((await attempt(host, 'reload')).code, 0);
    await Promise.all(hosts.map((host) => doctorSays(host, /^nothing is wrong\n$/)));
  });

  clusterTest("when the host's clock is behind its new certificate", { ...OPTIONS, n: 1, started: false }, async (cluster) => {
    const [host] = cluster.hosts;
    const { cert, key } = makeCertificate(join(host.dir, 'site'), 'localhost');
    await new Promise((ready) => {
      cluster.tool(host.i, 'front.mjs', [cert, key, '{}', '{}'], ready);
    });
    host.config.groups[0].checks.push({ url: 'https://localhost/health', ca: cert, timeout_ms: 5000 });
    host.fakeClock();
    host.setClock(-HOUR_S);
    host.startAgent();
    await doctorSays(host, /the check rejects its certificate; renew that if it has expired, or else check this host's clock/);

    host.setClock(0);
    await sees(host, host, 'active');
    assert.doesNotMatch(await glbpctl(host, 'doctor'), /certificate/);
  });
});
