// Pebble, the test server of Let's Encrypt, and certbot for the hosts of docs/variants.md. Pebble really connects to a host to validate its name.
import { appendFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { run } from '../../support/cluster/sh.mjs';
import { eventually } from '../../support/wait.mjs';

/** @typedef {import('./site.mjs').Site} Site */

export const ACME_DIRECTORY = 'https://bff-1.example.com:14000/dir';
/** The file in the site's folder that has the root of pebble's certificates. */
export const PEBBLE_ROOT = 'pebble.crt';

/** Turns off pebble's random delays and faults, and makes it validate the name again at each renewal. */
const PEBBLE_ENV = 'PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 PEBBLE_AUTHZREUSE=0';
/** Pebble first generates RSA keys, which takes long on a busy machine. */
const STARTUP_MS = 120_000;

/**
 * Starts pebble on the first host. The hosts and the administrator then trust its certificates.
 * @param {Site} site
 * @returns {Promise<void>}
 */
export async function startPebble(site) {
  const [{ root }] = site.hosts;
  const config = site.share('pebble.json', JSON.stringify({
    pebble: {
      listenAddress: ':14000',
      managementListenAddress: ':15000',
      certificate: join(site.dir, 'admin/cert.pem'),
      privateKey: join(site.dir, 'admin/key.pem'),
      httpPort: 80,
      tlsPort: 443,
    },
  }));
  root.start('pebble', `${PEBBLE_ENV} exec '${run('which', ['pebble']).trim()}' -config ${config}`);

  const certificate = await eventually(() => root.run('curl -fsS https://bff-1.example.com:15000/roots/0'), STARTUP_MS);
  const file = site.share(PEBBLE_ROOT, certificate);
  appendFileSync(join(site.dir, 'ca.crt'), certificate);
  await site.each((host) => host.root.run(`cat ${file} >>/etc/ssl/certs/ca-certificates.crt`));
}

/**
 * Gives a host with nginx Debian's certbot. Its cli.ini names pebble, and answers the questions of a first run.
 * @param {Site['hosts'][number]} host
 * @returns {Promise<void>}
 */
export async function installCertbot({ root }) {
  const modules = resolve('build/servers/python3-certbot-nginx/usr/lib/python3/dist-packages');
  await root.save(`#!/bin/sh\nPYTHONPATH='${modules}' exec '${run('which', ['certbot']).trim()}' "$@"\n`, '/usr/local/bin/certbot');
  await root.run('chmod +x /usr/local/bin/certbot; rm -rf /etc/letsencrypt; mkdir /etc/letsencrypt');
  await root.save(`server = ${ACME_DIRECTORY}\nemail = admin@example.com\nagree-tos = true\nno-eff-email = true\n`, '/etc/letsencrypt/cli.ini');
}
