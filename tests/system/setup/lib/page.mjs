// The files of docs/modes/setup.md and docs/nginx-cors.md, with the names that tests/support/browser/isolate provides.
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { codeBlock } from '../../../support/manual.mjs';
import { withSiteNames } from '../../../support/nginx.mjs';

export const ROOT = fileURLToPath(new URL('../../../..', import.meta.url));

/** A page's gateway.json, without the virtual address, which the hosts of these tests lack. */
function configWith(code) {
  const config = JSON.parse(code);
  for (const name of ['addresses', 'ports']) delete config.groups[0][name];
  return config;
}

/** The first page's. tests/system/installation compares it with what glbpd-setup writes. */
export const firstConfig = () => configWith(codeBlock('setup-config'));

/** The second page's. */
export const clientConfig = () => configWith(codeBlock('setup-client-config'));

/** The page's example of a site's file, with both includes. */
export const siteFile = (id) => withSiteNames(codeBlock('setup-client-shop-nginx'), id);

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
