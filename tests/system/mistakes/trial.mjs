// One attempt at glbpd-setup, with a mistake or in an unusual environment.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sleep } from '../../support/cluster/sh.mjs';
import { eventually } from '../../support/wait.mjs';
import { bootHosts, installFiles, paste, untilSettled } from '../recipes/first-page.mjs';
import { Site } from '../recipes/site.mjs';

export const TIMEOUT_MS = 600_000;

/** What the command may change: files, and enabled and running units. */
const STATE = `find /etc/glbpd /etc/nginx /etc/default /etc/systemd -type f -exec sha256sum {} + | sort -k 2
  for unit in glbpd glbpd-{forward,handover,drain@bff}; do
    if systemctl is-active $unit; then echo $unit; fi
  done`;
const PROCESSES = 'cat /run/glbpd*.pid 2>/dev/null || true; pgrep --newest --parent "$(cat /run/nginx.pid)" 2>/dev/null || true';

export const firewall = (match) =>
  `nft 'table inet firewall { chain input { type filter hook input priority 0; iifname eth0 ${match} drop; }; }'`;
export const inSiteFile = (script) => `sed -i '${script}' /etc/nginx/conf.d/shop.conf`;
export const inConfig = (script) => `sed -i '${script}' /etc/glbpd/gateway.json`;
export const useCertificate = (name) => `cp /run/logs/${name}.pem /etc/nginx/site.pem`;

export const STOP_NGINX = 'nginx -s stop; while [ -e /run/nginx.pid ]; do sleep 0.05; done';

/**
 * Returns once nginx has only workers with its new files. The handover may be reloading it too, so the workers are listed
 * in one read: a scan of /proc can miss both the old worker and the new one.
 */
export const RELOAD = `master=$(cat /run/nginx.pid); old=$(cat /proc/$master/task/$master/children); nginx -s reload
  for pid in $old; do while [ -e /proc/$pid ]; do sleep 0.05; done; done`;

/** The command of docs/modes/setup.md. `options` replace its own, or the site's; null leaves one out, and true is a flag. */
export function commandOf({ site }, options = {}) {
  const all = {
    site: 'https://shop.example.com', hosts: site.hosts.map(({ number }) => `10.0.0.${number}`).join(), address: '10.0.0.101',
    unit: 'bff', key: '-', ...site.options, ...options,
  };
  const words = Object.entries(all).filter(([, value]) => value !== null).map(([name, value]) => value === true ? `--${name}` : `--${name} '${value}'`);
  return `glbpd-setup ${words.join(' ')} </run/logs/key`;
}

function assertResult({ code, output }, expected, patterns) {
  assert.equal(code, expected, output);
  for (const pattern of patterns) assert.match(output, pattern, `no ${pattern} in:\n${output}`);
  return output;
}

let runs = 0;

/** Like `host.root.attempt()`, but without its time limit, since the command waits for several things in turn. */
export async function attempt(host, script) {
  const command = host.root.start(`setup-${runs++}`, script);
  await command.exited;
  return { code: command.exit.code, output: command.text() };
}

/** Runs the command, and resolves with its output. */
export async function succeeds(host, options, ...patterns) {
  return assertResult(await attempt(host, commandOf(host, options)), 0, patterns);
}

export async function fails(host, options, ...patterns) {
  return assertResult(await attempt(host, commandOf(host, options)), 1, patterns);
}

/** The command gets the signal in place of its first call of the program with these arguments. */
export async function interrupt(host, signal, program, pattern) {
  await host.root.save(`#!/bin/sh
    case "$*" in ${pattern}) rm "$0"; kill -${signal} $(cat /run/setup.pid); exit 1 ;; esac
    PATH=\${PATH#*:} exec ${program} "$@"`, '/run/interrupter');
  const { code, output } = await attempt(host, `install -D /run/interrupter /run/trap/${program}
    (echo $BASHPID >/run/setup.pid; PATH=/run/trap:$PATH exec ${commandOf(host)}) || exit`);
  await host.root.run(`test ! -e /run/trap/${program}`);
  return { code, output };
}

/** The host's files and units are the same after the action. */
export async function restores(host, action, state = STATE) {
  const before = await host.root.run(state);
  const result = await action();
  assert.equal(await host.root.run(state), before, result);
  return result;
}

/** Nor was a unit restarted, or nginx reloaded. */
export const changesNothing = (host, action) => restores(host, action, `${STATE}\n${PROCESSES}`);

/** The command lists exactly these problems, and changes nothing. Resolves with its output. */
export async function refuses(host, options, ...problems) {
  const output = await changesNothing(host, () => fails(host, options, ...problems, /^glbpd-setup: nothing was changed\n$/m));
  assert.equal(output.match(/^problem: /gm).length, problems.length, output);
  return output;
}

/** `--check` finds no problem, and has no note. */
export const meetsPrerequisites = (host, options) =>
  changesNothing(host, () => succeeds(host, { check: true, ...options }, /^(would .*\n)*The prerequisites are met\..*\n$/));

/** The refusal of a layout. */
export const byHand = (cause) => new RegExp(`${cause}.*follow "By hand" in modes/setup\\.md`);

/** Opens 60 connections to the virtual address from a user's machine, and asserts that all succeed. Resolves with the hosts that responded. */
export async function hostsBehindAddress(site, origin = 'https://shop.example.com') {
  const { output } = await paste(site, `curl -sS -m 5 --fail-early --http1.1 -w '\\n' -H 'Connection: close' --connect-to ::10.0.0.101: '${origin}/api/host#[1-60]'`);
  const names = output.match(/^bff-\d$/gm) ?? [];
  assert.equal(names.length, 60, output);
  return [...new Set(names)].sort();
}

/** From a user's machine, each host's own address leads to the site, by HTTP and by HTTPS. */
export async function servesAtOldAddresses(site) {
  const requests = site.hosts.flatMap(({ number }) => ['http', 'https']
    .map((scheme) => `curl -sS -m 5 -w '\\n' --connect-to ::10.0.0.${number}: ${scheme}://shop.example.com/api/host`));
  assert.equal((await paste(site, requests.join('\n'))).output, site.hosts.map(({ name }) => `${name}\n${name}\n`).join(''));
}

/** After a remedy, doctor finds no problem, and the site serves at its old addresses, and from every host at the virtual one. */
export async function isRepaired(site) {
  await site.each((host) => doctorPrints(host, 0, /^nothing is wrong$/m));
  await servesAtOldAddresses(site);
  if (site.options?.address === 'none') return;
  await untilDiagnosed(async () => assert.deepEqual(await hostsBehindAddress(site), site.hosts.map(({ name }) => name)));
}

/** Runs the command on one host after another. Resolves with the last output. */
export async function setUp(hosts, options) {
  let output;
  for (const host of hosts) output = await succeeds(host, options);
  return output;
}

/** As Ansible or cloud-init would. */
export const setUpAtOnce = (site) => site.each((host) => succeeds(host));

/**
 * Like `eventually()`, for assertions that run doctor, which is too expensive to run ten times a second.
 * An agent reports a duplicate name only after 30 s, so the usual timeout is too short.
 */
export function untilDiagnosed(assertions) {
  return eventually(() => assertions().catch(async (error) => {
    await sleep(400);
    throw error;
  }), 120_000);
}

/** Waits until doctor on that host exits with `code`, and has printed all these patterns. Resolves with its output. */
export async function doctorPrints(host, code, ...patterns) {
  await untilSettled([host]);
  return untilDiagnosed(async () => assertResult(await host.root.attempt('glbpctl doctor'), code, patterns));
}

/** Boots the hosts of a variation of `trial()`. */
export async function startSite(site, { hosts = 3, before = ':' }) {
  await bootHosts(site, hosts);
  site.share('key', `${site.key}\n`);
  await site.each(async (host) => {
    await installFiles(host);
    await host.root.run('cat /run/logs/ca.crt >/etc/ssl/certs/ca-certificates.crt');
    await (typeof before === 'string' ? host.root.run(before) : before(host));
    await host.root.run('nginx');
  });
}

/**
 * Calls `story(hosts, site)` with hosts that have glbpd installed, and run nginx and a BFF. The variation may have:
 *   hosts      how many there are, 3 by default
 *   before     a script that runs on each before nginx starts, or a function of the host
 *   options    the options that differ from those of docs/modes/setup.md
 *   skip       why the trial cannot run
 */
export function trial(name, variation, story) {
  test(name, { timeout: TIMEOUT_MS, skip: variation.skip }, async (t) => {
    const site = Object.assign(new Site(), { options: variation.options });
    t.after(() => site.remove());
    try {
      await startSite(site, variation);
      await story(site.hosts, site);
    } catch (error) {
      throw new Error(`${error.stack}\n${site.logs()}`, { cause: error });
    }
  });
}
