// A host whose certificate has expired gets no new connections, and keeps the open ones (rule G19).
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Host } from '../../support/addresses/host.mjs';
import { makeCertificate } from '../../support/cluster/certificate.mjs';
import { EXPIRED, SITE, TLS_CHECK } from '../../support/cluster/site-certificates.mjs';
import { nginxTempPaths } from '../../support/nginx.mjs';
import { eventually } from '../../support/wait.mjs';
import { assertUsable, forwardingHosts, keepUsing, outOfRotation, prepare, STEERED } from './steps.mjs';

const REQUESTS = 40;
/** Longer than a failing gateway keeps its connections with the default check. */
const BEYOND_GRACE_MS = 8000;

class HostWithNginx extends Host {
  services = ['app', 'nginx', 'forwarder', 'agent'];

  certify(age) {
    return makeCertificate(join(this.dir, 'site'), SITE, age);
  }

  command(service) {
    if (service !== 'nginx') return super.command(service);
    const { cert, key } = this.certify();
    const file = join(this.dir, 'nginx.conf');
    writeFileSync(file, `daemon off; pid ${this.dir}/nginx.pid; events {} http { access_log off; ${nginxTempPaths(this.dir)}
      server { listen 443 ssl; ssl_certificate ${cert}; ssl_certificate_key ${key}; return 200 "${this.name}\\n"; } }`);
    return ['nginx', '-e', 'stderr', '-c', file];
  }

  replaceCertificate(age) {
    this.certify(age);
    this.processes.nginx.kill('SIGHUP');
  }
}

/** The hosts that respond to new connections of a client that trusts them all, and verifies their certificates. */
async function responders(site) {
  const trusted = join(site.dir, 'trusted.crt');
  writeFileSync(trusted, site.hosts.map(({ dir }) => readFileSync(join(dir, 'site.crt'))).join(''));
  const { output } = await site.network.client.attempt('curl', '-s', '--noproxy', '*', '--cacert', trusted, '-H', 'Connection: close',
    '--resolve', `${SITE}:443:${site.addresses[0]}`, `https://${SITE}/[1-${REQUESTS}]`);
  return output.split('\n').filter(Boolean);
}

export const cases = [{
  ...STEERED,
  name: 'an expired certificate fails no new connection, and breaks no open one',
  group: { ports: [443, 3000], checks: ['/health', TLS_CHECK] },
  HostClass: HostWithNginx,
  async run(site) {
    const host = await prepare(site);
    host.replaceCertificate(EXPIRED);
    await outOfRotation(site, host);
    assert.equal((await responders(site)).length, REQUESTS);
    await keepUsing(site, BEYOND_GRACE_MS);
    assert.ok((await assertUsable(site)).some((connection) => connection.host === host.number));
    assert.ok((await forwardingHosts(site.others(host)[0])).every((entry) => entry.in_ring));

    host.replaceCertificate();
    await eventually(async () => assert.ok((await responders(site)).includes(host.name)));
    await assertUsable(site);
  },
}];
