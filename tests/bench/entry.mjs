#!/usr/bin/env node
// A floating IP at a mock provider: glbpctl apply at its defaults, compared with keepalived and a notify script that retries.
// A failover lasts from the fault until the provider routes the address to a healthy host. Needs root, a release build and jq.
// After a gateway dies, that time depends on when its next check is due, so runs differ by up to a second.
//
//   tests/bench/entry.mjs [--runs 1] [--rows gateway,power3,power2,partition,edit,restart,two,deploy,flap,hiccups] [--systems NAME,…]
//
// The rows `two`, `deploy`, `flap` and `hiccups` take another 8 minutes, and run only if they are named.
import '../support/script.mjs';
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { now, sleep } from '../support/cluster/sh.mjs';
import { ADDRESS, allRight, EntryHost, heldBy, recipe, withEntrySite } from '../support/entry/site.mjs';
import { eventually } from '../support/wait.mjs';
import { compare } from './comparison.mjs';

const GIVE_UP_MS = 20000;

class ApplyHost extends EntryHost {
  coordinator = 'agent';

  async ready() {
    if (!this.processes.ip) this.applyFloatingIp();
    await allRight([this]);
  }

  setDrained(drained) {
    return this.ctl(drained ? 'drain' : 'undrain', 'web', '--wait');
  }
}

class KeepalivedHost extends EntryHost {
  services = ['app', 'keepalived'];
  coordinator = 'keepalived';

  configure() {
    const file = (name, text) => {
      writeFileSync(join(this.dir, name), `${text}\n`, { mode: 0o755 });
      return join(this.dir, name);
    };
    const env = this.providerEnv.map((setting) => `'${setting}'`).join(' ');
    const notify = `#!/bin/sh\nfor _ in $(seq 10); do env ${env} ${recipe('floating-ip')} set ${this.server} && exit; sleep 1; done`;
    file('keepalived.conf', `
      global_defs {
        vrrp_version 3
        script_user root
      }
      vrrp_script gateway {
        script ${file('check', '#!/bin/sh\nexec curl -sf --noproxy "*" -o /dev/null http://127.0.0.1:3000/health')}
        interval 1
      }
      track_file drained {
        file ${file('drained', 0)}
      }
      vrrp_instance entry {
        state BACKUP
        nopreempt
        interface eth0
        virtual_router_id 1
        priority ${250 - 50 * this.number}
        virtual_ipaddress {
          10.0.0.101/24
        }
        track_script {
          gateway
        }
        track_file {
          drained weight 0
        }
        notify_master ${file('notify', notify)}
      }`);
  }

  command(service) {
    if (service !== 'keepalived') return super.command(service);
    const [config, main, vrrp] = ['keepalived.conf', 'main.pid', 'vrrp.pid'].map((name) => join(this.dir, name));
    for (const stale of [main, vrrp]) rmSync(stale, { force: true });
    return ['sh', '-c', 'chmod -x "$0" && exec keepalived -n -l -G -P -f "$0" -p "$1" -r "$2"', config, main, vrrp];
  }

  ready() {
    return sleep(5000); // an election takes up to 3.6 s
  }

  /** keepalived cannot tell when the address has moved, so a deploy pauses for as long as `--wait` usually does. */
  setDrained(drained) {
    writeFileSync(join(this.dir, 'drained'), `${Number(drained)}\n`);
    return sleep(8000);
  }
}

const allReady = (site) => Promise.all(site.hosts.map((host) => host.ready()));

async function holderOf(site, provider) {
  const { holder } = await provider.ask({});
  return site.hosts.find(({ server }) => server === holder);
}

/** Records the seconds until a survivor holds the address. `fault` resolves with its time. */
async function failover({ provider, record }, what, survivors, fault, limitMs = GIVE_UP_MS) {
  const start = await fault();
  const state = await heldBy(provider, survivors, limitMs).catch(() => null);
  record(`${what}, s`, state ? (state.movedAt - start) / 1000 : Infinity);
}

async function killGateway(host) {
  const start = now();
  await host.stop('app', 'SIGKILL');
  return start;
}

async function holderFails(run, what, fault) {
  const holder = await holderOf(run.site, run.provider);
  await failover(run, what, run.site.others(holder), () => fault(holder));
  return holder;
}

const power = (run) => holderFails(run, `the holder loses power, ${run.site.hosts.length} hosts`, (host) => host.cutPower());

async function partition(run) {
  const heal = await run.site.network.partition(1);
  await sleep(6000);
  await heal();
  await sleep(3000);
  await holderFails(run, "a partition heals, then the holder's gateway dies", killGateway);
}

async function edit(run) {
  const dead = await holderFails({ ...run, record() {} }, '', (host) => host.cutPower());
  await sleep(3000);
  await failover(run, 'an edit names a dead host', run.site.others(dead), async () => (await run.provider.ask({ holder: dead.server })).movedAt);
}

async function restart({ site, provider, record }) {
  const { writes } = await provider.ask({});
  for (const host of site.hosts) {
    await host.restart(host.coordinator);
    await sleep(2000);
  }
  await Promise.all(site.hosts.map((host) => host.restart(host.coordinator)));
  await allReady(site);
  record('restarts in turn and together: writes', (await provider.ask({})).writes - writes);
}

async function two(run) {
  const holder = await holderOf(run.site, run.provider);
  const [victim, survivor] = run.site.others(holder);
  await failover(run, 'two of three hosts lose power', [survivor], async () => (await Promise.all([holder.cutPower(), victim.cutPower()]))[0], 60000);
}

async function deploy({ site, provider, record }) {
  await provider.ask({ delayMs: 12000 });
  await site.startClients({ addresses: [ADDRESS] });
  for (const host of site.hosts) {
    await host.setDrained(true);
    await host.restart('app');
    await eventually(() => host.get(3000, '/health'));
    await host.setDrained(false);
  }
  const { results, failed } = await site.traffic();
  record('a rolling deploy, the API takes 12 s: failed requests', failed.length, results.length);
}

async function failChecks(host, ms) {
  host.setHealth(503);
  await sleep(ms);
  host.setHealth(200);
}

async function flap({ site, provider, record }) {
  const holder = await holderOf(site, provider);
  const start = now();
  for (let round = 0; round < 5; round++) {
    await failChecks(holder, 5000);
    await sleep(3000);
  }
  const { movedAt } = await provider.ask({});
  record('the holder returns 503 for 5 s in every 8, s', movedAt > start ? (movedAt - start) / 1000 : Infinity);
}

async function hiccups({ site, provider, record }) {
  const { writes } = await provider.ask({});
  for (let round = 0; round < 3; round++) {
    await Promise.all(site.hosts.map((host, i) => sleep(1500 * i).then(() => failChecks(host, 4500))));
    await sleep(5000);
  }
  record('all hosts return 503 for 4.5 s, 1.5 s apart, three times: writes', (await provider.ask({})).writes - writes);
}

const ROWS = {
  gateway: { hosts: 3, run: (run) => holderFails(run, "the holder's gateway dies", killGateway) },
  power3: { hosts: 3, run: power },
  power2: { hosts: 2, run: power },
  partition: { hosts: 2, run: partition },
  edit: { hosts: 3, run: edit },
  restart: { hosts: 3, run: restart },
  two: { hosts: 3, run: two },
  deploy: { hosts: 3, run: deploy },
  flap: { hosts: 3, run: flap },
  hiccups: { hosts: 3, run: hiccups },
};

function measure({ hosts, run }, HostClass, record) {
  return withEntrySite({ hosts, HostClass }, async (site, provider) => {
    await allReady(site);
    if (HostClass === KeepalivedHost) await eventually(async () => assert.ok((await provider.ask({})).writes > 0, 'no master'));
    await sleep(1000 * Math.random()); // at any phase of the hellos and checks
    await run({ site, provider, record });
  });
}

process.argv.splice(2, 0, '--runs=1', '--rows=gateway,power3,power2,partition,edit,restart'); // later options override these
await compare({ rows: ROWS, once: [], systems: { glbpd: ApplyHost, keepalived: KeepalivedHost }, servers: ['keepalived'], measure });
