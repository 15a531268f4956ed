#!/usr/bin/env node
// Records the fixtures of the last release in tests/golden/releases, by running it. Needs root.
//
//   GLBPD=$(tests/system/compat/build-release VERSION) tests/system/compat/record.mjs VERSION CONFIGS
//
// CONFIGS is a folder with the configuration files that the release ships or prints. These files and the
// release's public names replace those of the release before.
import '../../support/script.mjs';
import { copyFileSync, existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster, GLBPD } from '../../support/cluster/cluster.mjs';
import { equalPools, outOfPools } from '../../support/cluster/predicates.mjs';
import { LAST_RELEASE } from '../../support/releases.mjs';
import { GOLDEN, recordConfigs, recordNames } from './fixtures.mjs';
import { publicNames } from './names.mjs';

const STATE_WRITE_MS = 3000;
const [release, configFolder = ''] = process.argv.slice(2);
if (release !== LAST_RELEASE || !existsSync(configFolder) || readdirSync(configFolder).length === 0) {
  console.error('usage: record.mjs VERSION CONFIGS; tests/releases.txt must end with VERSION, and the folder CONFIGS must hold its configuration files');
  process.exit(2);
}
const dir = join(GOLDEN, release);
const save = (name, text) => writeFileSync(join(dir, name), text);
mkdirSync(dir, { recursive: true });

const cluster = new Cluster({ n: 4 });
await cluster.prepare();
const names = await publicNames(cluster, GLBPD);

// The stored pool has one gateway of each kind: reweighted, crashed, healthy and drained.
const [host, crashed] = cluster.hosts;
const alive = cluster.others(crashed).map(({ name }) => name);
if ((await host.status()).groups[0].draining) throw new Error(`${host.name} led first, and is drained: record again on an idle machine`);
host.ctl('weight', 'web', '40');
await cluster.until(crashed.crash(), (world) => outOfPools(alive, crashed.name)(world) && equalPools(alive)(world),
  { timeout: 30000, stable: STATE_WRITE_MS, what: 'the crash' });
save('pool.json', (await host.get('/pool')).body);
save('incarnation.txt', `${(await host.status()).incarnation}\n`);
copyFileSync(`${host.config.state_dir}/state`, join(dir, 'state'));
recordNames(names);
recordConfigs(configFolder);
await cluster.stop();
