// The manual's recipes for nginx at a virtual address, taken from their pages.
import { writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { readPage } from '../../markdown.mjs';

/** The lines for nginx's `http` block, the API's location and glbpd-health.conf, and the settings for the agents' group. */
export function backupsRecipe() {
  const recipe = readPage('docs/recipes.md').section("Hide a crash with nginx's backups");
  return {
    http: recipe.code({ containing: 'upstream bff' }),
    location: recipe.code({ containing: 'proxy_connect_timeout' }),
    health: recipe.code({ containing: 'error_page' }),
    group: JSON.parse(`{${/`("hang_grace_ms": \d+)`/.exec(recipe.text)[1]}}`),
  };
}

/** Writes the script that reloads the nginx of `dir`. Returns its path, the flags of `glbpctl apply`, and the unit's capability. */
export function installReloadRecipe(dir) {
  const recipe = readPage('docs/forwarders.md').section('Reload nginx when the gateway goes down').code({ language: 'sh' });
  const [, text] = /<<'EOF'\n(#!.*?\n)EOF\n/s.exec(recipe);
  const [, flags, installed] = /APPLY="(.*) (\S+)"/.exec(recipe);
  const [, capability] = /AmbientCapabilities=CAP_(\w+)/.exec(recipe);
  const script = join(dir, basename(installed));
  writeFileSync(script, text.replaceAll('/run/nginx.pid', join(dir, 'nginx.pid')), { mode: 0o755 });
  return { script, flags: flags.split(' '), capability: capability.toLowerCase() };
}
