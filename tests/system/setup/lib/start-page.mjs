// The nginx lines that docs/variants.md writes by hand, for `startNginx` of ./site.mjs.
import assert from 'node:assert/strict';
import { API_LINE, BFF_BY_HAND } from '../../../support/https-setup.mjs';
import { codeBlocks } from '../../../support/manual.mjs';
import { readPage } from '../../../support/markdown.mjs';
import { withCertificate } from '../../../support/nginx.mjs';
import { change } from './page.mjs';

const page = readPage('docs/variants.md');

/** The server block for a new site. */
export const BFF_CONF = withCertificate(BFF_BY_HAND, '/etc/ssl/site.pem', '/etc/ssl/site.key');

/** Returns `code`, which that page or the runbook must print. */
export function advised(code) {
  const blocks = codeBlocks('new-host-nginx', 'own-cors-nginx', 'by-hand-nginx').map((block) => block.trim());
  const spans = [...page.spans, ...blocks, ...readPage('docs/runbook.md').section('Behind the proxy').spans];
  assert.ok(spans.includes(code), `the manual no longer has "${code}"`);
  return code;
}

/** The page's step for a site that cannot have glbpd-errors.conf. */
export const withoutInclude = (config) => change(change(config, 'include glbpd-errors.conf;', '').replaceAll(API_LINE, ''), advised('502 @glbpd'), advised('599 /'));

/** An `editShipped` that breaks glbpd-errors.conf. */
export const breaking = (pattern, replacement = '') => (text, name) => (name === 'glbpd-errors.conf' ? change(text, pattern, replacement) : text);
