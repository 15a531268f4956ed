// The public names of a running agent and its glbpctl, one per line, as a client would find them.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { converged, outOfPools } from '../../support/cluster/predicates.mjs';
import { now } from '../../support/cluster/sh.mjs';

const PORTS = { public: 8080, admin: 8081 };
const PATHS = ['/', '/pool', '/pool/web', '/pool/10', '/next/web', '/health', '/ready', '/status', '/metrics',
  '/nginx/web', '/prometheus/web', '/v1/health/service/web'];

const matches = (text, pattern) => [...text.matchAll(pattern)].map((match) => match[1]);

function output(host, ...argv) {
  const [command, ...args] = host.argv(argv);
  return spawnSync(command, args, { encoding: 'utf8' }).stdout;
}

/** The path and type of each value. Null stands for an unknown number in every document. */
function fields(value, path) {
  if (Array.isArray(value)) return value.flatMap((item) => fields(item, `${path}[]`));
  if (value === null || typeof value !== 'object') return [`${path} ${typeof (value ?? 0)}`];
  return Object.entries(value).flatMap(([key, item]) => fields(item, `${path}.${key}`));
}

/** Families with their types, and series with their label names and fixed label values. */
function metrics(text) {
  const series = matches(text, /^(\w+\{.*\}) /gm)
    .map((line) => line.replace(/(?<!reason|class|state)="(\\.|[^"\\])*"/g, ''));
  return [...matches(text, /^# TYPE (.*)$/gm), ...series].map((name) => `metric ${name}`);
}

async function route(host, listener, path) {
  const { code, headers, body } = await host.get(path, { port: PORTS[listener] });
  if (code !== 200) return [];
  const type = headers['content-type'];
  return [
    `route ${listener} ${path} ${type}`,
    ...Object.keys(headers).map((name) => `header ${path} ${name}`),
    ...matches(headers['access-control-expose-headers'] ?? '', /([\w-]+)/g).map((name) => `exposed ${name}`),
    ...type === 'application/json' ? fields(JSON.parse(body), `field ${path} `) : [],
    ...path === '/metrics' ? metrics(body) : [],
  ];
}

function commandLine(host) {
  const flags = (text) => matches(text, /[\s[](-[a-z]|--[a-z-]+)\b/g);
  const help = output(host, join(host.program, '../glbpctl'), '--help');
  return [
    ...flags(output(host, host.program, '--help')).map((flag) => `flag glbpd ${flag}`),
    ...flags(help).map((flag) => `flag glbpctl ${flag}`),
    ...matches(help, /^ {2}([a-z][a-z-]+)/gm).map((command) => `command ${command}`),
    ...matches(output(host, host.program, '--print-keys'), /^\| `([^`]+)`/gm).map((key) => `setting ${key}`),
  ];
}

/** Hands leadership over and drains a gateway, then lists the event types and log mnemonics. */
async function events(cluster, host) {
  const { incarnation } = await host.status();
  const at = now();
  host.ctl('resign', 'web');
  await cluster.until(at, (world) => cluster.avg() !== host && converged(cluster.names)(world), { timeout: 20000, what: 'the handover' });
  host.ctl('drain', 'web');
  await cluster.until(at, outOfPools(cluster.names, host.name), { timeout: 20000, what: 'the drain' });
  const stream = output(host, 'curl', '-sm2', '--noproxy', '*', '-H', `Last-Event-ID: ${incarnation}-0`, 'http://127.0.0.1:8081/events');
  return [
    ...matches(stream, /^event: (\w+)/gm).map((name) => `event ${name}`),
    ...matches(host.agentLog(), /%GLBP-[56]-(\w+)/g).map((name) => `mnemonic ${name}`),
  ];
}

/** Starts a prepared cluster with `program`. Leaves its first leader drained. */
export async function publicNames(cluster, program) {
  for (const host of cluster.hosts) {
    host.program = program;
    host.startAgent();
  }
  await cluster.until(now(), converged(cluster.names), { timeout: 30000, stable: cluster.hold, what: 'the cold start' });
  const host = cluster.avg();
  const names = commandLine(host);
  for (const listener of Object.keys(PORTS))
    for (const path of PATHS) names.push(...await route(host, listener, path));
  names.push(...await events(cluster, host));
  return [...new Set(names)].sort();
}
