// A Vue app with `src/http.ts` of docs/https.md on a site of ./site.mjs, and the same app without glbpd. It is built with the
// package in client/dist, because the package's division into files decides what a page loads first.
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { API_LINE, FIVE_LINES, LIVE_CLIENT, withEntry } from '../https-setup.mjs';
import { withSiteNames } from '../nginx.mjs';

/**
 * @typedef {object} Kind
 * @property {'none' | 'ordinary' | 'lazy'} entry the client's entry
 * @property {'axios' | 'fetch'} [caller] With the client, `fetch` is that of `useGLBP()`.
 * @property {'cookie' | 'token'} [login]
 * @property {(http: string) => string} [edit] changes `http.ts`
 */

const PACKAGES = { 'glbp-client': 'client', axios: 'client/node_modules/axios', vue: 'client/node_modules/vue' };
/** The defaults of Vue's plugins for Vite and webpack. */
const VUE_FLAGS = { __VUE_OPTIONS_API__: true, __VUE_PROD_DEVTOOLS__: false, __VUE_PROD_HYDRATION_MISMATCH_DETAILS__: false };

const WITHOUT_CLIENT = "import axios from 'axios'\nexport const http = axios.create()\n";

const LOGINS = {
  cookie: "const headers = {}\nif (globalThis.document) document.cookie = 'session=1; Domain=shop.test; Path=/; Secure'\n",
  token: "const headers = { Authorization: 'Bearer 1' }\n",
};

const NO_PLUGIN = 'export const install = (app) => app\nconst useFetch = () => fetch\n';
const PLUGIN = `import { createGlbpPlugin, useGLBP } from 'glbp-client/vue'
  import { glbp } from './http.ts'
  export const install = (app) => app.use(createGlbpPlugin(glbp))
  const useFetch = () => useGLBP().fetch\n`;

const SEND_WITH_AXIOS = `import { http } from './http.ts'
  export const install = (app) => app
  export const useSend = () => async (method, url, data) => (await http.request({ method, url, data, headers })).data\n`;

const SEND_WITH_FETCH = `export function useSend() {
    const send = useFetch()
    return async (method, url, data, init) => {
      const response = await send(url, { method, ...init, body: JSON.stringify(data), headers: { ...headers, ...(data && { 'Content-Type': 'application/json' }) } })
      const text = await response.text()
      if (!response.ok) throw new Error('status ' + response.status)
      return JSON.parse(text)
    }
  }\n`;

/** Replaces the manual's names with the site's. */
export const forSite = (site, code) => withSiteNames(code.replace('*.shop.example.com', '*.shop.test'), site.id);

/** The manual's file is for axios and cookies. With the Vue plugin, that starts the client. */
function httpFile({ entry, caller, login }) {
  if (entry === 'none') return WITHOUT_CLIENT;
  const http = login === 'cookie' ? LIVE_CLIENT : LIVE_CLIENT.replace(/^ *credentials: .*\n/m, '');
  return caller === 'axios' ? http : http.replaceAll(/^.*(axios|glbp\.start).*\n/gm, '');
}

/**
 * The files `http.ts` and `api.js`. An app passes itself to `install()` of the latter. In a component, `useSend()` then returns
 * `send(method, url, data)`, which resolves with the response's JSON, and rejects for an error status.
 * @param {object} site
 * @param {Kind} kind
 * @returns {Record<string, string>}
 */
export function apiFiles(site, { entry, caller = 'axios', login = 'cookie', edit = (http) => http }) {
  const api = caller === 'axios' ? SEND_WITH_AXIOS : (entry === 'none' ? NO_PLUGIN : PLUGIN) + SEND_WITH_FETCH;
  return {
    'http.ts': forSite(site, withEntry(edit(httpFile({ entry, caller, login })), entry)),
    'api.js': withEntry(api, entry) + LOGINS[login],
  };
}

/** The lines of the HTTPS setup for the page's own `server` block. The site's name leads to the BFF and the agent of bff-1. */
export const originLines = (site) => `${withSiteNames(FIVE_LINES, site.id)}
  location ^~ /api/ { ${API_LINE} proxy_pass http://127.0.0.1:3000; }`.replaceAll('127.0.0.1', site.hosts[0].address);

/** Creates the app's folder with these files, by name, and returns it. */
export function createProject(site, name, files) {
  assert.ok(existsSync('client/dist'), 'the client is not built: run npm --prefix client run build');
  const root = join(site.dir, `app-${name}`);
  mkdirSync(join(root, 'node_modules'), { recursive: true });
  for (const [library, path] of Object.entries(PACKAGES)) symlinkSync(resolve(path), join(root, 'node_modules', library));
  for (const [file, text] of Object.entries(files)) writeFileSync(join(root, file), text);
  return root;
}

/** `config` has further settings for Vite. */
export async function runVite(root, config) {
  const vite = await import(createRequire(resolve('client/package.json')).resolve('vite'));
  await vite.build({ root, configFile: false, logLevel: 'error', define: VUE_FLAGS, ...config });
}

const pageWith = (head, script) => `<!doctype html>
  <html><head><meta charset="utf-8">${head}</head><body><div id="app"></div>${script}</body></html>`;

const BUNDLERS = {
  async vite({ root, base, outDir, head }) {
    writeFileSync(join(root, 'index.html'), pageWith(head, '<script type="module" src="/main.js"></script>'));
    await runVite(root, { base, build: { outDir } });
  },
  'webpack-module': (settings) => BUNDLERS.webpack(settings, true),
  async webpack({ root, base, outDir, head }, isModule = false) {
    const { default: webpack } = await import('webpack');
    const stats = await promisify(webpack)({
      mode: 'production',
      context: root,
      entry: './main.js',
      output: { path: outDir, publicPath: base, filename: 'assets/[name].js', module: isModule },
      experiments: { outputModule: isModule },
      optimization: { minimize: false }, // takes most of a build's time
      performance: false,
      plugins: [new webpack.DefinePlugin(VUE_FLAGS)],
    });
    assert.ok(!stats.hasErrors() && !stats.hasWarnings(), stats.toString('errors-warnings'));
    writeFileSync(join(outDir, 'index.html'), pageWith(head, `<script ${isModule ? 'type="module"' : 'defer'} src="${base}assets/main.js"></script>`));
  },
};

/**
 * Builds the app whose files include `main.js` into the site's folder `www/NAME`. Resolves with its URL.
 * @param {object} site
 * @param {string} name
 * @param {Record<string, string>} files
 * @param {{ head?: string, bundler?: 'vite' | 'webpack' | 'webpack-module' }} [options]
 * @returns {Promise<string>}
 */
export async function buildApp(site, name, files, { head = '', bundler = 'vite' } = {}) {
  await BUNDLERS[bundler]({ root: createProject(site, name, files), base: `/${name}/`, outDir: join(site.dir, 'www', name), head });
  return `${site.url}/${name}/`;
}

/** Runs in the page. The client stores its pool once it has loaded and reached an agent. */
export const hasStoredPool = () => Object.values(localStorage).some((text) => text.includes('"pool"'));
