// Every host is drained, restarted and given its traffic back, one after the other, while pages send
// requests.
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { GLBPCTL } from '../cluster/cluster.mjs';
import { Process } from '../cluster/process.mjs';
import { until } from '../wait.mjs';

const RATE = 50; // requests a second, of each kind of page
const NO_AGENT = 3;

/** Whether the frontend package is built: `npm run build` in client/. */
export const isBuilt = () =>
  existsSync(fileURLToPath(new URL('../../../client/dist/index.js', import.meta.url)));

/** Starts a page on a host of its own. kind: see shopper.mjs. */
export function startPage(cluster, i, kind) {
  const urls = cluster.hosts.map(({ config }) => `${config.http.url}/pool/web`);
  const failures = [];
  const page = cluster.tool(i, 'shopper.mjs', [kind, RATE, ...urls],
    (line) => failures.push(line));
  return { kind, failures, count: () => page.ask({ count: true }) };
}

async function glbpctl(host, ...words) {
  const run = new Process(host.argv([GLBPCTL, '-s', host.config.control, ...words]),
    { log: host.log('glbpctl') });
  return (await run.exited).code;
}

async function command(host, word, group) {
  let code;
  // An agent that has just started does not listen yet; systemd would wait for it.
  await until(`the agent of ${host.name} to accept glbpctl ${word}`,
    async () => (code = await glbpctl(host, word, group, '--wait')) !== NO_AGENT);
  if (code !== 0) throw new Error(`${host.name}: glbpctl ${word}: exit ${code}`);
}

/** The recipe of docs/deploys.md, with a restart of the agent as well. */
export async function deploy(host, group = 'web') {
  await command(host, 'drain', group);
  host.kill('SIGTERM');
  await Promise.all([host.agent.exited, host.bff.end()]);
  host.startAgent();
  await host.startBff();
  await command(host, 'undrain', group);
}

/** One roll of all hosts. */
export async function roll(cluster) {
  for (const host of cluster.hosts) await deploy(host);
}
