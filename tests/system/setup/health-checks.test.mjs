// The "checks" that docs/health.md prints, each beside the default check as a control.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { startAgent } from '../../support/health-route.mjs';
import { codeBlock } from '../../support/manual.mjs';

/**
 * Starts a gateway with two agents, and resolves when both have it in rotation.
 * @param {import('node:test').TestContext} t
 * @param {string} heading the section whose checks the agent `advised` uses.
 * @param {import('node:http').RequestListener} respond
 */
async function startAgents(t, printed, respond) {
  const server = createServer(respond);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const url = `http://127.0.0.1:${server.address().port}`;

  const advised = await startAgent(t, url, JSON.parse(`{${printed.replace('http://127.0.0.1:3000', url)}}`));
  const control = await startAgent(t, url);
  await Promise.all([advised.becomes('in'), control.becomes('in')]);
  return { advised, control };
}

test("the checks for Spring Boot follow Actuator's status while /health stays at 200", async (t) => {
  const statuses = { '/health': 200, '/actuator/health': 200 };
  const { advised, control } = await startAgents(t, codeBlock('health-spring-checks'), ({ url }, response) => response.writeHead(statuses[url] ?? 404).end());

  statuses['/actuator/health'] = 503;
  await advised.becomes('out');
  await control.stays('in');

  statuses['/actuator/health'] = 200;
  await advised.becomes('in');
});

test('a 200 whose body stalls fails a check that names GET, and passes the default one', async (t) => {
  let stalls = false;
  const { advised, control } = await startAgents(t, codeBlock('health-get-check'), (_request, response) => {
    response.flushHeaders();
    if (!stalls) response.end('ok');
  });

  stalls = true;
  await advised.becomes('out');
  await control.stays('in');
});
