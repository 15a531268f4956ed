// What tests need to start nginx, with or without the files of deploy/install/nginx.
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Directives for the `http` block. An unpacked nginx has no /var/lib/nginx. */
export const nginxTempPaths = (dir) => ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
  .map((kind) => `${kind}_temp_path ${dir}/${kind}_temp;`).join('\n');

/**
 * Whether the nginx in PATH has that version or a later one.
 * @param {string} version
 * @returns {boolean}
 */
export function isNginxAtLeast(version) {
  const { stderr, error } = spawnSync('nginx', ['-v'], { encoding: 'utf8' });
  if (error) throw error;
  const [, installed] = /nginx\/([\d.]+)/.exec(stderr);
  return installed.localeCompare(version, 'en', { numeric: true }) >= 0;
}

const SHIPPED = new URL('../../deploy/install/nginx/', import.meta.url);

/** The text of the shipped files, by name. */
export const shippedNginxFiles = Object.fromEntries(readdirSync(SHIPPED).map((name) => [name, readFileSync(new URL(name, SHIPPED), 'utf8')]));

/**
 * Writes the shipped files, changed by `edit(text, name)`, to the directory of nginx's main file.
 * That file's `http` block needs `include glbpd.conf;` for the client's files, and `include glbpd-health.conf;` for port 8008.
 */
export function writeNginxFiles(dir, edit = (text) => text) {
  for (const [name, text] of Object.entries(shippedNginxFiles)) writeFileSync(join(dir, name), edit(text, name));
}

/** Replaces the manual's names, also in patterns, with those that browser/isolate provides for the site `id`. */
export const withSiteNames = (text, id) => text.replaceAll('.shop.example.com', '.example.com').replaceAll('shop.example.com', `www-${id}.shop.test`)
  .replaceAll('.example.com', `-${id}.shop.test`).replaceAll(/(\\\.shop)?\\\.example\\\.com/g, `-${id}\\.shop\\.test`);

/**
 * Gives a `server` block of the manual the paths of another certificate.
 * @param {string} block
 * @param {string} chain
 * @param {string} key
 * @returns {string}
 */
export const withCertificate = (block, chain, key) =>
  block.replace(/(?<=ssl_certificate +)\S+;/, `${chain};`).replace(/(?<=ssl_certificate_key +)\S+;/, `${key};`);
