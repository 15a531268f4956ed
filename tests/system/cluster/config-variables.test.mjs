// Environment variables, with real programs.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { GLBPCTL } from '../../support/cluster/cluster.mjs';
import { converged } from '../../support/cluster/predicates.mjs';
import { now, run } from '../../support/cluster/sh.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';

clusterTest('one file serves two hosts', { n: 2, started: false }, async (cluster) => {
  const key = join(cluster.dir, 'key');
  run(GLBPCTL, ['genkey', key]);
  chmodSync(key, 0o440);
  const shared = {
    node: '${HOSTNAME}', state_dir: '${DIR}/state', control: '${DIR}/control',
    auth: { keys: { id: '1', file: key } },
    http: { listen: ':8080', cors: 'https://*.example.com/' },
    groups: { url: 'http://10.77.0.${N}:3000', weighting: { max: '${N}0' },
      checks: { exec: ['/bin/sh', '-c', 'OWN=1; test "${OWN}" = 1'] } },
  };
  for (const host of cluster.hosts) {
    host.config = shared;
    host.env = { HOSTNAME: host.name.toUpperCase(), DIR: host.dir, N: String(host.i) };
    host.startAgent();
  }
  await cluster.until(now(), converged(cluster.names), { timeout: 20000, what: 'one pool' });
  const [first] = cluster.hosts;
  const { headers, body } = await first.get('/pool', { headers: { origin: 'https://shop.example.com' } });
  assert.equal(headers['access-control-allow-origin'], 'https://shop.example.com');
  assert.deepEqual(JSON.parse(body).gateways.map(({ id, url, weight }) => [id, url, weight]).sort(),
    [['bff-1', 'http://10.77.0.1:3000', 10], ['bff-2', 'http://10.77.0.2:3000', 20]]);
  assert.match(run(GLBPCTL, ['-s', join(first.dir, 'control'), 'reload']), /^nothing changed/);
});

/** Runs check-config in a private /etc, whose gateway.json uses ROLE and N. */
function checkInstalled(path, variables) {
  const script = 'mount -t tmpfs none /etc && cd /etc && mkdir glbpd default && printf %s "$1" >glbpd/gateway.json'
    + ' && ln -s glbpd/gateway.json link && printf %s "$2" >default/glbpd && exec "$0" check-config "$3"';
  return spawnSync('unshare', ['--mount', 'sh', '-c', script, GLBPCTL, '{"node": "${ROLE}-${N}", "auth": {"keys": []}}', variables, path],
    { encoding: 'utf8' });
}

test('check-config reads the installed file with the variables of the service, by any path', () => {
  for (const path of ['/etc/glbpd/gateway.json', 'glbpd/gateway.json', 'link']) {
    const { stdout, stderr } = checkInstalled(path, 'ROLE="bff"\r\n\n N = 7\n#N=8\n');
    assert.match(stdout, /configuration is valid; node bff-7,/, stderr);
  }
});

test('check-config joins the continued lines of the variables', () => {
  const { stdout, stderr } = checkInstalled('/etc/glbpd/gateway.json', 'ROLE="b\\\nf\\\nf"\nDRIVE=D:\\\\\nN=1\\\n7');
  assert.match(stdout, /configuration is valid; node bff-17,/, stderr);
});

test('the error for an unset variable says where to set it, and to restart', () => {
  assert.match(checkInstalled('/etc/glbpd/gateway.json', 'N=7').stderr, /ROLE is not set: .*\/etc\/default\/glbpd.* restart/);
});
