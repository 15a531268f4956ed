// Builds main.js with Vite: once with `src/http.ts` of docs/https.md, and once with plain axios.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createProject, runVite } from '../../browser/setup-app.mjs';
import { LIVE_CLIENT } from '../../https-setup.mjs';

const HTTP_FILES = {
  plain: "import axios from 'axios'\nexport const http = axios.create()\n",
  client: LIVE_CLIENT.replace(/^ *credentials: .*\n/m, ''), // That line is only for an app with cookies.
};
const HTML = '<!doctype html><meta charset="utf-8"><div id="app"></div><script type="module" src="/main.js"></script>\n';
const ROUTE = "export default { render: () => 'Your orders' };\n";

/** Resolves with the folders of the apps `plain` and `client`, which are below `dir`. */
export async function buildApps(dir) {
  const main = readFileSync(new URL('main.js', import.meta.url), 'utf8');
  const apps = {};
  for (const [name, http] of Object.entries(HTTP_FILES)) {
    const root = createProject({ dir }, name, { 'index.html': HTML, 'main.js': main, 'http.ts': http });
    await runVite(root);
    apps[name] = join(root, 'dist');
    writeFileSync(join(apps[name], 'assets/route.js'), ROUTE);
    writeFileSync(join(apps[name], 'assets/blank.html'), '<!doctype html>\n');
  }
  return apps;
}
