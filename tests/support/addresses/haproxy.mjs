// A host that runs keepalived and HAProxy in TCP mode: the holder of the address proxies to all gateways.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { KeepalivedHost } from './keepalived.mjs';

/** The gateway has its ports on all addresses, so HAProxy listens on others. */
export const proxyPort = (port) => port + 10000;

export class HaproxyHost extends KeepalivedHost {
  services = ['app', 'keepalived', 'haproxy'];

  /** Lets clients use the gateway's ports at the virtual address. */
  redirect() {
    const { addresses, ports } = this.site.group;
    const rules = ports.map((port) => `ip daddr ${addresses[0]} tcp dport ${port} dnat to ${addresses[0]}:${proxyPort(port)};`);
    return this.net.run('nft', `table ip proxy { chain incoming { type nat hook prerouting priority -100; ${rules.join(' ')} }; }`);
  }

  command(service) {
    if (service !== 'haproxy') return super.command(service);
    const file = join(this.dir, 'haproxy.cfg');
    const { group, options } = this.site;
    const servers = (port) => options.weights.map((weight, i) => `server bff-${i + 1} 10.0.0.${i + 1}:${port} weight ${weight} check`);
    writeFileSync(file, [
      'global', 'maxconn 4000', 'nbthread 1',
      'defaults', 'mode tcp', 'balance roundrobin', 'option redispatch 1', 'timeout connect 100ms', 'timeout client 60s',
      'timeout server 60s', 'default-server inter 250ms fall 3',
      ...group.ports.flatMap((port) => [`listen port${port}`, `bind :${proxyPort(port)}`, ...servers(port)]), '',
    ].join('\n'));
    return ['haproxy', '-db', '-f', file];
  }

  /** HAProxy exits with 0 only after a soft stop. */
  async stop(service, signal) {
    const code = await super.stop(service, signal);
    return service === 'haproxy' ? 0 : code;
  }
}
