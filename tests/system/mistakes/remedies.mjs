// An operator who follows a remedy as it was printed: the lines, ports and commands come from the output.
import assert from 'node:assert/strict';
import { codeBlock } from '../../support/manual.mjs';
import { inSiteFile, RELOAD, STOP_NGINX, useCertificate } from './trial.mjs';

/** @typedef {{ number: number, root: { run(script: string): Promise<string>, save(text: string, path: string): Promise<string> } }} Host */
/** @typedef {(host: Host, output: string) => Promise<unknown>} Remedy */

const SITE_FILE = '/etc/nginx/conf.d/shop.conf';

/**
 * The part of the output that the pattern's group matches.
 * @param {string} output
 * @param {RegExp} pattern
 * @returns {string}
 */
export function printed(output, pattern) {
  assert.match(output, pattern);
  return pattern.exec(output)[1];
}

/**
 * A script that gives the site the host's address on that port, and adds another site there, as a control panel does.
 * That site gets the users if the first loses its line.
 * @param {Host} host
 * @param {80 | 443} port
 * @returns {string}
 */
export function withNeighbour({ number }, port) {
  const endpoint = `10.0.0.${number}:${port}`;
  return `${inSiteFile(`s/listen ${port}/listen ${endpoint}/`)}
    echo 'server { listen ${endpoint}; server_name other.example.com; return 200 other; }' >/etc/nginx/conf.d/the-other.conf`;
}

/**
 * Adds the directives that the site's block lacks. That is the first block with the word "shop".
 * @param {string} file
 * @param {string[]} directives
 * @returns {string}
 */
function addToSite(file, directives) {
  const blocks = file.split(/(?<=server \{)/);
  const index = blocks.findIndex((block, at) => at > 0 && /\bshop\b/.test(block));
  return blocks.with(index, directives.filter((directive) => !blocks[index].replace(/#.*| default_server/g, '').includes(directive)).join(' ') + blocks[index]).join('');
}

/**
 * Follows the advice of glbpd-setup on `listen` lines.
 * @type {Remedy}
 */
export async function followListenRemedy({ root }, output) {
  const lines = printed(output, /, and has (.*) beside its listen lines\. Remove none/).match(/listen [^"]*;/g);
  let file = await root.run(`cat ${SITE_FILE}`);
  const [, options = '', target] = /Move (.*) to the line "(.*?)"/.exec(output) ?? [];
  const moved = [...options.matchAll(/"([^"]*)"/g)].map(([, option]) => ` ${option}`);
  for (const option of moved) file = file.replace(option, '');
  if (target) lines[lines.indexOf(target)] = target.replace(';', `${moved.join('')};`);
  if (/has default_server, first add it to the first such block/.test(output)) {
    const wildcard = `listen ${printed(output, /block for port (\d+)/)}\\b[^;]*`;
    if (!new RegExp(`${wildcard} default_server`).test(await root.run('nginx -T'))) file = file.replace(new RegExp(wildcard), '$& default_server');
  }
  await root.save(addToSite(file, [...lines, `server_name ${printed(output, /has (\S+) in its server_name/)};`]), SITE_FILE);
  await root.run({ reload: RELOAD, restart: `nginx -t; ${STOP_NGINX}; nginx` }[printed(output, /(reload|restart) nginx/)]);
}

/**
 * Follows the section of docs/modes/setup.md to which doctor refers.
 * @type {Remedy}
 */
export async function followListenSection({ root }, output) {
  assert.match(output, /setup\.md#listen-on-all-addresses/);
  const line = printed(codeBlock('setup-listen-everywhere'), /^(.*;) +# new$/m);
  await root.save(addToSite(await root.run(`cat ${SITE_FILE}`), [line]), SITE_FILE);
  await root.run(`${STOP_NGINX}; nginx`);
}

/**
 * Opens the port that the pattern finds, in the rules of `firewall()`.
 * @param {'tcp' | 'udp'} protocol
 * @param {RegExp} pattern
 * @returns {Remedy}
 */
export const openPort = (protocol, pattern) => ({ root }, output) =>
  root.run(`nft insert rule inet firewall input ${protocol} dport ${printed(output, pattern)} accept`);

/**
 * Runs the command that the pattern finds.
 * @param {RegExp} pattern
 * @returns {Remedy}
 */
export const runCommand = (pattern) => ({ root }, output) => root.run(printed(output, pattern));

/** @type {Remedy} */
export const renewCertificate = ({ root }) => root.run(`${useCertificate('valid')}; ${RELOAD}`);
