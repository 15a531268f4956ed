// Runs the manual's client code in Node, on a host of a recipe.
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { build } from 'esbuild';

/** Bundles a recipe's client code. Resolves with the file's path. */
export async function buildApp(site, code) {
  const { outputFiles: [bundle] } = await build({
    stdin: { contents: code, resolveDir: resolve() },
    alias: { 'glbp-client': resolve('client/src/index.ts') },
    bundle: true, globalName: 'app', write: false,
  });
  return site.share('app.js', bundle.text);
}

/** Runs a recipe's client code for each user. Resolves with the hosts that each of them reached. */
export async function visit(host, code, { users, requests }) {
  const app = await buildApp(host.site, code);
  const visitors = host.root.start('users',
    `NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt exec node /run/tools/users.mjs '${app}' ${users} ${requests}`);
  assert.equal((await visitors.exited).code, 0, visitors.text());
  return JSON.parse(visitors.text());
}
