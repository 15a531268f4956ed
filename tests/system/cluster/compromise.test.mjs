// The procedure of docs/security.md for a compromised host, whose agent and gateway keep running.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { now, sleep } from '../../support/cluster/sh.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { codeBlock } from '../../support/manual.mjs';
import { until } from '../../support/wait.mjs';

const KEYS = [1, 2].map(() => randomBytes(32).toString('hex'));
const EVICTION = codeBlock('compromise-evict');

function setKeys(config, ids) {
  const keys = ids.map((id) => {
    const file = join(config.state_dir, `../key-${id}`);
    writeFileSync(file, KEYS[id - 1], { mode: 0o600 });
    return { id, file };
  });
  config.auth = { keys };
}

clusterTest('a compromised leader loses its traffic after the key is replaced and it is evicted',
  { n: 3, patch: (config) => setKeys(config, [1]) }, async (cluster) => {
    const compromised = cluster.avg();
    const rest = cluster.others(compromised);
    for (const ids of [[1, 2], [2]]) {
      for (const host of rest) {
        setKeys(host.config, ids);
        host.writeConfig();
        assert.equal(host.ctl('reload').status, 0);
      }
    }
    const names = rest.map(({ name }) => name).sort();
    const serve = (expected) => (world) => names.every((name) => {
      const { avg, gateways = [] } = world.get(name).pool.json ?? {};
      return names.includes(avg) && `${gateways.filter(({ weight }) => weight > 0).map(({ id }) => id).sort()}` === `${expected}`;
    });
    await cluster.until(now(), serve(cluster.names), { timeout: 15000, what: 'a new leader that keeps all three' });

    const [, command] = /^ssh \S+ sudo glbpctl (\w+) bff-3$/m.exec(EVICTION);
    await until('the eviction', () => rest[0].ctl(command, compromised.name).status === 0);
    await cluster.until(now(), serve(names), { timeout: 15000, what: 'the pool without it' });
    await sleep(3000); // neither its hellos nor its healthy gateway bring it back
    assert.ok(serve(names)(cluster.timeline.world()));
  });
