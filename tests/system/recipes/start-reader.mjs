// The reader of docs/tutorial.md, who types its commands on the administrator's machine.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { codeBlock } from '../../support/manual.mjs';
import { eventually } from '../../support/wait.mjs';
import { paste, pasteAndSucceed } from './first-page.mjs';
import { pathOf, Recipe, shows, stepsOf } from './page.mjs';
import { Site } from './site.mjs';
import { App } from './start-app.mjs';
import { bootPlainHosts } from './start-hosts.mjs';

/** The line of docs/https.md that lists the hosts, which stays in effect in the reader's shell. */
const [HOSTS] = /^hosts=.*/.exec(codeBlock('https-prepare-hosts'));

/** Removes from a log what differs between runs, and a check's URL, which differs with HTTPS. */
const withoutRunValues = (text) => text.replaceAll(/(slot|term|table|check) \S*\w/g, '$1');

/** The files of a new app that the tutorial edits. With Pinia or the router, its main.ts has the variable `app`. */
const NEW_MAIN = "import { createApp } from 'vue'\nimport App from './App.vue'\n\n";
const NEW_APP = '<script setup lang="ts">\n</script>\n\n<template>\n  <h1>Shop</h1>\n</template>\n';

export class Reader {
  constructor(site) {
    this.site = site;
    this.app = new App(site);
  }

  saveConfig(file) {
    writeFileSync(join(this.site.dir, 'admin', pathOf(file)), file);
  }

  paste(script) {
    return pasteAndSucceed(this.site, this.#inShell(script));
  }

  /** Like paste(), but resolves with the exit code and the output even if a command fails. */
  attempt(script) {
    return paste(this.site, this.#inShell(script));
  }

  #inShell(script) {
    return `export CURL_HOME=${this.site.dir}\n${HOSTS}\n${script}`;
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

export function readerTest(title, hosts, follow, timeout = 600_000) {
  test(title, { timeout }, async (t) => {
    const site = new Site();
    const reader = new Reader(site);
    t.after(async () => {
      await reader.app.close();
      await site.remove();
    });
    try {
      await bootPlainHosts(site, hosts);
      await follow(reader, site, t);
    } catch (error) {
      throw new Error(`${error.stack}\n${site.logs()}`, { cause: error });
    }
  });
}

/** Returns the app's files after the tutorial has added the client: one set for each form of main.ts. */
export function addClient(step = new Recipe('Add the client to the app', 'tutorial.md')) {
  const [http, forMain, forApp] = [step.take('tutorial-http'), step.take('tutorial-plugin'), step.take('tutorial-button-import')];
  const [imports, use] = forMain.split('\n\n');
  const [component, element, lastLine] = ['src/components/', '<', 'createApp(App)'].map((start) =>
    step.spans.find((span) => span.startsWith(start)) ?? assert.fail(`docs/tutorial.md has no "${start}"`));
  const sources = {
    [pathOf(http)]: http,
    [component]: step.take('tutorial-button'),
    'src/App.vue': NEW_APP.replace('</script>', `${forApp}$&`).replace('</template>', `${element}$&`),
  };
  return [`const app = createApp(App)\n${use}app.mount('#app')\n`, lastLine]
    .map((end) => ({ ...sources, 'src/main.ts': `${imports}\n${NEW_MAIN}${end}` }));
}
