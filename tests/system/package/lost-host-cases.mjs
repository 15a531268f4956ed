// Prints a test file for `promtool test rules`: which alerts fire when a site of 24 hosts loses one for good.
import { resolve } from 'node:path';

/** @typedef {{ series: string, values: string }} Series */

const HOSTS = 24;
const MINUTES = 30;
/** The host dies in the second minute, and leaves the pool ten minutes later. */
const [DIES, LEAVES] = [2, 12];

const MISSING = (/** @type {number} */ host) =>
  `peer bff-24 at 10.0.0.24 port 3222 is missing, last heard 2027-01-04T03:00:0${host % 3}Z: restore that host`;
const neverHeard = (/** @type {string} */ address) => `peer ${address} port 3222 has never responded since this agent started: run glbpd there`;
const STATE_FILE = 'the state file cannot be written: No space left on device';

/** @type {(valueAt: (minute: number) => number | undefined) => string} */
const timeline = (valueAt) => Array.from({ length: MINUTES + 1 }, (_, minute) => valueAt(minute) ?? 'stale').join(' ');

/**
 * @typedef {object} Agent
 * @property {string} [cluster]
 * @property {string} [labels] of the target
 * @property {string} [lostWarning] its warning once the lost host has left the pool
 * @property {string[]} [ownWarnings] those that it has all the time
 * @property {number[]} [unscraped] the minutes in which its scrape fails
 * @property {(minute: number) => boolean} [missesAt] when it misses the lost host
 */

/** @type {(host: number, options?: Agent) => Series[]} */
function agent(host, {
  cluster = 'shop', labels = '', lostWarning = MISSING(host), ownWarnings = [], unscraped = [],
  missesAt = (minute) => minute >= LEAVES,
} = {}) {
  const runs = (/** @type {number} */ minute) => (host !== HOSTS || minute < DIES) && !unscraped.includes(minute);
  const target = `job="glbpd",instance="${cluster}-${host}"${labels}`;
  /** @type {(name: string, more: string, valueAt: (minute: number) => number | undefined) => Series} */
  const metric = (name, more, valueAt) =>
    ({ series: `${name}{${target}${more}}`, values: timeline((minute) => (runs(minute) ? valueAt(minute) : undefined)) });
  /** @type {(before: number | undefined, whileListed: number | undefined) => (minute: number) => number | undefined} */
  const ofLostHost = (before, whileListed) => (minute) => (minute < DIES ? before : minute < LEAVES ? whileListed : undefined);
  const misses = (/** @type {number} */ minute) => Number(lostWarning !== '' && missesAt(minute));
  const ownMissing = ownWarnings.flatMap((text) => /^peer (.* port 3222) /.exec(text)?.[1] ?? []);
  return [
    { series: `up{${target}}`, values: timeline((minute) => Number(runs(minute))) },
    metric('glbp_cluster_info', `,glbp_cluster="${cluster}"`, () => 1),
    metric('glbp_build_info', `,node="bff-${host}"`, () => 1),
    metric('glbp_is_avg', ',group="web"', () => Number(host === 1)),
    metric('glbp_member_alive', `,group="web",node="bff-${host === 1 ? 2 : 1}"`, () => 1),
    metric('glbp_member_alive', ',group="web",node="bff-24"', ofLostHost(1, 0)),
    metric('glbp_gateway_weight', ',group="web",node="bff-24",state="active"', ofLostHost(100, undefined)),
    metric('glbp_gateway_weight', ',group="web",node="bff-24",state="down"', ofLostHost(undefined, 0)),
    metric('glbp_peers_missing', '', (minute) => misses(minute) + ownMissing.length),
    metric('glbp_warnings', '', (minute) => misses(minute) + ownWarnings.length),
    metric('glbp_warning', `,text="${lostWarning}"`, (minute) => misses(minute) || undefined),
    metric('glbp_peer_missing', ',peer="10.0.0.24 port 3222"', (minute) => misses(minute) || undefined),
    ...ownMissing.map((peer) => metric('glbp_peer_missing', `,peer="${peer}"`, () => 1)),
    ...ownWarnings.map((text) => metric('glbp_warning', `,text="${text}"`, () => 1)),
  ];
}

/** @type {(optionsOf?: (host: number) => Parameters<typeof agent>[1], hosts?: number) => Series[]} */
const site = (optionsOf = () => ({}), hosts = HOSTS) => Array.from({ length: hosts }, (_, i) => agent(i + 1, optionsOf(i + 1))).flat();

/** @type {(alertname: string, alerts: [labels: object, summary: string][], minute?: number) => object} */
const firing = (alertname, alerts, minute = MINUTES) => ({
  eval_time: `${minute}m`,
  alertname,
  exp_alerts: alerts.map(([labels, summary]) => ({
    exp_labels: { severity: alertname === 'GlbpWarnings' ? 'info' : 'warning', ...labels },
    exp_annotations: { summary, runbook: `runbook.md#${alertname.toLowerCase()}` },
  })),
});

const PEERS = 'of the addresses in transport.peers';
/** @type {(cluster: string, count?: number, labels?: object) => [object, string]} */
const severalMiss = (cluster, count = 1, labels = {}) =>
  [{ job: 'glbpd', glbp_cluster: cluster, ...labels }, `${cluster}: several agents do not hear ${count} ${PEERS}`];
/** @type {(host: number, text: string, labels?: object) => [object, string]} */
const about = (host, text, labels) => [{ job: 'glbpd', instance: `shop-${host}`, ...labels }, `shop-${host} ${text}`];

/** @type {(first: number, last: number) => number[]} */
const minutes = (first, last) => Array.from({ length: last - first + 1 }, (_, i) => first + i);
/** The host returns, or an agent restarts, in this minute. */
const EVENT = 16;

const tests = [
  {
    name: 'one of 24 hosts is lost for good, and one agent restarts after that',
    input_series: site((host) => (host === 7 ? { lostWarning: neverHeard('10.0.0.24') } : {})),
    promql_expr_test: [{
      expr: `count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[${MINUTES}m]))`,
      eval_time: `${MINUTES}m`,
      exp_samples: ['GlbpAgentDown', 'GlbpGatewayDown', 'GlbpAgentSilent', 'GlbpPeerMissing']
        .map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
    }],
    alert_rule_test: [firing('GlbpPeerMissing', [severalMiss('shop')])],
  },
  {
    name: 'the warnings of single hosts fire with their labels while another host is lost',
    input_series: site((host) => ({
      labels: ',site="east"',
      ownWarnings: { 3: [STATE_FILE], 4: [neverHeard('10.0.0.44')], 5: [neverHeard('10.0.0.55')] }[host],
      lostWarning: host === 5 ? '' : MISSING(host),
    })),
    alert_rule_test: [
      firing('GlbpWarnings', [[3, 2], [4, 2], [5, 1]].map(([host, count]) => about(host, `has ${count} warnings`, { site: 'east' }))),
      firing('GlbpPeerMissing', [severalMiss('shop', 1, { site: 'east' }),
        ...[[4, 2], [5, 1]].map(([host, count]) => about(host, `does not hear ${count} ${PEERS}`, { site: 'east' }))]),
    ],
  },
  {
    name: 'several missing addresses are one alert for each cluster',
    input_series: [...site(() => ({ ownWarnings: [neverHeard('fd00::23')] }), 3), ...site(() => ({ cluster: 'blog' }), 2)],
    alert_rule_test: [firing('GlbpPeerMissing', [severalMiss('shop', 2), severalMiss('blog')]), firing('GlbpWarnings', [])],
  },
  {
    name: 'two clusters of one name keep the labels of their targets, except the one that names each host',
    input_series: ['prod', 'prod', 'staging', 'staging'].flatMap((env, i) =>
      agent(i + 1, { labels: `,env="${env}"` }).map(({ series, values }) =>
        ({ series: series.includes('node=') ? series : series.replace('{', `{node="bff-${i + 1}",`), values }))),
    alert_rule_test: [firing('GlbpPeerMissing', ['prod', 'staging'].map((env) => severalMiss('shop', 1, { env })))],
  },
  {
    name: 'the only agent that misses a host keeps both alerts, even while its old series linger',
    input_series: [...agent(1), ...agent(1, { labels: ',site="east"' })],
    alert_rule_test: [
      firing('GlbpPeerMissing', [{}, { site: 'east' }].map((labels) => about(1, `does not hear 1 ${PEERS}`, labels))),
      firing('GlbpWarnings', [{}, { site: 'east' }].map((labels) => about(1, 'has 1 warnings', labels))),
    ],
  },
  {
    name: "the alert does not depend on the warning's text",
    input_series: site(() => ({ lostWarning: 'peer bff-24 port 3222 is gone from 10.0.0.24' }), 3),
    alert_rule_test: [firing('GlbpPeerMissing', [severalMiss('shop')]), firing('GlbpWarnings', [])],
  },
  ...Object.entries({
    restarts: { missesAt: (/** @type {number} */ minute) => minute >= LEAVES && minute !== EVENT },
    'cannot be scraped for five minutes': { unscraped: minutes(EVENT, EVENT + 4) },
  }).map(([fault, options]) => ({
    name: `the alert keeps firing while one of the two remaining agents ${fault}`,
    input_series: site((host) => (host === 2 ? options : {}), 2),
    alert_rule_test: minutes(LEAVES + 1, MINUTES).map((minute) => firing('GlbpPeerMissing', [severalMiss('shop')], minute)),
  })),
  {
    name: 'the alert resolves as soon as the host returns',
    input_series: site(() => ({ missesAt: (minute) => minute >= LEAVES && minute < EVENT }), 2),
    alert_rule_test: [firing('GlbpPeerMissing', [severalMiss('shop')], EVENT - 1), firing('GlbpPeerMissing', [], EVENT)],
  },
  {
    // An agent that hears the host again looks like one that has just restarted. The delay is the accepted cost of that.
    name: 'if the host returns and one agent still misses it, the alert gains its instance after ten minutes',
    input_series: site((host) => ({ missesAt: (minute) => minute >= LEAVES && (host === 1 || minute < EVENT) }), 2),
    alert_rule_test: [
      firing('GlbpPeerMissing', [severalMiss('shop')], EVENT + 8),
      firing('GlbpPeerMissing', [about(1, `does not hear 1 ${PEERS}`)], EVENT + 11),
    ],
  },
  {
    name: 'a warning that all hosts have for another reason still fires',
    input_series: site(() => ({ ownWarnings: [STATE_FILE] }), 2),
    alert_rule_test: [firing('GlbpWarnings', [1, 2].map((host) => about(host, 'has 2 warnings')))],
  },
];

console.log(JSON.stringify({
  rule_files: [resolve('deploy/install/alerts.yml')],
  evaluation_interval: '1m',
  tests: tests.map((test) => ({ interval: '1m', ...test })),
}));
