// The code of the HTTPS site in docs/https.md, with the names and addresses of a site of ./site.mjs.
import { readPage } from '../markdown.mjs';
import { withCertificate, withSiteNames } from '../nginx.mjs';

const { SITE_DIR } = process.env;

/** The block of docs/go-live.md that `wanted` selects, as for `code()` of ../markdown.mjs. */
export const appCode = (site, wanted) => withSiteNames(readPage('docs/go-live.md').code(wanted).replace('*.example.com', '*.shop.test'), site.id);

/** The same for docs/https.md. */
const startPageCode = (site, wanted) => withSiteNames(readPage('docs/https.md').code(wanted), site.id);

/** The host's `bff.conf`. It includes a shipped file, so nginx's directory needs `writeNginxFiles()`. */
export const startPageServer = ({ site, address }) => withCertificate(startPageCode(site, { containing: '# bff.conf' }), `${SITE_DIR}/site.pem`, `${SITE_DIR}/site.key`)
  .replace('listen ', `listen ${address}:`)
  .replaceAll('127.0.0.1', address);

/** The settings in the host's `gateway.json`, without the admin address. */
export const startPageAgent = ({ site, name, address }) => JSON.parse(startPageCode(site, { language: 'jsonc' })
  .replace('// gateway.json', '')
  .replace(/^.*"admin_listen".*\n/m, '')
  .replaceAll('${HOSTNAME%%.*}', name)
  .replaceAll('127.0.0.1', address));
