// The origins that the web views of Capacitor, Ionic and Tauri give their pages.
import assert from 'node:assert/strict';
import { attempt } from '../../support/cluster/installed.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';

const ORIGINS = ['capacitor://localhost', 'ionic://localhost', 'tauri://localhost'];
const UNLISTED = 'capacitor://app.example.com';

clusterTest('http.cors and doctor --origin take the origins of apps', { n: 1, patch(config) {
  config.http.cors = ORIGINS;
} }, async ({ hosts: [host] }) => {
  const allowedFor = async (origin) => (await host.get('/pool/web', { headers: { Origin: origin } })).headers['access-control-allow-origin'];
  const doctor = (origin) => attempt(host, 'doctor', `${host.config.http.url}/pool/web`, '--origin', origin);

  for (const origin of ORIGINS) {
    assert.equal(await allowedFor(origin), origin);
    assert.doesNotMatch((await doctor(origin)).output, /CORS|origin/i);
  }

  assert.equal(await allowedFor(UNLISTED), undefined);
  assert.match((await doctor(UNLISTED)).output, /CORS blocks \/pool\/web: let the agent .* capacitor:\/\/app\.example\.com/);

  const typo = await doctor('htp://localhost');
  assert.equal(typo.code, 2);
  assert.match(typo.output, /htp:\/\/localhost is not an origin: begin it with http:\/\//);
});
