// The recipe for a cron job, which must run on at most one side of a partition, however long that lasts.
import assert from 'node:assert/strict';
import { sleep } from '../../support/cluster/sh.mjs';
import { eventually, until } from '../../support/wait.mjs';
import { cronJobOf, pathOf, replace } from './page.mjs';
import { PLAIN_CONFIG } from './site.mjs';

/** A shorter timeout_ms stands for the 10 minutes after which lost hosts are forgotten. */
const FORGETFUL_CONFIG = replace(PLAIN_CONFIG, '"name": "web"', '"name": "web", "timers": { "timeout_ms": 3000 }');
const SKIPPED = /^on-leader: skipped send-report, because too few of the \d agents are reachable$/;

/** The recipe's job on the hosts of a site. The job prints its host's name. */
class Job {
  constructor(site, script, crontab) {
    this.site = site;
    this.script = script;
    this.cron = cronJobOf(crontab);
  }

  install(script = this.script) {
    return this.site.each(async ({ root }) => {
      await root.save(script);
      await root.save('#!/bin/sh\nhostname\n', '/usr/local/bin/send-report');
      await root.run(`chmod +x ${pathOf(script)} /usr/local/bin/send-report`);
    });
  }

  /** Resolves with what cron would mail. */
  async runOn(host) {
    const { output } = await host.shell(this.cron.user).attempt(this.cron.command);
    return output.trim();
  }

  /** Starts the job on these hosts at once. Resolves with the names of those that ran it, and with any unexpected output. */
  async runners(among = this.site.hosts) {
    const outputs = await Promise.all(among.map((host) => this.runOn(host)));
    return outputs.filter((output) => output && !SKIPPED.test(output));
  }

  untilRunsOnlyOn(expected, among) {
    return eventually(async () => assert.deepEqual(await this.runners(among), [expected.name]));
  }

  /** Starts the agent of a host that is cut off, and tries the job until that agent leads. */
  async assertSkipsAfterStart(host) {
    host.startAgent();
    await until(`${host.name} leads, and skips the job`, async () => {
      const output = await this.runOn(host);
      assert.notEqual(output, host.name, 'the job ran on the smaller side');
      return SKIPPED.test(output);
    }, 60_000);
  }
}

/** Resolves with the leader on which these hosts agree, once their agents are the only live ones. */
function leaderOf(hosts) {
  return eventually(async () => {
    const pools = await Promise.all(hosts.map((host) => host.pool()));
    for (const { avg, gateways } of pools) {
      assert.equal(avg, pools[0].avg);
      assert.deepEqual(gateways.filter((one) => !one.agent_state).map(({ id }) => id).sort(), hosts.map(({ name }) => name));
    }
    return hosts.find(({ name }) => name === pools[0].avg) ?? assert.fail('the leader is on the other side');
  });
}

async function forgetOtherSide(host) {
  await host.root.save(FORGETFUL_CONFIG);
  await host.root.run('glbpctl reload');
  await eventually(async () => {
    const { members, majority } = await host.pool();
    assert.deepEqual({ members, majority }, { members: 1, majority: true });
  });
}

/** The leader still hears the others, so it leads for a moment beside its successor. The job is due again and again in that time. */
async function muteLeader(job, { hosts }) {
  const leader = await leaderOf(hosts);
  await leader.root.run("nft 'add table ip mute; add chain ip mute out { type filter hook output priority 0; }; add rule ip mute out udp dport 3222 drop'");
  const runs = [];
  for (let count = 0; count < 10; count++) {
    runs.push(job.runners());
    await sleep(300);
  }
  assert.deepEqual((await Promise.all(runs)).filter((names) => names.length > 1), []);
  await job.untilRunsOnlyOn(await leaderOf(hosts.filter((host) => host !== leader)));
  await leader.root.run('nft delete table ip mute');
}

/** Cuts the leader off, and resolves with the other two hosts. */
async function partitionThree(job, site) {
  const { hosts, network } = site;
  const without = (host) => hosts.filter((other) => other !== host);
  const first = await leaderOf(hosts);
  await job.untilRunsOnlyOn(first);

  await network.setPort(first.number, 'nomaster');
  await job.untilRunsOnlyOn(await leaderOf(without(first)));
  await leaderOf([first]);
  assert.match(await job.runOn(first), SKIPPED);

  await forgetOtherSide(first);
  assert.match(await job.runOn(first), SKIPPED, 'after the timeout');
  await first.agent.end();
  await job.assertSkipsAfterStart(first);
  await job.untilRunsOnlyOn(await leaderOf(without(first)));
  return without(first);
}

/** The leader's agent restarts in the partition, with a state file in which it still leads both hosts. */
async function partitionTwo(job, site, pair) {
  const leader = await leaderOf(pair);
  const tiebreaker = pair.find((host) => host !== leader);
  await job.install(replace(replace(job.script, 'hosts=3', 'hosts=2'), 'tiebreaker=bff-1', `tiebreaker=${tiebreaker.name}`));
  await job.untilRunsOnlyOn(leader, pair);

  leader.agent.kill('SIGKILL');
  await until('the agent has ended', () => leader.agent.exit);
  await site.network.setPort(leader.number, 'nomaster');
  await job.assertSkipsAfterStart(leader);
  await job.untilRunsOnlyOn(tiebreaker, pair);

  await Promise.all(pair.map(forgetOtherSide));
  await job.untilRunsOnlyOn(tiebreaker, pair);
  assert.match(await job.runOn(leader), SKIPPED);
}

/**
 * @param {import('./page.mjs').Recipe} recipe
 * @param {import('./site.mjs').Site} site
 * @returns {Promise<void>}
 */
export async function followCronJob(recipe, site) {
  const job = new Job(site, recipe.take('on-leader-script'), recipe.take('on-leader-crontab'));
  const hosts = await site.install(PLAIN_CONFIG);
  await job.install();
  assert.match(await job.runOn(hosts[0]), /^glbpctl: /, 'without an agent, cron gets an error to mail');

  await site.start();
  await muteLeader(job, site);
  await partitionTwo(job, site, await partitionThree(job, site));
}
