// doctor and deploys on hosts that glbpd-setup --client has set up.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { clientTrial, PAGE, siteFile, useSite } from './client-site.mjs';
import { attempt, inConfig, setUp, untilDiagnosed } from './trial.mjs';

const DOCTOR = `glbpctl doctor https://bff-1.shop.example.com/pool/web --origin ${PAGE}`;

/** What systemd says while it is about to restart the BFF. tests/system/installation has the real one. */
const STOPPING_SYSTEMD = `#!/bin/sh
  case $1 in show) printf 'Id=bff.service\\nActiveState=active\\n' ;; list-jobs) echo '1 bff.service restart waiting' ;; esac`;
const UNIT_STOP = 'PATH=/run/stopping:$PATH glbpctl drain all --wait --unit bff.service';

describe('after glbpd-setup --client', SIDE_BY_SIDE, () => {
  clientTrial('doctor names a record that leads to another host, and accepts a proxy that chooses the agent', {}, async (hosts) => {
    const [host, other] = hosts;
    await setUp(hosts);
    assert.deepEqual(await attempt(host, DOCTOR), { code: 0, output: 'nothing is wrong\n' });

    await host.root.run('cp /etc/hosts /run/hosts; sed -i "s/^10.0.0.2 /10.0.0.1 /" /etc/hosts');
    const wildcard = await attempt(host, DOCTOR);
    assert.match(wildcard.output, /^https:\/\/bff-\d\S+ this URL and https:\/\/bff-\d\S+ both lead to the host bff-1, perhaps through a wildcard record/m);
    assert.equal(wildcard.code, 1);

    await host.root.run('cp /run/hosts /etc/hosts');
    await useSite(other, siteFile({ server: 'rewrite ^/pool/web$ /chosen; location = /chosen { proxy_pass https://10.0.0.1/pool/web; }' }));
    const chosen = await attempt(host, DOCTOR);
    assert.match(chosen.output, /^note: \S+ the agent of bff-1 serves both .* Unless a proxy chose that agent.*\nnothing is wrong\n$/);
    assert.equal(chosen.code, 0);
  });

  clientTrial('doctor advises a Domain and a connect-src that reach no other site', {
    before: ({ root }) => root.run('echo 10.0.0.1 shop.example.com >>/etc/hosts'),
  }, async (hosts, site) => {
    const [host] = hosts;
    const server = `add_header Access-Control-Allow-Origin $http_origin always; add_header Access-Control-Allow-Credentials true always;
      proxy_hide_header Access-Control-Allow-Origin; proxy_hide_header Access-Control-Allow-Credentials;
      add_header Content-Security-Policy "default-src 'self'";`;
    await site.each((each) => useSite(each, siteFile({ server })));
    assert.match(await setUp(hosts), /^note: .* add https:\/\/\*\.shop\.example\.com to connect-src/m);

    await useSite(host, siteFile({ server: `${server} add_header Set-Cookie sid=1;` }));
    const { output } = await attempt(host, DOCTOR);
    assert.match(output, /other gateways do not get its cookie sid: set Domain=shop\.example\.com\. On a live site, also rename/);
    const elsewhere = await attempt(host, DOCTOR.replace(`--origin ${PAGE}`, '--origin https://www.example.com'));
    assert.match(elsewhere.output, /set Domain=example\.com\./);

    await site.each(({ root }) => root.run(`${inConfig(`s|"url_allow": \\[|& "${PAGE}",|`)}; glbpctl reload`));
    await host.root.run(`${inConfig(`s|"web", "url": "[^"]*"|"web", "url": "${PAGE}"|`)}; glbpctl reload`);
    await untilDiagnosed(async () => assert.match((await attempt(host, DOCTOR)).output, /^https:\/\/shop\.example\.com: .* set Domain=shop\.example\.com\./m));
  });

  clientTrial('the drain unit waits for clients, unless a deploy has done that', {}, async (hosts) => {
    const [host] = hosts;
    await setUp(hosts);
    await host.root.run('mkdir /run/stopping; install /dev/null /run/stopping/systemctl');
    await host.root.save(STOPPING_SYSTEMD, '/run/stopping/systemctl');

    assert.equal((await attempt(host, 'glbpctl drain all --wait')).code, 0);
    const second = await attempt(host, UNIT_STOP);
    assert.equal(second.code, 0, second.output);
    assert.doesNotMatch(second.output, /waiting/);
    await host.root.run('glbpctl undrain all --unit bff.service');
    assert.equal(JSON.parse(await host.root.run('glbpctl status --json')).groups[0].commanded_drain, true);

    assert.equal((await attempt(host, 'glbpctl undrain all --wait; glbpctl drain all')).code, 0);
    assert.match((await attempt(host, UNIT_STOP)).output, /waiting 8\.\d s for clients/);
  });
});
