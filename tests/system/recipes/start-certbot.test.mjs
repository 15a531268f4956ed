// The loop of docs/variants.md with Debian's certbot, which gets and renews each host's certificate from pebble.
import assert from 'node:assert/strict';
import { eventually } from '../../support/wait.mjs';
import { onlyOn, openShop, readHttps, setUpNewHosts } from './start-https.mjs';
import { readerTest } from './start-reader.mjs';

const https = readHttps();
/** The command of certbot.service, for a certificate that is not due yet. */
const RENEW = 'certbot -q renew --no-random-sleep-on-renew --force-renewal';

const servedSerial = ({ root, name }) =>
  root.run(`openssl s_client -connect ${name}.shop.example.com:443 </dev/null 2>/dev/null | openssl x509 -noout -serial`);

async function renew(host) {
  const nginxFiles = () => host.root.run('find /etc/nginx -type f | sort | xargs cat');
  const [serial, files] = [await servedSerial(host), await nginxFiles()];
  await host.root.run(RENEW);
  await eventually(async () => assert.notEqual(await servedSerial(host), serial));
  assert.equal(await nginxFiles(), files);
}

readerTest('certbot gives each host a certificate, and a renewal fails no order', 3, async (reader, site) => {
  await setUpNewHosts(reader, https);
  const customer = await openShop(reader, https);
  // All hosts renew, because the page may switch between healthy gateways at any moment.
  const { hosts, failed } = await customer.orderDuring(() => site.each(renew));
  assert.ok(hosts.size > 0);
  assert.deepEqual(failed, []);
  await reader.type(https.check);

  // The loop can run again, as after an edit of bff.conf, and then orders no certificate.
  const [bff1, bff2] = site.hosts;
  assert.match(await reader.paste(onlyOn('bff-1', https.loops.certbot)), /not yet due for renewal/);

  // This certbot also reloads nginx as its "installer". The hook is enough without that, and the control has neither.
  await bff1.root.run('sed -i /^installer/d /etc/letsencrypt/renewal/bff.conf');
  await renew(bff1);
  const serial = await servedSerial(bff1);
  await bff1.root.run(`sed -i /_hook/d /etc/letsencrypt/renewal/bff.conf; ${RENEW}`);
  assert.equal(await servedSerial(bff1), serial);

  // If port 80 is closed, the loop stops before it installs a file with which nginx could not start.
  await bff2.root.run(`rm /etc/nginx/conf.d/bff.conf; certbot delete -n --cert-name bff
    nft 'table inet firewall { chain incoming { type filter hook input priority 0; tcp dport 80 reject; }; }'`);
  assert.match((await reader.attempt(onlyOn('bff-2', https.loops.certbot))).output, /challenges have failed/);
  await bff2.root.run('nginx -t');
});
