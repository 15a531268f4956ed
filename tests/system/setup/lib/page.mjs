// The text of docs/modes/setup.md and docs/modes/setup-client.md, with the names that tests/support/browser/isolate provides.
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { Markdown, readPage } from '../../../support/markdown.mjs';
import { withSiteNames } from '../../../support/nginx.mjs';

export const ROOT = fileURLToPath(new URL('../../../..', import.meta.url));

/** Both pages, as one. */
export const pages = new Markdown(['setup', 'setup-client'].map((name) => readPage(`docs/modes/${name}.md`).text).join(''), 'the setup');

/** The only code block that contains `text`, for the site `id`. */
export const block = (id, text) => withSiteNames(pages.code({ containing: text }), id);

/** A page's gateway.json, without the virtual address, which the hosts of these tests lack. */
function configWith(text) {
  const config = JSON.parse(pages.code({ language: 'json', containing: text }));
  for (const name of ['addresses', 'ports']) delete config.groups[0][name];
  return config;
}

/** The first page's. tests/system/installation compares it with what glbpd-setup writes. */
export const firstConfig = () => configWith('"port"');

/** The second page's. */
export const clientConfig = () => configWith('"cors"');

/** The page's example of a site's file, with both includes. */
export const siteFile = (id) => block(id, '/conf.d/shop.conf');

/** That file, if its owner forgot the step for the Host line. */
export const withoutHostStep = (config) => change(change(config, '$glbpd_host', '$host'), /^ *include glbpd-proxy.conf;.*\n/m, '');

/** That file as it was before glbpd. Start nginx with it and without the shipped files. */
export const withoutGlbpd = (config) => change(withoutHostStep(config), /^ *include glbpd-server.conf;.*\n/m, '');

/** Replaces `pattern`, which `text` must contain. */
export function change(text, pattern, replacement) {
  const changed = text.replace(pattern, replacement);
  assert.notEqual(changed, text, `no ${pattern} in:\n${text}`);
  return changed;
}
