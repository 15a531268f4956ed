// The site of one cell, and the actions of a row's steps.
import { withSite } from '../../support/browser/site.mjs';
import { writeKey } from '../../support/cluster/faults.mjs';
import { run } from '../../support/cluster/sh.mjs';
import { hostClass, replaced } from '../../support/experiments/crowd.mjs';
import { codeBlock } from '../../support/manual.mjs';
import { startBalancer } from './balancers.mjs';
import { NGINX_LIMITS, reloadNginx } from './nginx.mjs';
import { workMsAt } from './traffic.mjs';

/** systemd waits this long for a service to exit. */
const STOP_MS = 90_000;
const DEPLOYED = 'the deploy succeeded';
/** A route of the app, so that checks and probes wait for a worker as the requests do. */
const HEALTH_ROUTE = "app.get('/health', (request, response) => response.sendStatus(200))";

function withWork(source, { name, weight, site }, workers) {
  const options = { host: name, journalFile: site.journalFile, workers, workMs: workMsAt(weight) };
  const withRoute = replaced(source, /^app\.get\('\/health'/m, `addWork(app, ${JSON.stringify(options)})\n$&`);
  return `import { addSocketAndExit, addWork } from '${new URL('bff.mjs', import.meta.url)}'\n`
    + replaced(withRoute, /^app\.listen\(.*\)/m, 'addSocketAndExit($&)');
}

function queueingHost({ weights, workers, steps }, withGlbpd) {
  const limits = { ...NGINX_LIMITS, ...'limit' in steps && { workers: 2 } };
  return class extends hostClass({ withGlbpd, limits, route: HEALTH_ROUTE, editBff: (source, host) => withWork(source, host, workers) }) {
    get weight() {
      return weights[this.site.hosts.indexOf(this)];
    }

    startAgent() {
      const auth = { keys: [{ id: 1, file: writeKey(this.site.dir, 1, 'overload') }] };
      super.startAgent((settings) => ({ ...settings, auth, groups: [{ ...settings.groups[0], weight: this.weight }] }));
    }
  };
}

/** The remedy of docs/runbook.md. */
function limitRequests({ nginx, dir, address }) {
  const upstream = codeBlock('limit-upstream').replace('127.0.0.1', address);
  reloadNginx(nginx, dir, [[/^server \{/m, `${upstream}\n$&`], [/location \/ \{ proxy_pass [^}]+\}/, codeBlock('limit-location')]]);
}

/** The command of docs/deploys.md, which stops if glbpctl fails. That is a result, and no error of the benchmark. */
async function deploy(host) {
  const failureOf = (command) => host.ctl(command, 'all', '--wait').then(() => undefined, ({ stderr }) => `${command} failed: ${stderr.trim()}`);
  const failure = await failureOf('drain');
  if (failure) {
    await host.ctl('undrain', 'all');
    return failure;
  }
  await host.bff.end(STOP_MS);
  await host.startBff();
  return await failureOf('undrain') ?? DEPLOYED;
}

/** A loop over the hosts, which stops at the first failure. */
async function deployAll(hosts) {
  for (const host of hosts) {
    const outcome = await deploy(host);
    if (outcome !== DEPLOYED) return `${host.name}: ${outcome}`;
  }
  return DEPLOYED;
}

/** Faults hit the last host. An action may resolve with a string, which is a note for the report. */
function actionsAt({ hosts }, balancer) {
  const host = hosts.at(-1);
  return {
    cutPower: () => host.cutPower(),
    boot() {
      run('nft', ['delete', 'table', 'ip', 'power']);
      return host.start();
    },
    crash: () => host.bff.kill('SIGKILL'),
    startBff: () => host.startBff(),
    drain: () => (balancer ? balancer.drain(host) : host.ctl('drain', 'all')),
    undrain: () => (balancer ? balancer.undrain(host) : host.ctl('undrain', 'all')),
    deploy: () => deploy(host),
    deployAll: () => deployAll(hosts),
    limit: () => hosts.forEach(limitRequests),
  };
}

/**
 * @template T
 * @param {import('./rows.mjs').Row} row
 * @param {import('./systems.mjs').System} system
 * @param {(parts: { site: object, balancerUrl?: string, actions: Record<string, () => unknown> }) => Promise<T>} use
 * @returns {Promise<T>}
 */
export const withQueueingSite = (row, system, use) => withSite(null, row.weights.length, async (site) => {
  const balancer = system.balancer && await startBalancer(system.balancer, site);
  try {
    return await use({ site, balancerUrl: balancer?.url, actions: actionsAt(site, balancer) });
  } finally {
    // The site would kill a slow nginx, which leaves its workers running.
    await Promise.all([balancer?.child, ...site.hosts.map(({ nginx }) => nginx)].map((child) => child?.end()));
  }
}, { likeStartPage: true, HostClass: queueingHost(row, !system.balancer) });
