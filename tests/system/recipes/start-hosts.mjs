// The hosts of docs/start.md after its first step. They have no nginx, and run their BFF as bff.service.
import { mkdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { eventually } from '../../support/wait.mjs';
import { addStandIns, installFiles } from './first-page.mjs';

/** Has Express and cors. */
export const BFF_MODULES = resolve('tests/system/setup/node_modules');

/** Under systemd, the agent leaves the time to the journal, and `-o cat` omits it. */
const JOURNALCTL = `#!/bin/sh
[ "$*" = '-u glbpd -o cat' ] && cut -d ' ' -f 2- "/run/logs/$(hostname)-glbpd.log"`;

const BFF_UNIT = '[Service]\nExecStart=/usr/bin/env --chdir=/run/bff node server.mjs\n';

const CERTIFY = 'openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -days 90';

/** Writes ca.crt, and the intermediate issuer.crt. */
function createAuthority(site) {
  return site.network.client.run('bash', '-ec', `cd ${site.dir}
    ${CERTIFY} -subj /CN=ca -keyout ca.key -out ca.crt
    ${CERTIFY} -subj /CN=issuer -keyout issuer.key -out issuer.crt -CA ca.crt -CAkey ca.key`);
}

/** Gives the administrator a new key.pem for *.example.com, and cert.pem with its chain. */
export function issueCertificate(site) {
  return site.network.client.run('bash', '-ec', `cd ${site.dir}
    ${CERTIFY} -subj /CN=example.com -keyout admin/key.pem -out admin/cert.pem -CA issuer.crt -CAkey issuer.key \\
      -addext 'subjectAltName=DNS:*.example.com' -addext basicConstraints=CA:FALSE
    cat issuer.crt >>admin/cert.pem`);
}

export async function bootPlainHosts(site, count = 3) {
  await site.boot(count);
  mkdirSync(join(site.dir, 'admin'));
  await createAuthority(site);
  await issueCertificate(site);
  await site.each(async (host) => {
    await addStandIns(host);
    await installFiles(host);
    await host.root.save(JOURNALCTL, '/usr/local/bin/journalctl');
    await host.root.save(BFF_UNIT, '/run/units/bff.service.in');
    await host.root.run(`chmod +x /usr/local/bin/journalctl
      ln -s '${resolve('tests/system/recipes/docker')}' /usr/local/bin
      cat ${site.dir}/ca.crt >>/etc/ssl/certs/ca-certificates.crt
      mkdir /run/bff; cp ${site.dir}/admin/*.pem /run/bff; ln -s '${BFF_MODULES}' /run/bff`);
  });
}

export function deployBff(site, code, port = 3000) {
  return site.each(async (host) => {
    await host.root.save(code, '/run/bff/server.mjs');
    await host.root.run('systemctl restart bff');
    await eventually(() => host.root.run(`ss -Hltnp sport = ${port} | grep -q "pid=$(cat /run/bff.pid),"`));
  });
}
