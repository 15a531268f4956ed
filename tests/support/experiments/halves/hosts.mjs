// The hosts of ../writes/hosts.mjs, with the settings that glbpd-setup gives a virtual address, the client, or both.
import { fileURLToPath } from 'node:url';
import { AddressShop, ClientShop, KeepalivedShop, SHOP } from '../writes/hosts.mjs';

/** Copies of the two files that `glbpd-setup --client` writes to /etc/nginx/glbpd for this site. */
const INCLUDES = fileURLToPath(new URL('includes', import.meta.url));
const PORTS = [80, 443];
const HTTP = { listen: '127.0.0.1:8080', admin_listen: '127.0.0.1:8081' };

const clusterOf = ({ number }) => ({
  cluster: 'shop',
  transport: { peers: [1, 2, 3].filter((other) => other !== number).map((other) => `10.0.0.${other}`) },
});

/** The site redirects HTTP to HTTPS, and lets browsers keep all of the app but its HTML. */
const withApp = (Base) => class extends Base {
  nginxLines = {
    ...this.nginxLines,
    http: `${this.nginxLines.http}
      server { listen 80; return 301 https://${SHOP}$request_uri; }`,
    server: `${this.nginxLines.server}
      location /assets/ { root ${this.site.dir}/page; expires 1y; }
      location = /index.html { root ${this.site.dir}/page; expires -1; }
      location = /favicon.ico { return 204; }`,
  };
};

class AddressHost extends AddressShop {
  settings() {
    return { ...super.settings(), topLevel: clusterOf(this), http: HTTP, ports: PORTS };
  }
}

/** The site of docs/https.md. Its BFF sends the CORS headers. */
class ClientHost extends ClientShop {
  services = ['app', 'nginx', 'agent'];
  nginxLines = {
    http: '',
    server: `include ${INCLUDES}/server.conf;`,
    location: `include ${INCLUDES}/api.conf; proxy_set_header Host $host;`,
  };

  settings() {
    const url = `https://${this.domain}`;
    return {
      topLevel: { ...clusterOf(this), url_allow: [`https://*.${SHOP}`] },
      http: { ...HTTP, url, limits: { polls: 100, streams: 100 }, cors: [`https://${SHOP}`] },
      url,
      checks: ['/health'],
    };
  }

  command(service) {
    return service === 'app' ? [...super.command(service), `https://${SHOP}`] : super.command(service);
  }
}

class BothHost extends ClientHost {
  services = ['app', 'nginx', 'forwarder', 'agent', 'handover'];

  settings() {
    const settings = super.settings();
    const checks = [...settings.checks, { url: 'tls://127.0.0.1:443', server_name: SHOP }];
    return { ...settings, checks, addresses: this.site.addresses, ports: PORTS };
  }
}

/** Options of Site. Without an address, the site's name leads to bff-1. */
export const SETUPS = {
  keepalived: { HostClass: withApp(KeepalivedShop), config: [], backups: true },
  address: { HostClass: withApp(AddressHost) },
  client: { HostClass: withApp(ClientHost), addresses: [] },
  both: { HostClass: withApp(BothHost) },
};
