// HAProxy forgets the pool when it reloads. Each recipe of docs/modes/tools.md is compared with itself without the lines for that.
import assert from 'node:assert/strict';
import { consumerTest, HAPROXY_AGENT_CHECK, HAPROXY_DISCOVERY, haproxyServer, haproxyServers, startHaproxy } from '../../support/cluster/consumers.mjs';
import { eventually, until } from '../../support/wait.mjs';

const without = (line) => [line, `# ${line}`];

function patch(config) {
  config.dns = { listen: '0.0.0.0:5300' };
  config.http.haproxy_agent = '0.0.0.0:8082';
}

/** Returns a function that returns what the process has printed since this call. */
function fromNow(process) {
  const start = process.text().length;
  return () => process.text().slice(start);
}

/** Resolves with the gateways and the status codes of the responses that arrived during one reload. */
async function reloadUnderLoad(tools, haproxy) {
  const curl = tools.start('curl', '-sN', '-m', '10', '-H', 'Connection: close', '-w', ' status %{http_code}\n',
    'http://127.0.0.1:9104/api/who?[1-100000]');
  const [output, log] = [fromNow(curl), fromNow(haproxy)];
  const moreResponses = () => {
    const more = fromNow(curl);
    return until('ten responses', () => more().split('status').length > 10);
  };
  await moreResponses();
  await until('the reload', () => {
    if (!log().includes('Reloading')) haproxy.kill('SIGUSR2'); // the master ignores it while it starts
    return log().includes('Former worker');
  });
  await moreResponses();
  await curl.end();
  return [...new Set(output().match(/bff-\d|status \d{3}/g))].sort();
}

async function discovery(tools) {
  const start = async (changes) => {
    const haproxy = startHaproxy(tools, HAPROXY_DISCOVERY, changes);
    await until('two servers', async () => (await haproxyServers(tools)).filter(({ state }) => state === 'up').length === 2);
    return haproxy;
  };
  const control = await start([without('server retry')]);
  await until('a 503 from the control', async () => (await reloadUnderLoad(tools, control)).includes('status 503'), 90000);
  await control.end();

  const haproxy = await start([]);
  for (let i = 0; i < 3; i++) assert.deepEqual(await reloadUnderLoad(tools, haproxy), ['bff-1', 'bff-2', 'status 200']);
  await haproxy.end();
}

/** A reload is a start to the checks. Their interval is stretched here, so that a busy machine cannot blur the delay of the first. */
async function agentCheck(tools) {
  const stretched = ['agent-inter 500ms', 'agent-inter 1h'];
  const control = startHaproxy(tools, HAPROXY_AGENT_CHECK, [stretched, without('max-spread-checks')]);
  await eventually(async () => assert.match(await tools.get('http://127.0.0.1:9104/api/who?[1-3]'), /bff-3/));
  assert.deepEqual(await reloadUnderLoad(tools, control), ['bff-1', 'bff-2', 'bff-3', 'status 200']);
  assert.deepEqual(await haproxyServer(tools, 'bff-3'), { state: 'up', weight: 100 });
  await control.end();

  const haproxy = startHaproxy(tools, HAPROXY_AGENT_CHECK, [stretched]);
  const drained = () => eventually(async () => assert.deepEqual(await haproxyServer(tools, 'bff-3'), { state: 'up', weight: 0 }));
  await drained();
  await reloadUnderLoad(tools, haproxy);
  await drained();
}

consumerTest('a reload of HAProxy fails no request, and keeps a gateway drained', { patch }, async ({ hosts }, tools) => {
  assert.equal(hosts[2].ctl('drain', 'web').status, 0);
  for (const host of hosts) await eventually(async () => assert.match((await host.get('/nginx/web')).body, /bff-3: draining/));
  await discovery(tools);
  await agentCheck(tools);
});
