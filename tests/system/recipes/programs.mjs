// Changes the version of glbpd on a recipe's hosts. ../package runs the real installers.
import assert from 'node:assert/strict';
import { dirname, join } from 'node:path';
import { run } from '../../support/cluster/sh.mjs';
import { buildRelease, commitOf, LAST_RELEASE } from '../../support/releases.mjs';

/** The folders in which a host has the programs of the working tree, and those of the last release. */
export const [CURRENT, LAST] = ['/run/tools/bin', '/run/tools/last'];

/** Gives the hosts the programs of the last release, before their agents start. */
export async function installLastRelease(site) {
  const built = dirname(await buildRelease(LAST_RELEASE));
  await site.each(({ root }) => root.run(`install -D -t ${LAST} '${built}'/glbp{d,ctl}; ln -sf ${LAST}/* /usr/local/bin`));
}

/** Gives them that release's glbpd-setup too. `installSetup` brings back the working tree's. */
export function installLastSetup(site) {
  const archive = join(site.dir, 'last-setup.tar');
  run('git', ['archive', '--output', archive, `${commitOf(LAST_RELEASE)}:deploy/install`]);
  return site.each(({ root }) => root.run(`tar -xf ${archive} --one-top-level=/run/last-setup; cd /run/last-setup; rm /opt/glbpd/share/glbpd/setup/*
    cp setup/glbpd-setup /opt/glbpd/bin; cp setup/* gateway.json nginx/* /opt/glbpd/share/glbpd/setup`));
}

/** Checks the configuration with the programs of that folder, and restarts the agent with them. Resolves when the pool is whole again. */
export async function replaceAgent(reader, { root }, folder) {
  await root.run(`${folder}/glbpctl check-config /etc/glbpd/gateway.json
    ln -sf ${folder}/glbpd ${folder}/glbpctl /usr/local/bin; systemctl restart glbpd`);
  await reader.roles();
  const { version } = JSON.parse(await root.run('glbpctl status --json'));
  assert.ok((await root.run(`${folder}/glbpd --version`)).includes(version));
}
