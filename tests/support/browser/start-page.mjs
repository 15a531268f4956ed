// The code of the HTTPS site in docs/start.md, with the names and addresses of a site of ./site.mjs.
import { readPage } from '../markdown.mjs';
import { withSiteNames } from '../nginx.mjs';

const { SITE_DIR } = process.env;

/** The block of the HTTPS section that `wanted` selects, as for `code()` of ../markdown.mjs. */
export const startPageCode = (site, wanted) => withSiteNames(readPage('docs/start.md').section('Serve an HTTPS page').code(wanted), site.id);

/** The host's `bff.conf`. */
export const startPageServer = ({ site, address }) => startPageCode(site, { language: 'nginx' })
  .replace('listen ', `listen ${address}:`)
  .replaceAll('127.0.0.1', address)
  .replace('/etc/ssl/shop/cert.pem', `${SITE_DIR}/site.pem`)
  .replace('/etc/ssl/shop/key.pem', `${SITE_DIR}/site.key`);

/** The settings in the host's `gateway.json`. */
export const startPageAgent = ({ site, name, address }) => JSON.parse(startPageCode(site, { language: 'jsonc' })
  .replace('// gateway.json', '')
  .replaceAll('${HOSTNAME%%.*}', name)
  .replaceAll('127.0.0.1', address));
