// nginx with the shipped files of deploy/install/nginx, and Prometheus with the shipped alerts, on the hosts of a recipe.
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { run } from '../../support/cluster/sh.mjs';
import { nginxTempPaths } from '../../support/nginx.mjs';
import { eventually } from '../../support/wait.mjs';

const INSTALL = fileURLToPath(new URL('../../../deploy/install', import.meta.url));

/** The check goes through nginx, and Prometheus can reach the agents. */
export const NGINX_CONFIG = `// /etc/glbpd/gateway.json
{
  "auth": { "keys": [ { "id": 1, "file": "/etc/glbpd/key" } ] },
  "transport": { "peers": [ "bff-1", "bff-2", "bff-3" ] },
  "http": { "admin_listen": "0.0.0.0:8081" },
  "groups": [ { "name": "web", "url": "http://\${HOSTNAME}.shop.example.com" } ]
}`;

/** The check goes through glbpd-health.conf. */
export const HEALTH_PORT_CONFIG = NGINX_CONFIG.replace('.shop.example.com', ':8008');

/** A host's PATH lacks the unpacked servers. */
const pathOfProgram = (name) => run('which', [name]).trim();

function saveSite(host, lines = 'include glbpd-server.conf;', api = 'proxy_pass http://127.0.0.1:3000;') {
  return host.root.save(`# /etc/nginx/conf.d/shop.conf
    server {
      listen 80;
      server_name shop.example.com;
      ${lines}
      location /api/ { ${api} }
    }`);
}

export async function startNginx(host) {
  await host.root.run(`rm -rf /etc/nginx; mkdir -p /etc/nginx/conf.d /run/nginx
    ln -s '${pathOfProgram('nginx')}' /usr/local/bin/nginx
    cd '${INSTALL}/nginx'; cp *.conf /etc/nginx; mv /etc/nginx/glbpd{,-health}.conf /etc/nginx/conf.d`);
  await host.root.save(`# /etc/nginx/nginx.conf
    user dev; pid /run/nginx.pid; error_log stderr; events {}
    http { access_log /run/nginx/access.log; ${nginxTempPaths('/run/nginx')} include conf.d/*.conf; }`);
  await saveSite(host);
  host.root.start('nginx', "exec nginx -g 'daemon off;'");
  await eventually(() => host.root.run('curl -s http://127.0.0.1'));
}

/**
 * Puts `lines` in place of the site's `include`, and `api` in place of its `proxy_pass`. Whatever is omitted is restored.
 * Resolves when the old worker has exited.
 */
export async function reloadNginx(host, lines, api) {
  const worker = Number(await host.root.run('pgrep -P "$(cat /run/nginx.pid)"'));
  await saveSite(host, lines, api);
  await host.root.run('nginx -s reload');
  await eventually(() => host.root.run(`test ! -e /proc/${worker}`));
}

const quickScrapes = ({ hosts }) => JSON.stringify({
  // The interval also limits a scrape's duration, and one that times out makes GlbpAgentDown pending.
  global: { scrape_interval: '3s', evaluation_interval: '1s' },
  rule_files: ['alerts.yml'],
  scrape_configs: [{ job_name: 'glbpd', static_configs: [{ targets: hosts.map(({ name }) => `${name}:8081`) }] }],
});

/** Resolves, once it has scraped all agents, with a function that runs a query. `config` is prometheus.yml, which gets alerts.yml beside it. */
export async function startPrometheus(host, config = quickScrapes(host.site)) {
  await host.root.save(config, 'prometheus.yml');
  await host.root.run(`cp '${INSTALL}/alerts.yml' .`);
  host.root.start('prometheus', `exec '${pathOfProgram('prometheus')}' --config.file=prometheus.yml --storage.tsdb.path=/run/prometheus`);
  const query = async (text) => (await host.getJson(`http://127.0.0.1:9090/api/v1/query?query=${encodeURIComponent(text)}`)).data.result;
  await eventually(async () => assert.equal((await query('up == 1')).length, host.site.hosts.length), 90_000);
  // GlbpNoAgent is pending until the first scrape.
  await eventually(async () => assert.deepEqual(await query('ALERTS'), []));
  return query;
}
