// tls:// checks of a real nginx: what expiry changes (rule G19), and what must change nothing.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { consumerTest } from '../../support/cluster/consumers.mjs';
import { attempt } from '../../support/cluster/installed.mjs';
import { moves, outOfPools, wrongs } from '../../support/cluster/predicates.mjs';
import { now, sleep } from '../../support/cluster/sh.mjs';
import {
  doctorSays, EXPIRED, nothingIsWrong, OPTIONS, present, SITE, startWith, weightsAre,
} from '../../support/cluster/site-certificates.mjs';
import { within } from '../../support/cluster/testing.mjs';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { codeBlock } from '../../support/manual.mjs';
import { eventually } from '../../support/wait.mjs';

const HANDSHAKE_PERIOD_MS = 5000;
const EXPIRY_WAIT_MS = 3000;
const DAY_S = 86400;
const ALL = [100, 100, 100];
const EXPIRED_HERE = /the gateway's certificate for shop\.example\.com expired on 2[-\d]+, so clients reject it: renew it/;
const BFF_2_EXPIRED = codeBlock('expired-certificate-warning').trim();
const NO_HANDSHAKE = /check tls:\/\/127\.0\.0\.1:443 \(check2\) connects, but cannot read the certificate \(no handshake: .+\): compare/;
const rejectsOthers = (listen) => `server { ${listen} ssl_reject_handshake on; }`;

const metrics = async (host) => (await host.get('/metrics', { port: 8081 })).body;
/** Its error log and its access log. */
const nginxLog = (tools, host) => tools.read(`${host.name}.log`);

async function restartAgent(host) {
  host.kill('SIGTERM');
  await host.agent.exited;
  host.startAgent();
  await eventually(async () => assert.deepEqual((await host.status()).groups[0].checks.map(({ up }) => up), [true, true]));
}

describe('certificates', SIDE_BY_SIDE, () => {
  consumerTest('a host with an expired certificate gets no traffic until it is renewed', OPTIONS, async (cluster, tools) => {
    const [first, second, third] = cluster.hosts;
    await startWith(cluster, tools, [{}, EXPIRED, {}]);
    await weightsAre(cluster, [100, 0, 100]);
    const from = now();
    await doctorSays(second, 1, EXPIRED_HERE);
    for (const host of [first, third]) await doctorSays(host, 1, new RegExp(BFF_2_EXPIRED));
    assert.match((await attempt(third, 'status')).output, /bff-2 .* active, weight 0, certificate expired\n/);
    assert.match(await metrics(second), /^glbp_gateway_certificate_expiring\{group="web",check="check2"\} 1$/m);
    assert.match(await metrics(first), /^glbp_gateway_certificate_expiring\{group="web",check="check2"\} 0$/m);

    await restartAgent(second);
    await restartAgent(first);
    assert.equal((await attempt(second, 'drain', 'all', '--wait')).code, 0);
    const undrain = await attempt(second, 'undrain', 'all', '--wait');
    assert.match(undrain.output, /warning: the gateway gets no traffic until its certificate is renewed/);
    assert.equal(undrain.code, 0);
    assert.deepEqual(wrongs(cluster.timeline, cluster.names, [{ url: second.url, weight: 0, from: from + 1000, to: now() }]), []);

    await present(tools, second);
    await weightsAre(cluster, ALL);
    await nothingIsWrong(cluster);
  });

  consumerTest('if all certificates have expired, the checks decide', OPTIONS, async (cluster, tools) => {
    const [first, second, third] = cluster.hosts;
    for (const host of cluster.hosts) host.fakeClock();
    await startWith(cluster, tools, []);
    await weightsAre(cluster, ALL);
    const from = now();
    await sleep(1000); // the timeline has seen the same pool
    for (const host of cluster.hosts) host.setClock(91 * DAY_S);
    await doctorSays(first, 1, EXPIRED_HERE);
    await doctorSays(first, 1, /the certificate of bff-3 has expired, so clients reject it/);
    await sleep(EXPIRY_WAIT_MS);
    assert.deepEqual(moves(cluster.timeline, cluster.names, from + 500), []);
    await second.fault({ status: 503 });
    await weightsAre(cluster, [100, 0, 100]);
    await second.fault({ status: 0 });

    await present(tools, third, { days: 365 });
    await weightsAre(cluster, [0, 0, 100]);
    const drain = await attempt(third, 'drain', 'all', '--wait=2');
    assert.match(drain.output, /timed out .* the other gateways' certificates have expired, so this one keeps its traffic/);
    await weightsAre(cluster, [0, 0, 100]);
    third.bff.kill('SIGKILL');
    await weightsAre(cluster, [100, 100, 0]);
  });

  consumerTest('a clock that is ahead moves the traffic, and one that is behind only warns', OPTIONS, async (cluster, tools) => {
    const host = cluster.hosts[2];
    host.fakeClock();
    await startWith(cluster, tools, []);
    await weightsAre(cluster, ALL);
    host.setClock(80 * DAY_S);
    await doctorSays(host, 1, /the gateway's certificate for shop\.example\.com expires on/);
    await weightsAre(cluster, ALL);
    host.setClock(91 * DAY_S);
    await weightsAre(cluster, [100, 100, 0]);
    await doctorSays(host, 1, /expired on .* correct this host's clock/);
    host.setClock(-DAY_S);
    await doctorSays(host, 1, /is not valid before/);
    await weightsAre(cluster, ALL);
  });

  consumerTest('healthy sites stay quiet and log nothing, and a closed port shows at once', OPTIONS, async (cluster, tools, t) => {
    const [, second, third] = cluster.hosts;
    await startWith(cluster, tools, [
      { name: '*.example.com', servers: rejectsOthers('listen 443 ssl default_server;') },
      { directives: `ssl_protocols TLSv1.2; ssl_verify_client on; ssl_client_certificate ${second.dir}/site.crt;` },
      { directives: `ssl_protocols TLSv1.3; ssl_verify_client on; ssl_client_certificate ${third.dir}/site.crt;` },
    ]);
    await weightsAre(cluster, ALL);
    await sleep(HANDSHAKE_PERIOD_MS + 1500);
    await nothingIsWrong(cluster);
    for (const host of cluster.hosts) {
      assert.match(await metrics(host), /^glbp_gateway_certificate_until_seconds\{/m);
      assert.equal(nginxLog(tools, host), '');
      assert.doesNotMatch(host.agentLog(), /%GLBP-[0-4]-TRACK/);
    }
    await third.nginx.end();
    const closed = now();
    await cluster.until(closed, outOfPools(cluster.names, third.name), { timeout: 30000, what: 'the closed port' });
    within(t, 'a closed port', now() - closed, 1300);
  });

  consumerTest('a handshake that fails, or gets another certificate, only warns', OPTIONS, async (cluster, tools) => {
    const [rejects, misnamed, proxied] = cluster.hosts;
    const guide = codeBlock('proxy-protocol-nginx');
    rejects.config.groups[0].checks[1].server_name = 'shop.example.org';
    await startWith(cluster, tools, [
      { servers: rejectsOthers('listen 443 ssl default_server;') },
      { name: 'other.example.com', ...EXPIRED },
      { listen: guide.split('\n')[0] },
    ]);
    await doctorSays(rejects, 1, NO_HANDSHAKE);
    await doctorSays(misnamed, 1, /gets a certificate that does not cover shop\.example\.com: install/);
    await doctorSays(proxied, 1, NO_HANDSHAKE);
    await weightsAre(cluster, ALL);
    assert.equal(nginxLog(tools, rejects), '');
    assert.match(nginxLog(tools, proxied), /broken header/);

    rejects.config.groups[0].checks[1].server_name = SITE;
    rejects.writeConfig();
    assert.equal((await attempt(rejects, 'reload')).code, 0);
    await present(tools, misnamed);
    await present(tools, proxied, { listen: guide });
    await nothingIsWrong(cluster);
    const logged = nginxLog(tools, proxied);
    await sleep(2500);
    assert.equal(nginxLog(tools, proxied), logged);
    const request = ['-k', '--resolve', `${SITE}:443:${new URL(proxied.url).hostname}`];
    assert.equal(await tools.get(`https://${SITE}/`, ...request, '--haproxy-protocol'), 'ok');
    assert.equal(await tools.get(`https://${SITE}/`, ...request), '');
  });
});
