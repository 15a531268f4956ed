// The scheduled doctor of docs/recipes.md, on the HTTPS site of docs/https.md.
import assert from 'node:assert/strict';
import { codeBlock } from '../../support/manual.mjs';
import { eventually } from '../../support/wait.mjs';
import { startChat, toLocalChat } from './chat.mjs';
import { cronJobOf, pathOf, replace } from './page.mjs';
import { bootPlainHosts, deployBff } from './start-hosts.mjs';
import { addProxy, readHttps } from './start-https.mjs';
import { Reader } from './start-reader.mjs';

/** @typedef {import('./site.mjs').Site} Site */
/** @typedef {Site['hosts'][number]} Host */

/** The script's four waits end at once, and are counted. But the last continues while the file /run/deploying exists. */
const SLEEP = `#!/bin/sh
# /usr/local/bin/sleep
[ "$1" = 150 ] || exec /bin/sleep "$@"
echo >>/run/waits
while [ -e /run/deploying ] && [ "$(wc -l </run/waits)" = 4 ]; do /bin/sleep 0.1; done`;
const LOGGER = '#!/bin/sh\n# /usr/local/bin/logger\nexec cat';

/** @type {(day: string) => string} */
const dateOf = (day) => `#!/bin/sh\n# /usr/local/bin/date\nexec /bin/date -d ${day} "$@"`;

/** @type {(host: Host, script: string) => Promise<void>} */
async function install({ root }, script) {
  await root.save(script);
  await root.run(`chmod +x ${pathOf(script)}`);
}

/**
 * Gives the `server` block a certificate for 90 days, of which `daysLeft` remain.
 * @type {(host: Host, block: string, daysLeft: number) => Promise<string>}
 */
function serveCertificate({ root, site }, block, daysLeft) {
  const [chain, key] = block.match(/(?<=ssl_certificate\w* +)\S+(?=;)/g);
  const config = site.share('ca.conf', `[ca]\ndefault_ca=own\n[own]\ndatabase=index\nnew_certs_dir=.\nrand_serial=yes\ndefault_md=sha256
    unique_subject=no\ncopy_extensions=copy\npolicy=names\n[names]\ncommonName=supplied\n`);
  return root.run(`touch index
    openssl req -new -key ${key} -subj /CN=example.com -addext 'subjectAltName=DNS:*.example.com,DNS:*.shop.example.com' -out request
    openssl ca -batch -notext -config ${config} -cert ${site.dir}/ca.crt -keyfile ${site.dir}/ca.key -in request -out ${chain} \\
      -startdate "$(/bin/date -d '${90 - daysLeft} days ago' +%Y%m%d000000Z)" -days ${daysLeft}
    systemctl reload nginx`);
}

/** @type {(recipe: Recipe, site: Site, t: import('node:test').TestContext) => Promise<void>} */
export async function followMonitoring(recipe, site, t) {
  const [script, { user, command }] = [recipe.take('monitor-script'), cronJobOf(recipe.take('monitor-crontab'))];
  const hook = toLocalChat(codeBlock('chat-hook'));
  const [reader, https] = [new Reader(site), readHttps()];
  await bootPlainHosts(site);
  await deployBff(site, https.bff);
  await addProxy(reader, https, 'nginx');
  await site.each((host) => host.install());
  reader.saveConfig(https.config);
  await reader.paste(https.agentsLoop);
  await site.each(async (host) => {
    await host.root.save(script);
    for (const file of [hook, SLEEP, LOGGER, dateOf('2030-01-01')]) await install(host, file);
  });

  const [bff1, bff2, bff3] = site.hosts;
  const chat = await startChat(site);
  const untilHealthy = () => site.each(({ root }) => eventually(() => root.run('glbpctl doctor'), 90_000));
  const runJobs = async (hosts = site.hosts) => {
    chat.forgetMessages();
    await Promise.all(hosts.map((host) => host.shell(user).start('cron', `: >/run/waits; ${command}`).exited));
    for (const message of chat.messages()) t.diagnostic(message);
    return chat.messages();
  };
  const assertReports = (messages, ...patterns) => {
    assert.equal(messages.length, patterns.length, messages.join('\n'));
    patterns.forEach((pattern, index) => assert.match(messages[index], pattern));
  };

  // A healthy site is quiet, and so is a deploy that ends during the last wait.
  await untilHealthy();
  assert.deepEqual(await runJobs(), []);
  await site.each(({ root }) => root.run('touch /run/deploying'));
  await bff2.root.run('glbpctl drain all; systemctl stop bff');
  const duringDeploy = runJobs();
  await eventually(() => bff2.root.run('test "$(wc -l </run/waits)" = 4'), 90_000);
  await bff2.root.run('systemctl start bff; glbpctl undrain all --wait');
  await untilHealthy();
  await site.each(({ root }) => root.run('rm /run/deploying'));
  assert.deepEqual(await duringDeploy, []);

  // A forgotten drain is reported. It is reported again if it recurs on the same day.
  for (let round = 0; round < 2; round++) {
    await bff2.root.run('glbpctl drain all');
    assertReports(await runJobs(), /^glbpd bff-2: .*drained/);
    await bff2.root.run('glbpctl undrain all');
    assert.deepEqual(await runJobs(), []);
  }

  // All certificates expire together. Each host says so once a day, and repeats a message that the chat has refused.
  for (const host of site.hosts) await serveCertificate(host, https.nginx, 10);
  await site.each(({ root }) => eventually(() => root.run('glbpctl doctor | grep "^this host.*expires"'), 90_000));
  const expiresOn = ({ name }) => new RegExp(`^glbpd ${name}: .*${name}\\.shop\\.example\\.com.* expires`);
  await install(bff1, replace(hook, 'application/json', 'text/plain'));
  assertReports(await runJobs(), expiresOn(bff2), expiresOn(bff3));
  await install(bff1, hook);
  await install(bff3, dateOf('2030-01-02'));
  assertReports(await runJobs(), expiresOn(bff1), expiresOn(bff3));

  // A crash loop is one fault, although its count and its times change.
  const crashBff3 = async () => {
    await bff3.root.run('systemctl stop bff');
    await bff1.untilWeights([100, 100, 0]);
    await bff3.root.run('systemctl start bff');
    await bff1.untilWeights([100, 100, 100]);
  };
  for (let crashes = 0; crashes < 3; crashes++) await crashBff3();
  assertReports(await runJobs([bff1]), /bff-3 is flapping \(3 outages/);
  await crashBff3();
  assert.deepEqual(await runJobs([bff1]), []);

  // bff-3 drains for a reboot, and never returns. The earlier report must not hide that.
  await bff3.root.run('glbpctl drain all --wait; systemctl stop bff nginx glbpd');
  await site.network.setPort(bff3.number, 'nomaster');
  assertReports(await runJobs([bff1, bff2]), /^glbpd bff-1: .*bff-3 is down/s, /^glbpd bff-2: .*bff-3 is down/s);
}
