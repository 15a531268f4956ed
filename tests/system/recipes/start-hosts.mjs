// The hosts of docs/tutorial.md with the agent installed. They run their BFF as bff.service, and can get a proxy.
import { mkdirSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { run } from '../../support/cluster/sh.mjs';
import { nginxTempPaths } from '../../support/nginx.mjs';
import { installNodeEntry } from '../../support/node-entry.mjs';
import { eventually } from '../../support/wait.mjs';
import { addStandIns, installFiles } from './first-page.mjs';

/** Has Express and its middleware. */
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

/** Gives the administrator a new key.pem for *.example.com and *.shop.example.com, and cert.pem with its chain. */
export function issueCertificate(site) {
  return site.network.client.run('bash', '-ec', `cd ${site.dir}
    ${CERTIFY} -subj /CN=example.com -keyout admin/key.pem -out admin/cert.pem -CA issuer.crt -CAkey issuer.key \\
      -addext 'subjectAltName=DNS:*.example.com,DNS:*.shop.example.com' -addext basicConstraints=CA:FALSE
    cat issuer.crt >>admin/cert.pem`);
}

/** Lets every program below /run on the hosts import glbp-client/node. */
export async function giveNodeEntry(site) {
  const project = join(site.dir, 'entry');
  installNodeEntry(project);
  await site.each(({ root }) => root.run(`cp -rL ${project}/node_modules /run; chmod -R a+rX /run/node_modules`));
}

/** The hosts trust only the site's CA, because parsing Debian's bundle for each connection makes doctor time out on a busy machine. */
export async function bootPlainHosts(site, count = 3) {
  await site.boot(count);
  mkdirSync(join(site.dir, 'admin'));
  symlinkSync(resolve('deploy'), join(site.dir, 'admin/deploy')); // the administrator works in the clone
  // The administrator's machine has no DNS. In the reader's shell, curl reads this file.
  site.share('.curlrc', site.hosts.map(({ name, number }) => `resolve = ${name}.shop.example.com:443:10.0.0.${number}\n`).join(''));
  await createAuthority(site);
  await issueCertificate(site);
  await giveNodeEntry(site);
  await site.each(async (host) => {
    await addStandIns(host);
    await installFiles(host);
    await host.root.save(JOURNALCTL, '/usr/local/bin/journalctl');
    await host.root.save(BFF_UNIT, '/run/units/bff.service.in');
    await host.root.run(`chmod +x /usr/local/bin/journalctl
      ln -s '${resolve('tests/system/recipes/docker')}' /usr/local/bin
      cat ${site.dir}/ca.crt >/etc/ssl/certs/ca-certificates.crt
      mkdir /run/bff; cp ${site.dir}/admin/*.pem /run/bff; ln -s '${BFF_MODULES}' /run/bff`);
  });
}

export async function deployBffTo(host, code, port = 3000) {
  await host.root.save(code, '/run/bff/server.mjs');
  await host.root.run('systemctl restart bff');
  await eventually(() => host.root.run(`ss -Hltnp sport = ${port} | grep -q "pid=$(cat /run/bff.pid),"`));
}

export function deployBff(site, code, port) {
  return site.each((host) => deployBffTo(host, code, port));
}

/** Leaves a running nginx with no site, and with the limits on connections and files that Debian's package has under systemd. */
export async function installNginx(host) {
  await host.root.run(`rm -rf /etc/nginx; mkdir -p /etc/nginx/conf.d /run/nginx
    mount -t tmpfs tmpfs /var/log; mkdir /var/log/nginx
    ln -s '${run('which', ['nginx']).trim()}' /usr/local/bin`);
  await host.root.save(`# /etc/nginx/nginx.conf
    user dev; pid /run/nginx/master.pid; error_log stderr; events { worker_connections 768; }
    http { access_log /var/log/nginx/access.log; types { text/html html; text/javascript js; }
      ${nginxTempPaths('/run/nginx')} include conf.d/*.conf; }`);
  await host.root.save('[Service]\nExecStart=/run/nginx/start\nExecReload=nginx -s reload\n', '/run/units/nginx.service.in');
  await host.root.save("#!/bin/sh\nulimit -Sn 1024\nexec nginx -g 'daemon off;'\n", '/run/nginx/start');
  await host.root.run('chmod +x /run/nginx/start; systemctl start nginx');
  await eventually(() => host.root.run('test -s /run/nginx/master.pid'));
}

/** Runs a command that edits nginx's files, and reloads. Resolves when the old worker takes no more connections. */
export async function reconfigure({ root }, command) {
  const workers = 'pgrep -P "$(cat /run/nginx.pid)" -fx "nginx: worker process *"';
  const old = Number(await root.run(`${workers} --newest`));
  await root.run(`${command}\nnginx -t; systemctl reload nginx`);
  await eventually(() => root.run(`! ${workers} | grep -x ${old}`));
}

/** Leaves a running Caddy with the welcome page, the unit and the user of Debian's package. */
export function installCaddy(host, globalOptions) {
  const files = resolve('build/servers/caddy');
  const id = 39_000 + host.number;
  return host.root.run(`sed -i /^caddy:/d /etc/passwd /etc/group
    echo caddy:x:${id}:${id}::/run/home/caddy:/bin/false >>/etc/passwd; echo caddy:x:${id}: >>/etc/group
    install -d -o caddy /run/home/caddy; install -D -m 644 /dev/null /etc/caddy/Caddyfile
    printf '{\\n${globalOptions}\\n}\\n' | cat - '${files}/etc/caddy/Caddyfile' >/etc/caddy/Caddyfile
    touch /usr/local/bin/caddy; mount --bind '${files}/usr/bin/caddy' /usr/local/bin/caddy
    sed 's|=/usr/bin/caddy|=/usr/bin/env HOME=/run/home/caddy caddy|' '${files}/lib/systemd/system/caddy.service' >/run/units/caddy.service.in
    systemctl start caddy`);
}
