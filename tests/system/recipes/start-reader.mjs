// The reader of docs/start.md, who types its commands on the administrator's machine.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../../support/wait.mjs';
import { pasteAndSucceed } from './first-page.mjs';
import { pathOf, shows, stepsOf } from './page.mjs';
import { App } from './start-app.mjs';

/** Removes from a log what differs between runs, and a check's URL, which differs with HTTPS. */
const withoutRunValues = (text) => text.replaceAll(/(slot|term|table|check) \S*\w/g, '$1');

export class Reader {
  constructor(site) {
    this.site = site;
    this.app = new App(site);
  }

  saveConfig(file) {
    writeFileSync(join(this.site.dir, 'admin', pathOf(file)), file);
  }

  paste(script) {
    return pasteAndSucceed(this.site, script);
  }

  /** Runs a console block. A reader takes seconds for each step, so a command with output is repeated until that matches. */
  async type(block) {
    for (const { command, output } of stepsOf(block)) {
      const attempt = async () => {
        const printed = await this.paste(command);
        const lines = output.filter(Boolean).map(withoutRunValues);
        assert.ok(shows(withoutRunValues(printed), lines), `${command}\nexpected:\n${output.join('\n')}\nprinted:\n${printed}`);
      };
      await (output.length > 0 ? eventually(attempt) : attempt());
    }
  }

  /** Resolves, once the first three agents agree on a pool of three active gateways, with the hosts in the page's order: leader, standby, other. */
  roles() {
    const hosts = this.site.hosts.slice(0, 3);
    return eventually(async () => {
      const pools = await Promise.all(hosts.map(async (host) => JSON.parse(await host.root.run('glbpctl pool web --json'))));
      const [{ avg, standby }] = pools;
      assert.ok(avg && standby);
      for (const pool of pools)
        assert.deepEqual([pool.avg, pool.standby, pool.gateways.map(({ state }) => state)], [avg, standby, Array(3).fill('active')]);
      const other = hosts.find(({ name }) => name !== avg && name !== standby).name;
      return { 'bff-1': avg, 'bff-2': standby, 'bff-3': other };
    });
  }

  /** An earlier fault must not provide the lines of the next. */
  clearJournals() {
    return this.site.each((host) => host.root.run(`truncate --size 0 /run/logs/${host.name}-glbpd.log`));
  }
}
