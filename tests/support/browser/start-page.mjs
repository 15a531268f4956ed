// The code of the HTTPS setup with the files by hand, with the names and addresses of a site of ./site.mjs.
import { AGENT_FILE, BFF_BY_HAND } from '../https-setup.mjs';
import { withCertificate, withSiteNames } from '../nginx.mjs';

const { SITE_DIR } = process.env;

/** The host's `bff.conf`. It includes a shipped file, so nginx's directory needs `writeNginxFiles()`. */
export const startPageServer = ({ site, address }) => withCertificate(withSiteNames(BFF_BY_HAND, site.id), `${SITE_DIR}/site.pem`, `${SITE_DIR}/site.key`)
  .replace('listen ', `listen ${address}:`)
  .replaceAll('127.0.0.1', address);

/** The settings in the host's `gateway.json`, without the admin address. */
export const startPageAgent = ({ site, name, address }) => JSON.parse(withSiteNames(AGENT_FILE, site.id)
  .replace('// gateway.json', '')
  .replace(/^.*"admin_listen".*\n/m, '')
  .replaceAll('${HOSTNAME%%.*}', name)
  .replaceAll('127.0.0.1', address));
