// glbp-client/node with a server of node:http in Bun.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { sleep } from '../../support/cluster/sh.mjs';
import { assertExitsAfterDrain, refusesConnections, TAKE_ORDER } from '../../support/drained-exit.mjs';
import { assertFollowsHealth, SITE_AND_READY, startGateway } from '../../support/health-route.mjs';
import { until } from '../../support/wait.mjs';
import { folder, PROJECT } from './lib/servers.mjs';

const dir = folder({
  'bff.mjs': `${SITE_AND_READY}${TAKE_ORDER}
    import { createServer } from 'node:http'
    import { glbpGateway } from 'glbp-client/node'
    const server = createServer((request, response) => takeOrder().then(() => response.end(console.log('recorded'))))
    glbpGateway(server.listen(Number(process.env.PORT), '127.0.0.1', () => console.log('listening')), { site, ready, exitOnSigterm: true })`,
});
const start = (t, env) => startGateway(t, join(dir, 'bff.mjs'), { env, runtime: join(PROJECT, 'node_modules/.bin/bun') });

test('Bun: the route', async (t) => assertFollowsHealth(t, await start(t)));

test('Bun exits after a drain, although a page had a POST running', (t) => assertExitsAfterDrain(t, (env) => start(t, env)));

test('Bun finishes a write whose caller has left', async (t) => {
  const orderFile = join(dir, 'may-end');
  const gateway = await start(t, { ORDER_FILE: orderFile });
  const socket = connect(new URL(gateway.url).port, '127.0.0.1');
  socket.write('POST /order HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n');
  await until('the POST runs', () => gateway.log().includes('order runs'));
  await once(socket.destroy(), 'close');
  gateway.process.kill('SIGTERM');
  await until('the port closes', () => refusesConnections(gateway.url));
  await sleep(1000); // for an exit that comes too early
  writeFileSync(orderFile, '');
  assert.equal((await until('the BFF exits', () => gateway.process.exit, 90_000)).code, 0);
  assert.match(gateway.log(), /^recorded$/m);
});
