// Hosts that meet the prerequisites of docs/modes/setup.md, and an administrator who types that page's commands.
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { run, sleep } from '../../support/cluster/sh.mjs';
import { codeBlocks } from '../../support/manual.mjs';
import { nginxTempPaths } from '../../support/nginx.mjs';

const HERE = fileURLToPath(new URL('.', import.meta.url));
const INSTALL = join(HERE, '../../../deploy/install');
const EXAMPLES = '/opt/glbpd/share/doc/glbpd/examples';
const SETTLED_MS = 5000;

const quoted = (word) => `'${word.replaceAll("'", "'\\''")}'`;

/** Writes a CA, and the certificates valid.pem, expired.pem and other-name.pem with their keys, into the site's folder. */
function issueCertificates(site) {
  site.share('ca.conf', `[ca]\ndefault_ca=own\n[own]\ndatabase=index\nnew_certs_dir=.\nrand_serial=yes\ndefault_md=sha256
    unique_subject=no\ncopy_extensions=copy\npolicy=names\n[names]\ncommonName=supplied\n`);
  return site.network.client.run('bash', '-ec', `cd ${site.dir}; touch index
    new_key='-nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256'
    issue() {
      openssl req $new_key -subj /CN=$2 -addext subjectAltName=DNS:$2 -keyout $1.pem -out request
      openssl ca -batch -notext -config ca.conf -cert ca.crt -keyfile ca.key -in request -startdate 20200101000000Z $3 >>$1.pem
    }
    openssl req -x509 $new_key -subj /CN=ca -keyout ca.key -out ca.crt
    issue valid shop.example.com '-days 90'
    issue expired shop.example.com '-enddate 20200401000000Z'
    issue other-name www.example.org '-days 90'`);
}

/** Gives the host a sudo, a systemctl and its own /opt. As on Debian, its own name resolves to a loopback address. */
export function addStandIns(host) {
  return host.root.run(`mkdir -p /run/{units,logs} /run/layers/opt/{upper,work}
    mount --bind ${host.site.dir} /run/logs
    mount -t overlay -o lowerdir=/opt,upperdir=/run/layers/opt/upper,workdir=/run/layers/opt/work overlay /opt
    ln -s '${HERE}/systemctl' /usr/local/bin
    ln -s /bin/true /usr/local/bin/apt # the suite has installed the packages
    printf '#!/bin/sh\\nexec "$@"\\n' >/usr/local/bin/sudo; chmod +x /usr/local/bin/sudo
    sed -i '/ ${host.name}$/s/^[0-9.]*/127.0.1.1/' /etc/hosts`);
}

/** Starts the BFF as the unit `bff`. */
export async function startBff(host) {
  await host.startGateway();
  await host.root.run(`echo ${host.gateways.get(3000).pid} >/run/bff.pid`);
}

/** Writes nginx's files, and starts the BFF. */
async function prepare(host) {
  await addStandIns(host);
  await host.root.run(`rm -rf /etc/nginx /etc/nftables.conf; mkdir -p /etc/nginx/conf.d /run/nginx
    ln -s '${run('which', ['nginx']).trim()}' /usr/local/bin
    cp ${host.site.dir}/valid.pem /etc/nginx/site.pem`);
  await host.root.save(`# /etc/nginx/nginx.conf
    user dev; pid /run/nginx.pid; error_log /run/logs/${host.name}-nginx.log; events {}
    http { access_log off; ${nginxTempPaths('/run/nginx')} include conf.d/*.conf; }`);
  await host.root.save(`# /etc/nginx/conf.d/shop.conf
    server {
      listen 80;
      listen 443 ssl;
      server_name shop.example.com;
      ssl_certificate site.pem;
      ssl_certificate_key site.pem;
      location / { default_type text/html; return 200 '<!doctype html><title>shop</title>'; }
      location /api/ { proxy_pass http://127.0.0.1:3000; }
    }`);
  await startBff(host);
}

/** Boots hosts that run a BFF, and have nginx's files. */
export async function bootHosts(site, count) {
  await site.boot(count);
  await issueCertificates(site);
  await site.each(prepare);
  mkdirSync(join(site.dir, 'admin'));
  return site.hosts;
}

export function installSetup(host) {
  return host.root.run(`cd '${INSTALL}'
    install -D -t /opt/glbpd/bin setup/glbpd-setup; ln -sf /opt/glbpd/bin/glbpd-setup /usr/local/bin
    install -D -t /opt/glbpd/share/glbpd/setup setup/*.sh gateway.json nginx/glbpd-{errors,health}.conf`);
}

/** Leaves what step 1 leaves. tests/system/installation installs the real archive. */
export async function installFiles(host) {
  await host.root.run(`install -d /etc/glbpd; install -d -o glbpd -m 0750 /var/lib/glbpd
    cp '${INSTALL}/gateway.json' /etc/glbpd; cp '${INSTALL}'/*.service.in /run/units
    install -D -t ${EXAMPLES}/nginx '${INSTALL}/nginx/glbpd-health.conf'`);
  await installSetup(host);
}

/**
 * Pastes the script into the administrator's shell, which goes on after a command has failed. Resolves with the output,
 * and with code 1 if any failed.
 */
export function paste(site, script) {
  const cases = site.hosts.map((host) => `${host.name})
    enter=(${host.net.argv(...host.root.prefix).map(quoted).join(' ')}) ;;`);
  return site.network.client.attempt('bash', '-c', `cd ${site.dir}/admin
    export CURL_CA_BUNDLE=${site.dir}/ca.crt no_proxy='*'
    choose() { case $1 in ${cases.join('\n')} *) echo "ssh: $1 is not a host of this test" >&2; return 255 ;; esac; }
    ssh() { [ "$1" != -t ] || shift; choose "$1" && "\${enter[@]}" bash -c "\${*:2}"; }
    scp() { choose "\${2%%:*}" && "\${enter[@]}" sh -c 'cat >"$0"' "\${2#*:}" <"$1"; }
    failed=0; trap failed=1 ERR
    ${script}
    exit $failed`);
}

export async function pasteAndSucceed(site, script) {
  const { code, output } = await paste(site, script);
  assert.equal(code, 0, `${script}\nprinted:\n${output}`);
  return output;
}

/**
 * Installs glbpd on all hosts, and follows steps 2 and 3 on the first three, with this option for the address.
 * Each turn of the loop is pasted by itself, because a command has a time limit.
 */
export async function followSetup(site, addressOption = '$&') {
  const [createKey, loop] = codeBlocks('setup-key', 'setup-hosts');
  await site.each(installFiles);
  await site.each((host) => host.root.run('nginx'));
  let output = await pasteAndSucceed(site, createKey);
  for (const { name } of site.hosts.slice(0, 3))
    output += await pasteAndSucceed(site, loop.replace('bff-1 bff-2 bff-3', name).replace(/--address \S+/, addressOption));
  assert.match(output, /^nothing is wrong$/m);
}

/** Waits until every running agent is old enough to have missed its forwarder and its peers, so that its silence counts. */
export function untilSettled(hosts) {
  return Promise.all(hosts.map(async (host) => {
    const { code, output } = await host.root.attempt('glbpctl status --json');
    if (code === 0) await sleep(Math.max(0, SETTLED_MS - JSON.parse(output).uptime_ms));
  }));
}
