// The remedies of doctor that concern nginx, a firewall or a unit are followed as printed, and the site must still serve.
// mistakes.test.mjs follows those of the mistakes that it spreads over the hosts.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { eventually } from '../../support/wait.mjs';
import { printed, runCommand } from './remedies.mjs';
import { shareCluster } from './shared-trial.mjs';
import { firewall, inConfig, inSiteFile, isRepaired, RELOAD, setUp, STOP_NGINX, trial, untilDiagnosed } from './trial.mjs';

/** @typedef {import('./remedies.mjs').Remedy} Remedy */
/** @typedef {{ finding: RegExp, cause: string | Function, remedy: Remedy }} Row */

const HANDOVER_UNIT = '/run/units/glbpd-handover.service.in';

/** The policy of `ufw default deny outgoing`, with an exception for the hosts. */
const DENY_OUTGOING = `nft 'table inet ufw { chain output { type filter hook output priority 0; policy drop;
  oif lo accept; ct state established,related accept; meta l4proto icmp accept; ip daddr 10.0.0.0/28 accept; }; }'`;

const TWO_TABLES = `table inet filter { chain input { type filter hook input priority 0; tcp dport 23 drop; }; }
table ip office { chain input { type filter hook input priority 0; tcp dport 21 drop; }; }`;

/** @type {Row[]} */
const FIREWALLS = [
  {
    finding: /bff-1 does not answer pings; allow ICMP echo between the hosts/,
    cause: ({ site }) => site.each(({ root }) => root.run(firewall('icmp type echo-request'))),
    remedy: ({ site }) => site.each(({ root }) => root.run('nft insert rule inet firewall input ip saddr 10.0.0.0/28 icmp type echo-request accept')),
  },
  {
    finding: /bff-2: does not relay segments .*\(ufw allow out /,
    cause: DENY_OUTGOING,
    async remedy({ root }, output) {
      for (const [, direction, address] of output.matchAll(/ufw allow out (to|from) ([\d.]+)/g))
        await root.run(`nft add rule inet ufw output ip ${{ to: 'daddr', from: 'saddr' }[direction]} ${address} accept`);
    },
  },
  {
    finding: /has "flush ruleset", .* for each table that the file defines/,
    cause: `printf 'flush ruleset\\n%s\\n' '${TWO_TABLES}' >/etc/nftables.conf`,
    async remedy({ root }, output) {
      const commands = printed(output, /the file defines \((.*)\)/);
      await root.run(`sed -i 's/flush ruleset/${commands}; ${commands.replaceAll('inet filter', 'ip office')}/' /etc/nftables.conf`);
      const rules = await root.run('nft -f /etc/nftables.conf; nft -f /etc/nftables.conf; nft list ruleset');
      assert.deepEqual(rules.match(/dport 2[13] drop/g), ['dport 23 drop', 'dport 21 drop']);
    },
  },
];

/** Each open request keeps one more generation of workers alive. */
async function pileUpWorkers({ root }) {
  await root.run('echo 0 >/run/api');
  for (let generation = 1; generation <= 6; generation++) {
    root.start(`request-${generation}`, 'exec curl -s http://127.0.0.1/api/hangs');
    await eventually(() => root.run(`test $(ss -Htn dport = :80 dst 127.0.0.1 | grep -c ESTAB) = ${generation}`));
    await root.run('curl -fs http://127.0.0.1/api/host; nginx -s reload');
    await eventually(() => root.run(`test $(pgrep --count --full --parent $(cat /run/nginx.pid) 'shutting down') = ${generation}`));
  }
}

/** @type {Row[]} */
const UNITS = [
  {
    finding: /the handover service has died or hangs/,
    cause: 'kill -KILL $(cat /run/glbpd-handover.pid)',
    remedy: runCommand(/run (systemctl restart glbpd-handover)/),
  },
  {
    finding: /the handover service cannot reload nginx .* run it with CAP_KILL/,
    cause: `sed -i 's/^AmbientCapabilities=.*/AmbientCapabilities=/' ${HANDOVER_UNIT}; systemctl restart glbpd-handover`,
    remedy: ({ root }, output) =>
      root.run(`sed -i 's/^AmbientCapabilities=/&${printed(output, /run it with (\w+)/)}/' ${HANDOVER_UNIT}; systemctl restart glbpd-handover`),
  },
  {
    finding: /the agent and the forwarder have different ports/,
    cause: `${inConfig('s/80, 443/&, 8443/')}; glbpctl reload`,
    remedy: ({ root }, output) => root.run(printed(output, /run (glbpctl reload and .*)/).replace(' and ', '; ')),
  },
  {
    finding: /nginx did not reload in time/,
    cause: "echo 'nonsense;' >/etc/nginx/conf.d/new.conf; glbpctl drain all",
    async remedy({ root }, output) {
      const report = await root.attempt(printed(output, /run (nginx -t), correct/));
      await root.run(`rm ${printed(report.output, / in (\S+):1/)}; ${printed(output, /and run (nginx -s reload)/)}; glbpctl undrain all`);
    },
  },
  {
    finding: /long connections keep old workers of nginx alive/,
    cause: pileUpWorkers,
    async remedy({ root }, output) {
      const steps = { 'drain this host': 'glbpctl drain all --wait', 'restart nginx': `${STOP_NGINX}; nginx`, 'undrain the host': 'glbpctl undrain all' };
      await root.run(`echo '${printed(output, /add "(.*)" at the end of nginx\.conf/)}' >>/etc/nginx/nginx.conf; nginx -t`);
      for (const step of printed(output, /nginx -t; then (.*)/).split(/, (?:and )?/)) await root.run(steps[step]);
    },
  },
  {
    finding: /the handover service finds no nginx/,
    cause: `${STOP_NGINX}; sed -i 's|/run/nginx.pid|/run/nginx/own.pid|' /etc/nginx/nginx.conf; nginx`,
    // The stand-in for systemctl reads no EnvironmentFile, so the value goes into the unit.
    remedy: ({ root }, output) => root.run(`file=${printed(output, /" to (\S+) and restart glbpd-handover/)}
      echo '${printed(output, /write (HANDOVER=".*") to/).replace('PATH', '/run/nginx/own.pid')}' >$file
      grep -Fx EnvironmentFile=-$file ${HANDOVER_UNIT}; . $file
      sed -i "s|[$]HANDOVER|$HANDOVER|" ${HANDOVER_UNIT}; systemctl restart glbpd-handover`),
  },
];

/**
 * The check goes through the site's own block, where a rule stops it. The remedy exempts its path, and the rule stays for the rest.
 * @param {string} rule
 * @param {number} status
 * @param {RegExp} finding
 * @returns {Row}
 */
const guardedBy = (rule, status, finding) => ({
  finding,
  cause: `${inSiteFile(`s|location / {.*|location / { ${rule} proxy_pass http://127.0.0.1:3000; }|`)}; ${RELOAD}
    ${inConfig('s|"checks": \\[|& "http://127.0.0.1/health",|')}; glbpctl reload`,
  async remedy({ root }) {
    await root.run(`${inSiteFile('/location \\/ {/i location = /health { proxy_pass http://127.0.0.1:3000; }')}; ${RELOAD}`);
    assert.equal(await root.run('curl -s -o /dev/null -w %{http_code} http://127.0.0.1/'), String(status));
    if (status === 429) await root.run('systemctl restart glbpd'); // or the warning would stay for five minutes
  },
});

/** Each gets new agents, because three outages in a row are a finding too. */
const CHECKS = {
  'a login stops a check': [guardedBy('auth_basic shop; auth_basic_user_file /dev/null;', 401, /probably needs a login; exempt it from authentication/)],
  'a deny rule stops a check': [guardedBy('deny all;', 403, /nginx's allow and deny; let this host request the path/)],
  'a redirect stops a check': [guardedBy('return 301 https://shop.example.com/;', 301, /exempt the path from the redirect/)],
  'a rate limit stops a check': [guardedBy('return 429;', 429, /exempt its path from rate limiting/)],
};

const doctor = async ({ root }) => (await root.attempt('glbpctl doctor')).output;

/** @type {(site: import('../recipes/site.mjs').Site, rows: Row[]) => Promise<void>} */
async function followRemedies(site, rows) {
  const [, host] = site.hosts;
  for (const { finding, cause, remedy } of rows) {
    await (typeof cause === 'string' ? host.root.run(cause) : cause(host));
    await remedy(host, await untilDiagnosed(async () => printed(await doctor(host), new RegExp(`^(.*${finding.source}.*)`, 'm'))));
    await untilDiagnosed(async () => assert.doesNotMatch(await doctor(host), finding));
    await isRepaired(site);
  }
}

const sharedTrial = shareCluster({ hosts: 2 }, (site) => setUp(site.hosts));

describe('a remedy of doctor ends its finding, and the site still serves', SIDE_BY_SIDE, () => {
  // These keep the roles that the order of the setup gives the hosts. On shared hosts, either may lead.
  for (const [name, rows] of Object.entries({ firewalls: FIREWALLS, units: UNITS })) {
    trial(name, { hosts: 2 }, async (hosts, site) => {
      await setUp(hosts);
      await followRemedies(site, rows);
    });
  }

  for (const [name, rows] of Object.entries(CHECKS)) sharedTrial(name, (_, site) => followRemedies(site, rows));
});
