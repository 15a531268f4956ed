// The status page of a test cluster's host, in Chromium. With SHOTS=DIR, review() saves a screenshot and the host's log.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { chromium } from 'playwright-core';
import { untilMatch } from '../../support/cluster/operator.mjs';

/** Opens the host's status page in a Chromium that runs in the host's network namespace. */
export async function statusPage(t, host, viewport = { width: 1000, height: 800 }) {
  const executablePath = join(host.dir, 'chromium');
  writeFileSync(executablePath, `#!/bin/sh\nexec ${host.argv([process.env.CHROMIUM ?? 'chromium']).join(' ')} "$@"\n`, { mode: 0o755 });
  const browser = await chromium.launch({ executablePath, args: ['--no-proxy-server'] });
  t.after(() => browser.close());
  const context = await browser.newContext({ timezoneId: 'Asia/Shanghai', viewport });
  const page = await context.newPage();
  const errors = [];
  page.on('pageerror', (error) => errors.push(error.message));
  await page.goto('http://127.0.0.1:8081');
  const bars = ({ name }, kind) => page.locator(`.lane[aria-label="${name}"] .${kind}`);
  return {
    page, bars,
    shows: (selector, pattern) => untilMatch(() => page.locator(selector).innerText(), pattern),
    /** Matches the descriptions of a lane's bars of one kind, one per line. */
    draws: (node, kind, pattern) => untilMatch(() => bars(node, kind).evaluateAll((all) => all.map(({ title }) => `${title}\n`).join('')), pattern),
    async review(name) {
      assert.deepEqual(errors, []);
      if (!process.env.SHOTS) return;
      await page.screenshot({ path: join(process.env.SHOTS, `${name}.png`), fullPage: true });
      writeFileSync(join(process.env.SHOTS, `${name}.log`), host.agentLog());
    },
  };
}
