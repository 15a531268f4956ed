// The real deploy/demo in a terminal, and its hosts as seen from outside the page.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { eventually, until } from '../../support/wait.mjs';

export const NODES = ['bff-1', 'bff-2', 'bff-3'];
export const PAGE = 'http://127.0.0.1:8088';
const START_MS = 600_000; // the demo may have to build glbpd
const SILENT_MS = 5000;

const address = (node) => `127.0.0.${NODES.indexOf(node) + 1}`;

export class RunningDemo {
  #parent = mkdtempSync(join(tmpdir(), 'glbp-buttons-'));
  dir = join(this.#parent, 'demo');
  output = '';

  async start() {
    // Without a terminal, the demo runs its tour, and the page has no buttons.
    this.child = spawn('script', ['--quiet', '--return', '--command', `deploy/demo --no-install --dir ${this.dir}`, '/dev/null']);
    this.closed = once(this.child, 'close');
    this.child.stdout.on('data', (data) => { this.output += data; });
    await until(() => `the page\n${this.output}`, () => {
      assert.ok(this.child.exitCode === null && !this.output.includes('the page is not built'), this.output);
      // Until this demo has copied its page, a response could only be another program's.
      return existsSync(join(this.dir, 'page')) && fetch(PAGE).then(({ ok }) => ok, () => false);
    }, START_MS);
  }

  async stop() {
    // After a signal, `script` would give the demo only 2 s to clean up.
    if (this.child.exitCode === null) this.type('q');
    await this.closed;
    rmSync(this.#parent, { recursive: true, force: true });
  }

  /** Types a line at the demo's prompt. */
  type(line) {
    this.child.stdin.write(`${line}\n`);
  }

  /** @param program `agent` or `bff`. */
  pid(node, program) {
    return Number(readFileSync(join(this.dir, node, `${program}.pid`), 'utf8'));
  }

  /** The gateway's status for that path, or else `refused` or `silent`; and how long that took. */
  async request(node, path) {
    const begun = performance.now();
    const status = await fetch(`http://${address(node)}:3000${path}`, { signal: AbortSignal.timeout(SILENT_MS) })
      .then((response) => response.status, ({ name }) => (name === 'TimeoutError' ? 'silent' : 'refused'));
    return { status, ms: performance.now() - begun };
  }

  /** The pool that this host's agent serves, if any. `isStale` is true for the one that a restarted agent has from its state file. */
  async pool(node) {
    const response = await fetch(`http://${address(node)}:8080/pool/web`).catch(() => undefined);
    return response?.ok ? { ...await response.json(), isStale: response.headers.has('GLBP-Stale') } : undefined;
  }

  /** Waits until all agents follow a live leader and have all gateways in rotation, and resolves with their pool. */
  untilWhole() {
    return eventually(async () => {
      const pools = await Promise.all(NODES.map((node) => this.pool(node)));
      for (const [k, node] of NODES.entries()) {
        assert.deepEqual(pools[k]?.gateways.map(({ state }) => state), ['active', 'active', 'active'], `the pool of ${node}`);
        assert.ok(!pools[k].isStale, `the pool of ${node} is stale`);
        assert.deepEqual([pools[k].avg, pools[k].standby], [pools[0].avg, pools[0].standby]);
        assert.equal((await this.request(node, '/api/whoami')).status, 200, node);
      }
      assert.ok(pools[0].standby);
      return pools[0];
    }, 60_000);
  }
}
