// A gateway on the agent's port, 8080. tests/unit/config/clash.c has the rule, and tests/unit/http/gateway_port_test.c the retries.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { writeKey } from '../../support/cluster/faults.mjs';
import { attempt, glbpctl } from '../../support/cluster/installed.mjs';
import { ip4 } from '../../support/cluster/net.mjs';
import { Process } from '../../support/cluster/process.mjs';
import { run } from '../../support/cluster/sh.mjs';
import { clusterTest } from '../../support/cluster/testing.mjs';
import { eventually, until } from '../../support/wait.mjs';

const HEALTHY = /^nothing is wrong\n$/;

/** As in docs/tutorial.md, which has no http.url. */
function patch(config) {
  config.auth = { keys: [{ id: 1, file: writeKey(join(config.state_dir, '../..'), 1, 'shared') }] };
  delete config.http.url;
}

const diagnosis = (host, pattern) => eventually(async () => {
  const { code, output } = await attempt(host, 'doctor');
  assert.match(output, pattern);
  assert.equal(code, pattern === HEALTHY ? 0 : 1);
  return output;
});

const untilWeight = (host, weight) => eventually(async () => {
  const [group] = (await host.status()).groups;
  assert.deepEqual([group.checks[0].known, group.weight], [true, weight]);
});

async function restart(host, listen, group) {
  await host.agent.end();
  host.config.http.listen = listen;
  host.config.groups = [{ name: 'web', id: 10, ...group }];
  host.startAgent();
}

/** It responds to /pool with 404, because the host's poller expects a pool with every 200. */
async function startGateway(host, address = '0.0.0.0') {
  const script = `http.createServer(({ url }, response) => response.writeHead(url === '/pool' ? 404 : 200, { 'Content-Length': 0 }).end())
    .listen(8080, '${address}', () => console.log('listening'))`;
  const gateway = new Process(host.argv(['node', '-e', script]), { log: join(host.dir, `gateway-${host.cluster.tools.length}.log`) });
  host.cluster.tools.push(gateway);
  await until('the gateway to start or fail', () => gateway.exit || /^listening$/m.test(gateway.text()));
  assert.doesNotMatch(gateway.text(), /EADDRINUSE/);
}

clusterTest('an agent that starts first leaves the port to its gateway', { n: 2, patch }, async ({ hosts: [host] }) => {
  await diagnosis(host, HEALTHY);
  await restart(host, '0.0.0.0:8080', { port: 8080 });
  await untilWeight(host, 0);
  await startGateway(host);
  await untilWeight(host, 100);
  await diagnosis(host, /^this host: http.listen: 8080 is the gateway's port, .*"listen": "0.0.0.0:8090".*restart it\n$/);

  await restart(host, '0.0.0.0:8090', { port: 8080 });
  await diagnosis(host, HEALTHY);
  host.config.groups[0].port = 8090;
  host.writeConfig();
  await glbpctl(host, 'reload');
  assert.match((await host.status()).warnings.join(), /http.listen: 8090 is the gateway's port, but the agent still listens there/);
});

clusterTest('doctor tells who has the port, and accepts a gateway on another address', { n: 2, patch }, async ({ hosts: [host] }) => {
  const url = `http://${ip4(1)}:8080`;
  await restart(host, '0.0.0.0:8080', { url });
  await diagnosis(host, /^this host: http.listen: 8080 is also the port of a check, which reaches the agent .*\n$/);

  await restart(host, '0.0.0.0:8080', { url, checks: 'http://127.0.0.1:3000/health' });
  await diagnosis(host, /^web: the gateway's URL \S+ leads to the agent itself; http.listen has port 8080: .*\n$/);

  await restart(host, '127.0.0.1:8080', { port: 8080 });
  await untilWeight(host, 0);
  assert.doesNotMatch(await diagnosis(host,
    /^web: .*connection refused.*\n(.*\n)*web: .* if the gateway binds all addresses, it cannot start, because http.listen has port 8080/),
    /bind it to 0.0.0.0/);
  await startGateway(host, ip4(1));
  await diagnosis(host, HEALTHY);

  await restart(host, '0.0.0.0:8080', { url });
  await diagnosis(host, /^this host: http.listen: 8080 was in use, probably by the gateway, .*\n$/);
});

const untilWarning = (host, pattern) => eventually(async () => assert.match((await host.status()).warnings.join('\n'), pattern));
const untilPool = (host) => eventually(async () => {
  assert.match(run('ip', ['netns', 'exec', host.cluster.net.namespace(host.i), 'ss', '-Hltnp', 'sport = :8080']), /"glbpd"/);
  assert.doesNotMatch((await host.status()).warnings.join('\n'), /http.listen/);
});

/** The host gets its address after the agent has started, as from DHCP. */
async function bootBeforeAddress(host, listen, advertise) {
  await host.agent.end();
  host.cluster.net.flush(host.i);
  host.config.transport.advertise = advertise;
  await restart(host, listen, { port: 8080 });
  await untilWarning(host, /http.listen: 8080 .* the gateway's port, so the agent (does not listen|waits)/);
  host.cluster.net.address(host.i);
}

clusterTest('a late address opens a listener on loopback', { n: 1, patch }, async ({ hosts: [host] }) => {
  await bootBeforeAddress(host, '127.0.0.1:8080');
  await untilPool(host);
  await startGateway(host, ip4(1));
  await untilWeight(host, 100);
});

clusterTest('a late address that is advertised keeps its port for the gateway, unless it is behind NAT', { n: 1, patch }, async ({ hosts: [host] }) => {
  await bootBeforeAddress(host, '0.0.0.0:8080', ip4(200));
  await untilPool(host);

  await bootBeforeAddress(host, '0.0.0.0:8080', ip4(1));
  await untilWarning(host, /http.listen: 8080 is the gateway's port, so the agent does not listen there/);
  await untilWeight(host, 0);
  await startGateway(host);
  await untilWeight(host, 100);
});
