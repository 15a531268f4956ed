// Third-party programs that read the pool, run on a spare host with the configs of docs/modes/tools.md.
import { execFile, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { codeBlock, codeBlocks } from '../manual.mjs';
import { nginxTempPaths } from '../nginx.mjs';
import { until } from '../wait.mjs';
import { makeCertificate } from './certificate.mjs';
import { ip4 } from './net.mjs';
import { Process } from './process.mjs';
import { recipe } from './recipe.mjs';
import { clusterTest } from './testing.mjs';

export class Tools {
  constructor(cluster) {
    this.net = cluster.net;
    this.on = cluster.net.hosts.at(-1);
    this.dir = join(cluster.dir, 'tools');
    this.running = [];
    mkdirSync(this.dir);
  }

  file(name, text) {
    writeFileSync(join(this.dir, name), text);
    return join(this.dir, name);
  }

  read(name) {
    return readFileSync(join(this.dir, name), 'utf8');
  }

  start(...argv) {
    return this.startOn(this.on, argv);
  }

  /** The output goes to PROGRAM.log. */
  startOn(i, argv) {
    const program = basename(argv.find((word) => word !== 'node'));
    this.running.push(new Process(this.net.argv(i, argv), { log: join(this.dir, `${program}.log`) }));
    return this.running.at(-1);
  }

  /** Runs a command to its end and resolves with its output, whatever the exit code. */
  output(argv, input = '') {
    const [command, ...args] = this.net.argv(this.on, argv);
    return new Promise((resolve) => {
      const { stdin } = execFile(command, args, (_error, stdout) => resolve(stdout));
      stdin.on('error', () => stdin.destroy()).end(input);
    });
  }

  /** The last complete line that a program printed. */
  lastLine(program) {
    return this.read(`${program}.log`).split('\n').at(-2) ?? '';
  }

  /** Whether that line lists the gateway of this host. */
  says(program, { i }) {
    return this.lastLine(program).split(' ').includes(`${ip4(i)}:3000`);
  }

  /** The body, or '' on any failure. */
  get(url, ...options) {
    return this.output(['curl', '-sf', '-m', '5', ...options, url]);
  }

  /** Sends one line over TCP and resolves with the response. */
  send(address, port, line) {
    return this.output(['timeout', '5', 'bash', '-c', `exec 3<>/dev/tcp/${address}/${port}; cat >&3; cat <&3`],
      `${line}\n`);
  }

  /** Sends n requests over one connection. Resolves with the status of each: 000 after 3 s. */
  load(port, n) {
    return this.output(['curl', '-s', '-m', '3', '--rate', '100/s', '-o', '/dev/null', '-w', '%{http_code} ',
      `http://127.0.0.1:${port}/api/who?[1-${n}]`]);
  }

  /** Sends n requests, 60 at a time. Resolves with the status of each. */
  burst(port, n) {
    return this.output(['curl', '-s', '-m', '20', '--parallel', '--parallel-immediate', '--parallel-max', '60',
      '-o', '/dev/null', '-w', '%{http_code} ', `http://127.0.0.1:${port}/api/who?[1-${n}]`]);
  }

  async stop() {
    await Promise.all(this.running.reverse().map((process) => process.end()));
  }
}

/** clusterTest() with three agents and a spare host. run(cluster, tools, t). */
export function consumerTest(name, options, run) {
  clusterTest(name, { n: 3, spare: 1, ...options }, async (cluster, t) => {
    const tools = new Tools(cluster);
    try {
      await run(cluster, tools, t);
    } finally {
      await tools.stop();
    }
  });
}

export const [HAPROXY_AGENT_CHECK, HAPROXY_DISCOVERY] = codeBlocks('tools-haproxy-agent-check', 'tools-haproxy-dns');

/** Ports: 9104 proxies, 9101 has the statistics, 9105 the runtime API. backend: the manual's lines. SIGUSR2 reloads it. */
export function startHaproxy(tools, backend = HAPROXY_AGENT_CHECK, changes = []) {
  const file = tools.file('haproxy.cfg', `
global
    stats socket ipv4@127.0.0.1:9105 level admin
defaults
    mode http
    timeout client 5s
    timeout server 5s
listen stats
    bind 127.0.0.1:9101
    stats enable
    stats uri /
    stats show-legends
frontend shop
    bind 127.0.0.1:9104
    default_backend web
${recipe(backend, changes)}`);
  return tools.start('haproxy', '-W', '-db', '-f', file);
}

/** The servers in HAProxy's statistics. */
export async function haproxyServers(tools) {
  const [columns, ...rows] = (await tools.get('http://127.0.0.1:9101/;csv')).split('\n').map((line) => line.split(','));
  return rows.filter(([proxy, name]) => proxy === 'web' && name !== 'BACKEND').map((row) => {
    const field = (column) => row[columns.indexOf(column)];
    return { name: row[1], state: field('status').split(' ')[0].toLowerCase(), weight: Number(field('uweight')), address: field('addr') };
  });
}

/** The state and weight of one of them. */
export async function haproxyServer(tools, name) {
  const { state, weight } = (await haproxyServers(tools)).find((server) => server.name === name) ?? {};
  return { state, weight };
}

/** Writes NAME.conf, a complete nginx config with this content in its http block. */
export const nginxConfig = (tools, name, http) => tools.file(`${name}.conf`, `
daemon off;
pid ${tools.dir}/${name}.pid;
error_log ${tools.dir}/${name}.log;
events {}
http {
    access_log off;
    ${nginxTempPaths(tools.dir)}
    ${http}
}`);

/** Proxies on port 9102. The config includes files named extra*. */
export async function startNginx(tools, trusted = makeCertificate(join(tools.dir, 'ca'), 'ca.test').cert) {
  const step = (code, ...changes) => recipe(code, [['/etc/nginx', tools.dir], ...changes]);
  await tools.output(['sh', '-c', step(codeBlock('tools-nginx-fetch'))]);
  const server = step(codeBlock('tools-nginx-server'), ['listen 80', 'listen 127.0.0.1:9102'], ['/etc/ssl/certs/ca-certificates.crt', trusted]);
  tools.start('nginx', '-c', nginxConfig(tools, 'nginx', `include ${tools.dir}/extra*;\n${server}`));
  await until('nginx to proxy', () => tools.get('http://127.0.0.1:9102/api/who'));
  tools.start('sh', tools.file('follow', step(codeBlock('tools-nginx-follow'))));
}

/** Resolves with a function that returns the sorted records of a query. */
export async function startUnbound(tools, extra = '') {
  tools.start('unbound', '-d', '-c', tools.file('unbound.conf', `
server:
    username: ""
    chroot: ""
    pidfile: ""
    directory: "${tools.dir}"
    use-syslog: no
    cache-max-ttl: 0
    qname-minimisation-strict: yes
    use-caps-for-id: yes
    local-zone: "test" nodefault
stub-zone:
    name: "."  # never the real root servers
    stub-addr: 10.77.0.1@5300
${codeBlock('tools-unbound')}
${extra}`));
  const dig = async (...query) => (await tools.output(['dig', '+short', '@127.0.0.1', ...query]))
    .split('\n').filter(Boolean).sort();
  await until('unbound', async () => (await dig('glbp', 'NS')).includes('ns.glbp.'));
  return dig;
}

/** Its API is on port 9103. changes: further replacements in the recipe. */
export function startPrometheus(tools, changes = []) {
  const file = tools.file('prometheus.yml', recipe(codeBlock('tools-prometheus'), [['interval: 5s', 'interval: 1s'], ...changes]));
  tools.start('prometheus', `--config.file=${file}`, `--storage.tsdb.path=${tools.dir}/data`,
    '--web.listen-address=127.0.0.1:9103');
}

/** npm's consul and the stand-in for Envoy. Read their lists with says('consul.cjs') and says('envoy.mjs'). */
export function startRegistries(tools) {
  const path = (relative) => fileURLToPath(new URL(relative, import.meta.url));
  process.env.NODE_PATH = path('../../node_modules');
  tools.start('node', tools.file('consul.cjs', codeBlock('tools-consul-node')));
  tools.start('node', path('envoy.mjs'), tools.file('envoy.json', codeBlock('tools-envoy')));
}

/** Listens on port 5353. */
export function startDnsmasq(tools) {
  tools.start('dnsmasq', '--keep-in-foreground', '--port=5353', '--no-resolv', '--pid-file', '--user=root',
    `--conf-file=${tools.file('dnsmasq.conf', codeBlock('tools-dnsmasq'))}`);
}

/** Proxies on port 80. It needs startDnsmasq(). */
export function startCaddy(tools) {
  const file = tools.file('Caddyfile', `{\nadmin off\n}\n${recipe(codeBlock('tools-caddy'), [['127.0.0.1:53', '127.0.0.1:5353']])}`);
  Object.assign(process.env, { XDG_CONFIG_HOME: tools.dir, XDG_DATA_HOME: tools.dir });
  tools.start('caddy', 'run', '--config', file);
}

/** HAProxy in front of the agents, for Consul clients that take one address. */
export async function startAgentProxy(tools, changes = []) {
  const config = recipe(codeBlock('tools-consul-haproxy'), changes);
  tools.start('haproxy', '-db', '-f', tools.file('agents.cfg', config));
  await until('the proxy', () => tools.get(`http://${/bind (\S+)/.exec(config)[1]}/ready`));
}

/** Traefik and Consul are optional, because Debian lacks them. See tests/support/conda. */
export const isInstalled = (program) => spawnSync('sh', ['-c', 'command -v "$0"', program]).status === 0;

/** Read its list with lastLine('consul'). */
export function startConsulWatch(tools, changes = []) {
  tools.start(...recipe(codeBlock('tools-consul-watch'), changes).trim().split(' '));
}

/** Proxies on port 80. */
export function startTraefik(tools) {
  tools.file('glbpd.yml', codeBlock('tools-traefik-dynamic'));
  const config = recipe(codeBlock('tools-traefik-static'), [['/etc/traefik', tools.dir], ['{{ .Name }}.example.com', '127.0.0.1']]);
  tools.start('traefik', `--configFile=${tools.file('traefik.yml', `${config}global: { checkNewVersion: false }\n`)}`);
}
