// Builds ./shop.js three times: as it was, with the setup's client, and with that client but without its option `credentials`.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { codeBlock } from '../../../support/manual.mjs';
import { withSiteNames } from '../../../support/nginx.mjs';
import { change, ROOT } from '../lib/page.mjs';

const PLAIN = `window.shop = createShop({
  fetch, xhr: axios.create(), viaFetch: axios.create({ adapter: 'fetch' }), events: (path) => new EventSource(path),
});`;

const withClient = (client) => `${client}
  window.glbp = glbp;
  window.http = http;
  window.fetch = glbp.fetch;
  window.shop = createShop({
    fetch,
    xhr: http,
    viaFetch: axios.create({ adapter: glbpAdapter(glbp, { adapter: 'fetch' }) }),
    events: (path) => glbp.events(path),
  });`;

export async function buildPages({ id, root }) {
  const client = withSiteNames(codeBlock('setup-client-create'), id) + change(withSiteNames(codeBlock('setup-client-axios'), id), /^import axios .*\n/m, '');
  const pages = { plain: PLAIN, client: withClient(client), forgetful: withClient(change(client, /^ *credentials: .*\n/m, '')) };
  for (const [name, code] of Object.entries(pages)) {
    await build({
      stdin: {
        contents: `import axios from 'axios'; import { createShop } from './shop.js'; ${code}`,
        resolveDir: join(ROOT, 'tests/system/setup/login'),
      },
      absWorkingDir: ROOT,
      alias: { 'glbp-client': './client/src', 'axios': './tests/node_modules/axios' },
      banner: { js: 'window.warnings = []; console.warn = (text) => warnings.push(text);' },
      bundle: true,
      format: 'esm',
      outfile: join(root, `${name}.js`),
      logLevel: 'error',
    });
    writeFileSync(join(root, `${name}.html`), `<!doctype html><script type="module" src="/${name}.js"></script>`);
  }
}
