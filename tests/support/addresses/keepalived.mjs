// A host that runs keepalived instead of glbpd: one VRRP instance per address, each preferring another host.
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Host } from './host.mjs';

export class KeepalivedHost extends Host {
  services = ['app', 'keepalived'];
  hellos = 'ip protocol 112';

  /** settings: lines for every vrrp_instance. */
  configure(settings) {
    const { addresses, options: { hosts = 3 } } = this.site;
    const instances = addresses.map((address, i) => `
      vrrp_instance address${i} {
        state BACKUP
        interface eth0
        virtual_router_id ${i + 1}
        priority ${200 - 50 * ((this.number - 1 - i + hosts) % hosts)}
        ${settings.join('\n')}
        virtual_ipaddress {
          ${address}/24
        }
        track_file {
          drained weight 0
        }
      }`);
    this.setDrained(false);
    writeFileSync(join(this.dir, 'keepalived.conf'), `
      global_defs {
        vrrp_version 3
      }
      track_file drained {
        file ${join(this.dir, 'drained')}
      }
      ${instances.join('')}\n`);
  }

  command(service) {
    if (service !== 'keepalived') return super.command(service);
    const [main, vrrp] = ['main.pid', 'vrrp.pid'].map((name) => join(this.dir, name));
    for (const stale of [main, vrrp]) rmSync(stale, { force: true });
    return ['keepalived', '--dont-fork', '--log-console', '--no-syslog', '--vrrp', '--use-file', join(this.dir, 'keepalived.conf'),
      '--pid', main, '--vrrp_pid', vrrp];
  }

  setDrained(drained) {
    writeFileSync(join(this.dir, 'drained'), `${Number(drained)}\n`);
  }

  async assertSettled() {
    const { addresses, hosts, options } = this.site;
    await this.get(3000, '/health');
    const assigned = await Promise.all(hosts.map(({ net }) => net.ip('address show')));
    addresses.forEach((address, i) => {
      assert.equal(assigned.filter((text) => text.includes(address)).length, 1);
      assert.ok(options.config.includes('nopreempt') || assigned[i].includes(address));
    });
  }
}
