#!/usr/bin/env node
// Records the fixtures of a release in tests/golden/releases/VERSION, by running it. Needs root.
//
//   GLBPD=$(tests/system/compat/build-release VERSION) tests/system/compat/record.mjs VERSION
import '../../support/script.mjs';
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { Cluster, GLBPD } from '../../support/cluster/cluster.mjs';
import { equalPools, outOfPools } from '../../support/cluster/predicates.mjs';
import { publicNames } from './names.mjs';

const STATE_WRITE_MS = 3000;
const dir = new URL(`../../golden/releases/${process.argv[2]}/`, import.meta.url);
const save = (name, text) => writeFileSync(new URL(name, dir), text);
mkdirSync(dir, { recursive: true });

const cluster = new Cluster({ n: 4 });
await cluster.prepare();
save('names.txt', `${(await publicNames(cluster, GLBPD)).join('\n')}\n`);

// The stored pool has one gateway of each kind: reweighted, crashed, healthy and drained.
const [host, crashed] = cluster.hosts;
const alive = cluster.others(crashed).map(({ name }) => name);
if ((await host.status()).groups[0].draining) throw new Error(`${host.name} led first, and is drained: record again on an idle machine`);
host.ctl('weight', 'web', '40');
await cluster.until(crashed.crash(), (world) => outOfPools(alive, crashed.name)(world) && equalPools(alive)(world),
  { timeout: 30000, stable: STATE_WRITE_MS, what: 'the crash' });
save('pool.json', (await host.get('/pool')).body);
save('incarnation.txt', `${(await host.status()).incarnation}\n`);
copyFileSync(`${host.config.state_dir}/state`, new URL('state', dir));
await cluster.stop();
