// The tables of ../crowd.mjs, as the manual has them.
import { median } from '../stats.mjs';

const whole = (value) => Math.round(value).toLocaleString('en');
const percent = (share) => `${(100 * share).toFixed(1)} %`;
const percentile99 = (values) => values.toSorted((a, b) => a - b)[Math.floor(0.99 * values.length)];

/** A cell about the times of the POSTs that succeeded. */
const ofPosts = (cell) => ({ postMs }) => (postMs.length > 0 ? cell(postMs) : 'all failed');

/** `rows` maps each row's title to a function that returns its cell in a column. */
function printTable(corner, columns, rows) {
  const lines = [
    [corner, ...columns.map(({ title }) => title)],
    ['---', ...columns.map(() => '---:')],
    ...Object.entries(rows).map(([title, cell]) => [title, ...columns.map(cell)]),
  ];
  for (const cells of lines) console.log(`| ${cells.join(' | ')} |`);
}

export function printSites(sites) {
  printTable('site', Object.values(sites), {
    'open pages': ({ pages }) => whole(pages),
    'failed requests': ({ failed, sent }) => `${whole(failed)} of ${whole(sent)}`,
    'gateways taken out': ({ takenOut }) => takenOut,
    'a POST, median': ofPosts((postMs) => `${median(postMs).toFixed(1)} ms`),
    'ratio to the site without glbpd': ofPosts((postMs) => (sites.control ? (median(postMs) / median(sites.control.postMs)).toFixed(2) : '')),
    'a POST, 99th percentile': ofPosts((postMs) => `${whole(percentile99(postMs))} ms`),
    "each nginx's CPU time, of one core": ({ perHost }) => percent(perHost.nginxCpu),
    "each nginx's memory": ({ perHost }) => `${whole(perHost.nginxMiB)} MiB`,
    "each BFF's CPU time": ({ perHost }) => percent(perHost.bffCpu),
    'connections per host': ({ perHost }) => whole(perHost.connections),
    'requests per host and second': ({ perHost }) => whole(perHost.requests),
    'runs of `isReady()` per host and second': ({ perHost }) => perHost.runs.toFixed(1),
    'time in which the replay was busy': ({ busy }) => `${whole(100 * busy)} %`,
  });
}

export function printTraffic({ periodMs, pages }) {
  const perSecond = (path) => ({ requests }) => whole(1000 * requests.filter(({ request }) => request.includes(path)).length / (periodMs / 1000));
  printTable('1,000 visible pages', Object.entries(pages).map(([title, page]) => ({ title, ...page })), {
    connections: ({ connectionsEvery10s }) => whole(1000 * connectionsEvery10s.at(-1)),
    'probes of `/health` per second': perSecond('/health'),
    'polls of the pool per second': perSecond('/pool'),
  });
}
