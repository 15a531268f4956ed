// The hosts of ../writes/hosts.mjs, with the example as their BFF.
import { fileURLToPath } from 'node:url';
import { BFF_BY_HAND } from '../../https-setup.mjs';
import { withCertificate } from '../../nginx.mjs';
import { AddressShop, ClientShop, TrackingShop } from '../writes/hosts.mjs';

const BFF = fileURLToPath(new URL('bff.mjs', import.meta.url));
/** The number of the database's host on the LAN. */
export const DATABASE_HOST = 9;

const withExample = (Base) => class extends Base {
  command(service) {
    if (service !== 'app') return super.command(service);
    const variables = Object.entries({ ...this.site.database.env, PGHOST: `10.0.0.${DATABASE_HOST}`, PGAPPNAME: this.name });
    return ['env', ...variables.map((pair) => pair.join('=')), process.execPath, BFF, this.name, this.site.dir];
  }
};

/** Its script checks through nginx, as the agent does. Otherwise it would not notice that nginx is gone. */
class NginxTrackingShop extends TrackingShop {
  nginxLines = { ...this.nginxLines, http: 'include glbpd-health.conf;' };

  get healthUrl() {
    return 'http://127.0.0.1:8008/health';
  }
}

/** The site of docs/https.md: its nginx block, a BFF with CORS, and no handover. */
class StartShop extends withExample(ClientShop) {
  services = ['app', 'nginx', 'agent'];

  writeNginxConfig() {
    this.nginxLines = { http: withCertificate(BFF_BY_HAND, `${this.site.dir}/tls.crt`, `${this.site.dir}/tls.key`), server: '', location: '' };
    super.writeNginxConfig();
  }

  command(service) {
    return service === 'app' ? [...super.command(service), 'https://shop.example.com'] : super.command(service);
  }
}

export const START_SETUP = { HostClass: StartShop };

/** Options of Site, for the systems that the benchmark compares. */
export const SETUPS = {
  keepalived: { HostClass: withExample(NginxTrackingShop), config: [] },
  address: { HostClass: withExample(AddressShop) },
  client: { HostClass: withExample(ClientShop) },
};
