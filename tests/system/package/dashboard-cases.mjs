// Prints a test file for `promtool test rules` that evaluates the dashboard's queries, also with the data of the alerts' tests.
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

const yaml = createRequire(import.meta.url)('/usr/share/nodejs/js-yaml');
const { annotations, panels } = JSON.parse(readFileSync('deploy/install/dashboard.json', 'utf8'));
const expr = panels.find(({ title }) => title === 'Silent agents').targets[0].expr.replaceAll('$group', 'web');

const UNNAMED = '(no name)?';
const RUNNING = { up: '1+0x40', metrics: '0+0x40' };
const DEAD = { up: '1 1 0+0x38', metrics: '0 0 stale' };
const NO_TARGET = { up: '1 1 stale', metrics: '0 0 stale' };
const DECLARED_DOWN = { series: 'glbp_member_alive{group="web",node="bff-2"}', values: '0+0x40' };

const scenario = (name, agents, silent, ...otherSeries) => ({
  name,
  interval: '1m',
  input_series: agents.flatMap(({ up, metrics, cluster }, i) => [
    { series: `up{job="edge",instance="${i}"}`, values: up },
    { series: `glbp_is_avg{job="edge",instance="${i}",group="web"}`, values: metrics },
    { series: `glbp_cluster_info{job="edge",instance="${i}",glbp_cluster="${cluster ?? ''}"}`, values: metrics },
  ]).concat(otherSeries),
  promql_expr_test: [{ expr: expr.replaceAll('$cluster', UNNAMED), eval_time: '30m', exp_samples: [{ labels: '{}', value: silent }] }],
});

const noGateway = annotations.list.find(({ name }) => name === 'No healthy gateway').expr.replaceAll('$group', 'web');
// For each alert, a query that counts the same thing on the dashboard.
const COUNTS = { GlbpNoGateway: `count(${noGateway})`, GlbpAgentSilent: expr };

const alertTests = readdirSync('tests/system/package').filter((name) => /^alerts.*\.test\.yml$/.test(name))
  .flatMap((name) => yaml.load(readFileSync(`tests/system/package/${name}`, 'utf8')).tests);

const clustersOf = ({ input_series: series }) =>
  [...new Set([...JSON.stringify(series).matchAll(/glbp_cluster=\\"(\w+)/g)].map(([, name]) => name))];

/** The dashboard shows an alert without a cluster in every cluster. */
const agreesWithAlerts = ({ alert_rule_test: expectations, ...data }) => ({
  ...data,
  promql_expr_test: [UNNAMED, ...clustersOf(data)].flatMap((cluster) =>
    expectations.filter(({ alertname }) => alertname in COUNTS).map(({ alertname, eval_time, exp_alerts: alerts = [] }) => ({
      expr: `${COUNTS[alertname].replaceAll('$cluster', cluster)} or vector(0)`,
      eval_time,
      exp_samples: [{ labels: '{}', value: alerts.filter(({ exp_labels: { glbp_cluster = cluster } }) => glbp_cluster === cluster).length }],
    }))),
});

console.log(JSON.stringify({ tests: [
  scenario('all run', [RUNNING, RUNNING], 0),
  scenario('one is dead', [RUNNING, DEAD], 1, DECLARED_DOWN),
  scenario('one is partitioned', [RUNNING, RUNNING], 1, DECLARED_DOWN),
  scenario('one is decommissioned', [RUNNING, NO_TARGET], 0),
  scenario('all are dead', [DEAD, DEAD], 2),
  scenario('service discovery drops all', [NO_TARGET, NO_TARGET], 2),
  scenario('another cluster is dead', [RUNNING, { ...DEAD, cluster: 'staging' }], 0),
  scenario('only another cluster runs', [NO_TARGET, NO_TARGET, { ...RUNNING, cluster: 'staging' }], 2),
  ...alertTests.map(agreesWithAlerts),
] }));
