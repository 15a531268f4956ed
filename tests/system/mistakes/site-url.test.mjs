// The forms of --site: an address in place of a name, and HTTP for a site that redirects to HTTPS.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { eventually } from '../../support/wait.mjs';
import { pasteAndSucceed } from '../recipes/first-page.mjs';
import {
  doctorPrints, hostsBehindAddress, inConfig, inSiteFile, meetsPrerequisites, refuses, RELOAD, setUp, STOP_NGINX, succeeds, trial,
} from './trial.mjs';

const HTTP = 'http://shop.example.com';
const BOTH = ['bff-1', 'bff-2'];

const CERTIFY_ADDRESS = `openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -days 90 -subj /CN=shop \
  -addext subjectAltName=IP:10.0.0.101 -CA /run/logs/ca.crt -CAkey /run/logs/ca.key -keyout - -out - >/etc/nginx/site.pem`;

const redirectTo = (target) => `${inSiteFile('/listen 80;/d')}
  echo 'server { listen 80; return 301 ${target}; }' >/etc/nginx/conf.d/redirect.conf`;

describe('a site that users open by its address', SIDE_BY_SIDE, () => {
  for (const [url, edit] of [['https://10.0.0.101', ''], ['https://10.0.0.101:8443', 's/443/8443/'], ['http://10.0.0.101:8000', 's/listen 80;/listen 8000;/']]) {
    trial(`${url} works`, { hosts: 2, options: { site: url }, before: `${CERTIFY_ADDRESS}; ${inSiteFile(edit)}` }, async (hosts, site) => {
      await meetsPrerequisites(hosts[0]);
      const output = await setUp(hosts);
      assert.match(output, /^nothing is wrong\nTest the address from a user's machine:$/m);
      await pasteAndSucceed(site, /curl .*/.exec(output)[0]);
      assert.deepEqual(await hostsBehindAddress(site, url), BOTH);
      await doctorPrints(hosts[0], 0, /^nothing is wrong$/m);
    });
  }

  trial('a certificate without the address, and a file that the agent would reject, are problems', { hosts: 2 }, async ([host]) => {
    await refuses(host, { site: 'https://10.0.0.101' }, /certificate of this host does not cover 10\.0\.0\.101/, /certificate of 10\.0\.0\.2 does not cover/);
    for (const check of [true, null]) {
      await refuses(host, { site: `http://${'a'.repeat(64)}.example.com`, check },
        /the agent would reject the \/etc\/glbpd\/gateway\.json that these arguments give on this host: cluster: .* is too long/);
    }
    await host.install();
    await meetsPrerequisites(host, { key: null });
  });
});

describe('a site that redirects HTTP', SIDE_BY_SIDE, () => {
  trial('gets a note only if the redirect leads to HTTPS on this nginx', { hosts: 2, options: { site: HTTP } }, async ([host], site) => {
    const change = (script) => site.each(({ root }) => root.run(`${script}; ${STOP_NGINX}; nginx`));
    const notes = (options, effect, url) =>
      succeeds(host, { check: true, ...options }, new RegExp(`^note: ${HTTP} redirects to HTTPS, so ${effect}\\. Unless a CDN .*, pass --site ${url}\\. `));
    await meetsPrerequisites(host);

    await change(redirectTo('https://$host$request_uri'));
    await notes({}, 'one host gets all connections to port 443', 'https://shop.example.com');
    await notes({ address: 'none' }, 'the agent does not check port 443', 'https://shop.example.com');
    await meetsPrerequisites(host, { site: 'https://shop.example.com' });

    await change(inSiteFile('s/443/8443/')); // as behind a CDN, which has port 443
    await meetsPrerequisites(host);
    await change(redirectTo('https://www.example.com:8443/login'));
    await notes({}, 'one host gets all connections to port 8443', 'https://www.example.com:8443');
    await change(redirectTo('http://www.example.com:8443/'));
    await meetsPrerequisites(host);
  });

  trial('is set up all the same, and the edit of docs/modes/setup.md spreads HTTPS', {
    hosts: 2, options: { site: HTTP }, before: redirectTo('https://$host$request_uri'),
  }, async (hosts, site) => {
    assert.match(await setUp(hosts), /^note: .* redirects to HTTPS.*^nothing is wrong$/ms);
    assert.equal((await hostsBehindAddress(site)).length, 1);
    const edit = inConfig('s/\\[ 80 \\]/[ 80, 443 ]/; s|"tcp:.*"|{ "url": "tls://127.0.0.1:443", "server_name": "shop.example.com" }|');
    await site.each(({ root }) => root.run(edit));
    await meetsPrerequisites(hosts[0]); // the note is gone
    await site.each(({ root }) => root.run(`sed -i 's/Proto http;/Proto https;/' /etc/nginx/conf.d/glbpd-health.conf; ${RELOAD}
      glbpctl reload && systemctl restart glbpd-forward`));
    await eventually(async () => assert.deepEqual(await hostsBehindAddress(site), BOTH));
    await succeeds(hosts[0], { site: 'https://shop.example.com' }, /^nothing is wrong$/m);
  });
});
