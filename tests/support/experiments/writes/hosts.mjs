// Hosts on which nginx serves a shop over HTTP/2, in front of a BFF that records what it applies.
import assert from 'node:assert/strict';
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Host, withCapabilities } from '../../addresses/host.mjs';
import { KeepalivedHost } from '../../addresses/keepalived.mjs';
import { sleep } from '../../cluster/sh.mjs';
import { nginxTempPaths, writeNginxFiles } from '../../nginx.mjs';
import { eventually } from '../../wait.mjs';
import { backupsRecipe } from './recipes.mjs';

export const SHOP = 'shop.example.com';
const BFF = fileURLToPath(new URL('../../browser/journal-bff.mjs', import.meta.url));
/** The process groups of the running nginxes. A worker survives the SIGKILL of its master. */
const nginxGroups = new Set();

function killNginx(group) {
  if (!nginxGroups.delete(group)) return;
  try {
    process.kill(-group, 'SIGKILL');
  } catch (error) {
    if (error.code !== 'ESRCH') throw error;
  }
}

process.on('exit', () => nginxGroups.forEach(killNginx));

/** Adds nginx and the BFF to a class of hosts. `nginxLines` has what a setup adds to each block of the site. */
const withShop = (Base) => class extends Base {
  nginxLines = { http: '', server: '', location: 'proxy_set_header Host $host;' };
  /** The folder with another release's nginx files. */
  nginxFiles;

  writeNginxConfig() {
    const { dir, site, nginxLines } = this;
    const api = site.options.backups ? backupsRecipe() : { http: '', location: 'proxy_pass http://127.0.0.1:3000;' };
    if (this.nginxFiles) cpSync(this.nginxFiles, dir, { recursive: true });
    else writeNginxFiles(dir);
    writeFileSync(join(dir, 'nginx.conf'), `
      daemon off; user root; pid ${this.pidFile};
      error_log stderr notice;
      events { worker_connections 4096; }
      http {
        ${nginxTempPaths(dir)}
        access_log ${dir}/access.log;
        types { text/html html; text/javascript js; }
        ${nginxLines.http}
        ${api.http}
        server {
          listen 443 ssl http2;
          server_name ${SHOP};
          ${nginxLines.server}
          ssl_certificate ${site.dir}/tls.crt;
          ssl_certificate_key ${site.dir}/tls.key;
          location / { root ${site.dir}/page; }
          location = /host { access_log off; return 200 ${this.name}; }
          location /api/ {
            ${api.location}
            ${nginxLines.location}
            ${site.options.location ?? ''}
          }
        }
      }\n`);
  }

  get pidFile() {
    return join(this.dir, 'nginx.pid');
  }

  get nginx() {
    return ['nginx', '-e', 'stderr', '-c', join(this.dir, 'nginx.conf')];
  }

  command(service) {
    if (service === 'app') return [process.execPath, BFF, this.name, '0.0.0.0', 3000, join(this.site.dir, 'journal')];
    return service === 'nginx' ? ['setsid', ...this.nginx] : super.command(service);
  }

  start(...services) {
    if (services.includes('nginx')) this.writeNginxConfig();
    super.start(...services);
    if (!services.includes('nginx')) return;
    const { pid, exited } = this.processes.nginx;
    nginxGroups.add(pid);
    void exited.then(() => killNginx(pid));
  }

  /** fault: 'hangs', 'fails', or nothing for a database that works. */
  setDatabase(fault) {
    const file = join(this.site.dir, `journal-${this.name}`);
    if (fault) writeFileSync(file, fault);
    else rmSync(file, { force: true });
  }

  /** The BFF finishes its requests before it exits. The new one starts `downMs` later. */
  async restartBff(downMs = 0) {
    assert.equal(await this.stop('app'), 0);
    await sleep(downMs);
    await this.startBff();
  }

  async startBff() {
    this.start('app');
    await eventually(() => this.get(3000, '/health'));
  }

  /** Stops these services for a while, and with nginx its workers. */
  async pause(services, ms) {
    const pids = services.map((service) => (service === 'nginx' ? -1 : 1) * this.processes[service].pid);
    for (const pid of pids) process.kill(pid, 'SIGSTOP');
    await sleep(ms);
    for (const pid of pids) process.kill(pid, 'SIGCONT');
  }

  /** While `body` runs, nginx's master acts on the first request to reload only after `ms`. Its workers serve as usual. */
  async withSlowReloads(ms, body) {
    const master = this.processes.nginx;
    const hasSighup = () => /^ShdPnd:.*[13579bdf]$/m.test(readFileSync(`/proc/${master.pid}/status`, 'utf8'));
    let ended = false;
    master.kill('SIGSTOP');
    const running = body().finally(() => { ended = true; });
    await Promise.all([running, (async () => {
      while (!ended && !hasSighup()) await sleep(50);
      if (!ended) await sleep(ms);
      master.kill('SIGCONT');
    })()]);
  }

  /** How often nginx has begun to reload, at anyone's request. */
  reloads() {
    return this.log('nginx').match(/: reconfiguring$/gm)?.length ?? 0;
  }
};

/** keepalived has its default timers. */
export class KeepalivedShop extends withShop(KeepalivedHost) {
  services = ['app', 'nginx', 'keepalived'];

  /** The backups serve meanwhile, so the address need not move. */
  deploy() {
    return this.restartBff();
  }
}

/** keepalived without backups, which gives up the address when the BFF's health route fails twice. */
export class TrackingShop extends KeepalivedShop {
  get healthUrl() {
    return 'http://127.0.0.1:3000/health';
  }

  configure() {
    super.configure(['track_script {', 'bff', '}']);
    const file = join(this.dir, 'keepalived.conf');
    writeFileSync(file, `
      global_defs {
        script_user root
      }
      vrrp_script bff {
        script "/usr/bin/curl -sf -m 1 --noproxy 127.0.0.1 -o /dev/null ${this.healthUrl}"
        interval 1
        timeout 2
        fall 2
        rise 2
      }
      ${readFileSync(file, 'utf8')}`);
  }

  /** The address moves before the BFF stops, and returns by itself. */
  async deploy() {
    this.setDrained(true);
    await this.site.vacated(this);
    await this.restartBff();
    this.setDrained(false);
    await this.site.settled();
  }
}

class GlbpdShop extends withShop(Host) {
  /** `group` has the settings that an experiment adds. Those of settings() are the group's, except for `http` and those in `topLevel`. */
  configure(group) {
    const { http, topLevel, ...own } = this.settings();
    super.configure({ ...topLevel, http, groups: [{ name: 'web', ...own, ...this.site.options.group, ...group }] });
  }

  get glbpctl() {
    return [join(dirname(this.glbpd), 'glbpctl'), '-s', this.control];
  }

  ctl(...args) {
    return this.net.run(...this.glbpctl, ...args);
  }

  command(service) {
    if (service !== 'handover') return super.command(service);
    return [...withCapabilities('kill'), ...this.glbpctl, 'handover', '--pid-file', this.pidFile];
  }

  async assertSettled() {
    const { groups: [{ gateways }], handover } = await this.status();
    if (this.processes.handover) assert.equal(handover?.state, 'ready');
    assert.deepEqual(gateways.map(({ state }) => state), this.site.hosts.map(() => 'active'));
    await super.assertSettled();
  }

  async drain() {
    await this.ctl('drain', 'all', '--wait');
  }

  async deploy() {
    await this.drain();
    await this.restartBff();
    await this.ctl('undrain', 'all', '--wait');
  }
}

/** The site of docs/modes/setup.md: a virtual address and the handover, with the site's own files unchanged. */
export class AddressShop extends GlbpdShop {
  services = ['app', 'nginx', 'forwarder', 'agent', 'handover'];
  nginxLines = { ...this.nginxLines, http: 'include glbpd-health.conf;' };

  settings() {
    const checks = ['http://127.0.0.1:8008/health', { url: 'tls://127.0.0.1:443', server_name: SHOP }];
    return { http: { listen: '127.0.0.1:8080' }, url: `http://10.0.0.${this.number}:8008`, checks, addresses: this.site.addresses, ports: [443] };
  }
}

/** The control: the same, with glbpd-handover stopped. */
export class ResettingShop extends AddressShop {
  services = ['app', 'nginx', 'forwarder', 'agent'];
}

/** The browser client's host, with the shipped nginx files. */
export class ClientShop extends GlbpdShop {
  services = ['app', 'nginx', 'agent', 'handover'];
  nginxLines = {
    http: 'include glbpd.conf;',
    server: 'include glbpd-server.conf;',
    location: 'proxy_set_header Host $glbpd_host; include glbpd-proxy.conf;',
  };

  get domain() {
    return `${this.name}.${SHOP}`;
  }

  settings() {
    const url = `https://${this.domain}`;
    const checks = [{ url: 'https://127.0.0.1/health', headers: { Host: this.domain }, verify: false }];
    return { http: { url, cors: [`https://${SHOP}`] }, url, checks };
  }

  /** Agents probe each other's URLs, so they get the site's names and certificate in a mount namespace of their own. */
  command(service) {
    if (service !== 'agent') return super.command(service);
    writeFileSync(join(this.dir, 'hosts'), this.site.hosts.map(({ number, domain }) => `10.0.0.${number} ${domain}\n`).join(''));
    const script = 'mount --bind "$1" /etc/hosts && mount --bind "$2" /etc/ssl/certs/ca-certificates.crt && shift 2 && exec "$@"';
    return ['unshare', '--mount', 'sh', '-c', script, 'sh', join(this.dir, 'hosts'), join(this.site.dir, 'tls.crt'), ...super.command(service)];
  }
}
