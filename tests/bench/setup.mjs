#!/usr/bin/env node
// The CPU time of glbpd-setup --client --check on large nginx configurations, beside that of nginx -t in the same run.
// The command runs nginx -T once, so its own time is the difference. It needs root, and build/release.
//
//   tests/bench/setup.mjs [--runs 5]
import '../support/script.mjs';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Network } from '../support/addresses/network.mjs';
import { Process } from '../support/cluster/process.mjs';
import { nginxTempPaths } from '../support/nginx.mjs';
import { useServers } from '../support/servers.mjs';
import { eventually } from '../support/wait.mjs';
import { median } from './stats.mjs';

/** @typedef {{ http?: string, server?: string, blocks?: number }} Layout */

const { values: options } = parseArgs({ options: { runs: { type: 'string', default: '5' } } });
const dir = mkdtempSync(join(tmpdir(), 'glbp-bench-'));
const API = 'include glbpd/api*.conf; proxy_pass http://127.0.0.1:3000;';

/** @type {(count: number, line: (index: number) => string) => string} */
const lines = (count, line) => Array.from({ length: count }, (_, index) => line(index)).join('\n');

/** @type {(count: number) => Layout} */
const geo = (count) => ({ http: `geo $blocked {\n${lines(count, (i) => `172.16.${i >> 8}.${i & 255}/32 1;`)}\n}` });

/** @type {(count: number) => Layout} */
const routes = (count) => ({
  server: `${lines(count, (i) => `location /api/${i}/ { ${API} }`)}\n${lines(5 * count, (i) => `location = /old/${i} { return 301 /new/${i}; }`)}`,
});

/** @type {Record<string, Layout>} */
const SITES = {
  'one API location': {},
  'a `geo` list of 600 lines': geo(600),
  'a `geo` list of 6,000 lines': geo(6000),
  'a `geo` list of 60,000 lines': geo(60_000),
  '60 API locations and 300 redirects': routes(60),
  '600 API locations and 3,000 redirects': routes(600),
  '300 `server` blocks, each in its own file': { blocks: 300 },
};

/**
 * nginx also plays the BFF.
 * @type {(layout: Layout) => string}
 */
const mainFile = ({ http = '', server = '' }) => `user root; pid /run/nginx.pid; error_log stderr; events {}
  http {
    access_log off; ${nginxTempPaths('/run')} ${http}
    server { listen 3000; location = /health { return 200; } }
    server {
      listen 443 ssl; server_name shop.example.com; include glbpd/server*.conf;
      ssl_certificate ${dir}/site.pem; ssl_certificate_key ${dir}/site.pem;
      location /api/ { ${API} } ${server}
    }
    include conf.d/*.conf;
  }`;

/**
 * Installs the command in a mount namespace. Prints the user and system time of each run, for nginx and then for the command.
 * @type {(layout: Layout) => string}
 */
const script = ({ blocks = 0 }) => `mount -t tmpfs tmpfs /run; mkdir /run/upper /run/work
  mount -t overlay -o lowerdir=/etc,upperdir=/run/upper,workdir=/run/work overlay /etc
  rm -rf /etc/nginx /etc/glbpd; install -D -t /etc/nginx ${dir}/nginx.conf; mkdir /etc/nginx/conf.d
  printf '10.0.0.1 bff-1.shop.example.com\\n10.0.0.2 bff-2.shop.example.com\\n' >/etc/hosts
  install -D -t /run/bin build/release/bin/glbpctl deploy/install/setup/glbpd-setup; ln -s /bin/false /run/bin/systemctl; PATH=/run/bin:$PATH
  install -D -t /run/share/glbpd/setup deploy/install/{setup/*.sh,gateway.json}
  for n in $(seq ${blocks}); do
    echo "server { listen 80; server_name $n.example.com; location / { proxy_pass http://127.0.0.1:3000; } }" >/etc/nginx/conf.d/$n.conf
  done
  openssl rand -hex 32 >/run/key; sleep 0.1
  nginx -g 'daemon off;' & trap "kill $!; wait" EXIT
  until curl -fs --noproxy '*' http://127.0.0.1:3000/health; do kill -0 $!; sleep 0.1; done
  TIMEFORMAT='%3U %3S'
  for _ in $(seq ${Number(options.runs)}); do
    time nginx -tq
    time glbpd-setup --client --check --site https://shop.example.com --hosts bff-1,bff-2 --unit none --key /run/key >/dev/null
  done`;

useServers('nginx');
const network = new Network();
let otherSite;
try {
  await network.start(join(dir, 'network.log'));
  const [host, other] = [await network.addHost(1), await network.addHost(2)];
  await host.run('openssl', 'req', '-x509', '-nodes', '-newkey', 'rsa:2048', '-subj', '/CN=*.shop.example.com', '-keyout', `${dir}/site.pem`, '-out', `${dir}/site.pem`);
  otherSite = new Process(other.argv('openssl', 's_server', '-www', '-accept', '443', '-cert', `${dir}/site.pem`), { log: join(dir, 'other.log') });
  await eventually(() => host.run('curl', '-ks', '--noproxy', '*', 'https://10.0.0.2/'));

  console.log('| configuration | `nginx -t` | `glbpd-setup --check` | without nginx | ratio to `nginx -t` |\n| --- | ---: | ---: | ---: | ---: |');
  for (const [name, layout] of Object.entries(SITES)) {
    writeFileSync(join(dir, 'nginx.conf'), mainFile(layout));
    const output = await host.run('unshare', '--mount', '--propagation=private', 'bash', '-ec', script(layout));
    const times = [...output.matchAll(/^([\d.]+) ([\d.]+)$/gm)].map(([, user, system]) => (Number(user) + Number(system)) * 1000);
    const [nginx, setup] = [0, 1].map((parity) => median(times.filter((_, index) => index % 2 === parity)));
    console.log(`| ${name} | ${[nginx, setup, setup - nginx].map((ms) => `${ms.toFixed(0)} ms`).join(' | ')} | ${(setup / nginx).toFixed(1)} |`);
  }
} finally {
  await otherSite?.end();
  await network.stop();
  rmSync(dir, { recursive: true });
}
