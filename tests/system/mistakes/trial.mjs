// One attempt at docs/setup.md, with a mistake or in an unusual environment.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from '../../support/wait.mjs';
import { blocksOf, bootHosts, installFiles, paste, untilSettled } from '../recipes/first-page.mjs';
import { Site } from '../recipes/site.mjs';

const HOST_LIST = /(?<=for host in )[^;]*/g;

/** The script of a step, without the hosts that leave it out. */
function scriptOf(step, hosts) {
  const script = blocksOf(step).join('');
  return script.replaceAll(HOST_LIST, (list) => list.split(' ').filter((name) => hosts.some((host) => host.name === name)).join(' '));
}

/** Resolves with the first step that fails, as { step, output }, or with null. */
async function follow(site, affected, { omit = [], edit = (script) => script }) {
  const hostsOf = (step) => site.hosts.filter((host) => !omit.includes(step) || !affected.includes(host));
  await Promise.all(hostsOf(1).map(installFiles));
  for (const step of [2, 3, 4]) {
    if (hostsOf(step).length === 0) continue;
    const { code, output } = await paste(site, edit(scriptOf(step, hostsOf(step))));
    if (code !== 0) return { step, output };
  }
  return null;
}

/**
 * Follows steps 1 to 4, and calls `judge(site, failure)`. The variation may have:
 *   hosts      how many there are, 3 by default
 *   on         the numbers of the hosts that it affects, all by default
 *   before     a script that runs on those hosts before nginx starts, or a function of the host
 *   omit       the steps that those hosts miss
 *   typo       a sed script for the commands and files that those hosts receive
 *   edit       a function that changes the text of each step
 *   after      like `before`, but after step 4
 *   skip       why the trial cannot run
 */
export function trial(name, variation, judge) {
  test(name, { timeout: 180_000, skip: variation.skip }, async (t) => {
    const site = new Site();
    t.after(() => site.remove());
    const hosts = await bootHosts(site, variation.hosts ?? 3);
    const affected = hosts.filter(({ number }) => variation.on?.includes(number) ?? true);
    const apply = (action = ':') => Promise.all(affected.map((host) => typeof action === 'string' ? host.root.run(action) : action(host)));
    for (const host of affected) host.typo = variation.typo;
    try {
      await apply(variation.before);
      await site.each((host) => host.root.run('nginx'));
      const failure = await follow(site, affected, variation);
      if (!failure) {
        await apply(variation.after);
        await untilSettled(hosts);
      }
      await judge(site, failure);
    } catch (error) {
      throw new Error(`${error.stack}\n${site.logs()}`, { cause: error });
    }
  });
}

/** Waits until doctor on that host exits with `code`, and has printed all these patterns. Resolves with its output. */
export function doctorPrints(host, code, ...patterns) {
  return eventually(async () => {
    const result = await host.root.attempt('glbpctl doctor');
    const message = `doctor on ${host.name} exited with ${result.code}, after:\n${result.output}`;
    assert.equal(result.code, code, message);
    for (const pattern of patterns) assert.match(result.output, pattern, `no ${pattern}: ${message}`);
    return result.output;
  });
}

/** Types the first block of step 5: doctor on bff-1, and a request to the address. */
export const check = (site) => paste(site, blocksOf(5)[0]);
