// Builds ../app with Vite, around the client of docs/nginx-cors.md.
import { cpSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { codeBlock } from '../../../support/manual.mjs';
import { withSiteNames } from '../../../support/nginx.mjs';
import { ROOT } from './page.mjs';

const EXAMPLE = join(ROOT, 'client/example');

export async function buildApp({ id, dir, root }) {
  const source = join(dir, 'app');
  cpSync(new URL('../app', import.meta.url), source, { recursive: true });
  symlinkSync(join(EXAMPLE, 'node_modules'), join(source, 'node_modules'));
  writeFileSync(join(source, 'client.js'), `${withSiteNames(codeBlock('setup-client-create'), id)}\nexport { glbp }`);
  const vite = await import(createRequire(join(EXAMPLE, 'package.json')).resolve('vite'));
  await vite.build({
    root: source, configFile: join(EXAMPLE, 'vite.config.ts'), base: '/', logLevel: 'error', build: { outDir: root, emptyOutDir: true },
  });
}
