// How pm2 stops a BFF that has the option exitOnSigterm of glbp-client/node.
import assert from 'node:assert/strict';
import { sleep } from '../../support/cluster/sh.mjs';
import { eventually } from '../../support/wait.mjs';

/** Without `kill_timeout`, pm2 kills an app this long after its first signal. */
const DEFAULT_KILL_TIMEOUT_MS = 1600;
const BFF_PID = 'cat .pm2/pids/bff-*.pid';

/** A BFF with the recipe's `addition`. It records each POST in the file `orders`, and responds once the file `finish` exists. */
export const pm2Bff = (addition) => `
const { appendFileSync, existsSync } = require('node:fs')
const server = require('node:http').createServer((request, response) => {
  if (request.method !== 'POST') return response.end()
  appendFileSync('orders', 'applied\\n')
  setInterval(() => existsSync('finish') && !response.writableEnded && response.end('ordered'), 100)
}).listen(3000)
import('glbp-client/node').then(({ glbpGateway }) => glbpGateway(server, { site: 'https://shop.example.com', exitOnSigterm: true }))
${addition}`;

/** Runs the command `deploy` during a POST that outlasts both the drain and pm2's default time limit. */
export async function deployDuringOrder(user, deploy) {
  const pid = await user.run(BFF_PID);
  const order = user.start('order', 'exec curl -sS -d tea http://127.0.0.1:3000/api/orders');
  await eventually(() => user.run('test -s orders'));
  const deployment = user.start('deploy', deploy);
  // The first stop was that of the recipe's `pm2 start`.
  await eventually(async () => assert.match(await user.run('cat .pm2/pm2.log'), /(Stopping app:bff.*){2}/s), 60_000);
  await sleep(2 * DEFAULT_KILL_TIMEOUT_MS);
  await user.run('touch finish');
  await order.exited;
  assert.equal(order.text(), 'ordered');
  assert.equal((await deployment.exited).code, 0, deployment.text());
  assert.equal((await user.run('cat orders')).trim(), 'applied');
  assert.notEqual(await user.run(BFF_PID), pid);
}

/** A BFF without requests must exit by itself, instead of waiting for pm2's SIGKILL. */
export async function restartIdleBff(user) {
  const pid = await user.run(BFF_PID);
  await user.run('pm2 restart bff');
  assert.notEqual(await user.run(BFF_PID), pid);
  assert.doesNotMatch(await user.run('cat .pm2/pm2.log'), /SIGKILL/);
}
