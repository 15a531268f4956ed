// glbpd-setup --client sets hosts up, can be repeated, and undoes a run that fails.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { eventually } from '../../support/wait.mjs';
import { API_INCLUDE, ask, clientTrial, issueFor, OWN, PAGE, READY, SERVER_INCLUDE, siteFile, UNDONE, useSite } from './client-site.mjs';
import { attempt, changesNothing, commandOf, fails, firewall, inConfig, refuses, restores, setUp, setUpAtOnce, STOP_NGINX, succeeds } from './trial.mjs';

const WWW = 'https://www.example.com';

/** @type {(host: import('./client-site.mjs').Host, url: string, expected: string[]) => Promise<void>} */
const listsGateways = (host, url, expected) => eventually(async () => {
  const { gateways } = JSON.parse((await ask(host, url)).split('\n\n')[1]);
  assert.deepEqual(gateways.map((gateway) => `${gateway.state} ${gateway.url}`).sort(), expected.map((each) => `active ${each}`));
});

/** @type {(count: number) => string[]} */
const urlsOf = (count) => Array.from({ length: count }, (_, index) => `https://bff-${index + 1}.shop.example.com`);

describe('glbpd-setup --client', SIDE_BY_SIDE, () => {
  clientTrial('sets the example up, so that the page can retry a POST that reached no BFF', {}, async ([host, other]) => {
    await useSite(host, siteFile().replace(SERVER_INCLUDE, '').replace(API_INCLUDE, ''));
    await host.root.run(`sed -i -e 's|server_name.*|& ${SERVER_INCLUDE}|' -e 's|location /api/ {|& ${API_INCLUDE}|' /etc/nginx/conf.d/shop.conf
      sed -i 's/16384/20000/' /etc/nginx/nginx.conf`);
    await changesNothing(host, () => succeeds(host, { check: true }, /^would write the includes .*\n(would .*\n)+The prerequisites are met\..*\n$/));
    const first = await succeeds(host, {}, /^This host is ready\. Run the same command on: bff-2\n$/m);
    const last = await attempt(other, commandOf(other, { hosts: null }).replace('--client', '--hosts bff-1 bff-2 --client'));
    assert.equal(last.code, 0, last.output);
    assert.match(last.output, READY);
    assert.doesNotMatch(first + last.output, /note|problem|warning/);
    assert.equal(await host.root.run('cd /etc/systemd/system/multi-user.target.wants; ls'), 'glbpd-drain@bff.service\nglbpd.service\n');
    await listsGateways(host, `${PAGE}/pool/web`, urlsOf(2));
    await changesNothing(host, () => succeeds(host, {}, /^nginx's includes are up to date/, READY));

    await host.stopGateway();
    const preflight = await ask(host, `${OWN}/api/order`, `-X OPTIONS -H 'Origin: ${PAGE}' -H 'Access-Control-Request-Method: POST'`);
    assert.match(preflight, /^HTTP\/1\.1 204 [^]*^Access-Control-Allow-Origin: https:\/\/shop\.example\.com$/m);
    const post = await ask(host, `${OWN}/api/order?1`, `-d x -H 'Origin: ${PAGE}'`);
    assert.match(post, /^HTTP\/1\.1 502 [^]*^GLBP-Unsent: POST \/api\/order\?1$[^]*^Access-Control-Allow-Origin: https:\/\/shop\.example\.com$/m);
    assert.match(await ask(host, `${OWN}/health`), /^HTTP\/1\.1 502 /);
  });

  clientTrial('adds a fourth host, and refreshes the includes without losing an edit or an option', { hosts: 4 }, async (hosts) => {
    const [host, , , fourth] = hosts;
    const old = { hosts: 'bff-1,bff-2,bff-3', page: `${PAGE},${WWW}/` };
    assert.match(await setUp(hosts.slice(0, 3), old), READY);
    await succeeds(fourth, { page: old.page }, READY);
    for (const each of hosts) await listsGateways(each, `${PAGE}/pool/web`, urlsOf(4));

    await host.root.run(`${inConfig('s/"name": "web",/& "labels": { "rack": "a" },/; s/127.0.0.1:8080/127.0.0.1:9080/')}; systemctl restart glbpd
      sed -i 's/Max-Age 7200/Max-Age 7100/' /opt/glbpd/share/glbpd/setup/glbpd-errors.conf; glbpctl drain all`);
    await restores(host, () => succeeds(host, { key: null }, /^reloaded nginx$/m, /peers: add "10\.0\.0\.4"/, /drained manually/),
      `sed 's/, "10.0.0.4"//' /etc/glbpd/*`);
    const preflight = await ask(host, `${OWN}/api/order`, `-X OPTIONS -H 'Origin: ${WWW}' -H 'Access-Control-Request-Method: PUT'`);
    assert.match(preflight, /^Access-Control-Allow-Origin: https:\/\/www\.example\.com$[^]*^Access-Control-Max-Age: 7100$/m);
  });

  clientTrial('runs on all hosts at once, and nginx starts without any file of glbpd', { hosts: 3 }, async ([host], site) => {
    await setUpAtOnce(site);
    await listsGateways(host, `${OWN}/pool/web`, urlsOf(3));
    for (const files of ['/opt/glbpd /etc/glbpd', '/etc/nginx/glbpd']) {
      await host.root.run(`${STOP_NGINX}; rm -r ${files}; nginx`);
      assert.match(await ask(host, `${PAGE}/api/host`), /^HTTP\/1\.1 200 [^]*\nbff-1$/);
    }
  });

  clientTrial('takes other names, private addresses, a page on a CDN, and a BFF on port 8080', {
    layout: { http: 'upstream bff { server 127.0.0.1:8080; }', pass: 'http://bff' },
    options: { hosts: 'one.example.com=10.0.0.1,two.example.com=10.0.0.2', page: WWW, unit: 'none' },
    before: async (host) => {
      await host.stopGateway();
      await host.startGateway(8080);
      await host.root.run(`${issueFor(`${['one', 'two'][host.number - 1]}.example.com`)}
        ip address add 10.0.0.1${host.number}/24 dev eth0; printf '10.0.0.11 one.example.com\\n10.0.0.12 two.example.com\\n' >>/etc/hosts`);
    },
  }, async (hosts) => {
    assert.match(await setUp(hosts), /this host's agent has port 8180[^]*^Deploy with: [^]*^All hosts are ready/m);
    await listsGateways(hosts[0], 'https://one.example.com/pool/web', ['https://one.example.com', 'https://two.example.com']);
    assert.match(await hosts[0].root.run('cat /etc/glbpd/gateway.json'), /"peers": \[ "10\.0\.0\.2" \][^]*"url_allow": \[ "https:\/\/\*\.example\.com" \]/);
    await hosts[0].stopGateway(8080);
    assert.match(await ask(hosts[0], 'https://one.example.com/api/a', `-H 'Origin: ${WWW}'`), /^Access-Control-Allow-Origin: https:\/\/www\.example\.com$/m);
  });

  clientTrial('replaces the five lines of a site that was set up by hand, and keeps its agent', {}, async (hosts) => {
    const [host] = hosts;
    await setUp(hosts, { unit: 'none' });
    await host.root.run('rm -r /etc/nginx/glbpd; cp /opt/glbpd/share/glbpd/setup/glbpd-errors.conf /etc/nginx');
    await useSite(host, siteFile({ server: `server_name bff-1.shop.example.com; set $glbpd_page ${PAGE}; include glbpd-errors.conf;
      location = /pool/web { proxy_pass http://127.0.0.1:8080/pool/web; } location = /health { proxy_pass http://127.0.0.1:3000/health; }` }));
    await refuses(host, {}, /"set \$glbpd_page .*glbpd-errors\.conf.*"location = \/pool\/web".*: glbpd's includes replace these lines/,
      /remove bff-1\.shop\.example\.com from this line/);
    await host.root.save(siteFile({ api: 'if ($host != shop.example.com) { return 403; }' }));
    assert.doesNotMatch(await fails(host, {}, /returns 403/), UNDONE);
    await listsGateways(host, `${OWN}/pool/web`, urlsOf(2));
    await host.root.save(siteFile());
    await restores(host, () => succeeds(host, { key: null }, /^started glbpd-drain@bff$/m, READY), 'cat /etc/glbpd/* /run/glbpd.pid');
  });

  clientTrial('undoes its run if the agents do not hear each other', {}, async ([host, other]) => {
    await succeeds(other);
    await host.root.run(firewall('udp dport 3222'));
    await restores(host, () => fails(host, {}, /bff-2\.shop\.example\.com is set up, but its agent is not heard\. Check that UDP port 3222/, UNDONE));
    assert.match(await ask(host, `${PAGE}/pool/web`), /<title>shop/);
    await host.root.run('nft delete table inet firewall');
    await succeeds(host, {}, READY);
  });
});
