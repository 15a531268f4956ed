// One agent without peers or checks, on a random loopback address, for tests of its HTTP server.
import { randomInt } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Process } from './cluster/process.mjs';
import { now, sleep } from './cluster/sh.mjs';

const [PORT, ADMIN_PORT] = [18480, 18481];
const UNUSED_URL = 'http://127.0.0.1:18482';

/** Resolves with { agent, host, port, adminPort, pool } once the gateway is in the pool. `http` is added to its settings. */
export async function startSingleAgent(program, dir, http = {}) {
  const host = `127.${randomInt(100, 255)}.${randomInt(100, 255)}.1`; // of equal length for all agents
  const file = join(dir, `${host}.json`);
  writeFileSync(file, JSON.stringify({
    node: 'bff-1',
    state_dir: '',
    control: '',
    transport: { listen: `${host}:${PORT}`, peers: [`${host}:${PORT}`] },
    http: { listen: `${host}:${PORT}`, admin_listen: `${host}:${ADMIN_PORT}`, url: UNUSED_URL, ...http },
    groups: [{ name: 'web', id: 10, url: UNUSED_URL, checks: [] }],
  }));
  const agent = new Process([program, '-c', file], { log: `${file}.log` });
  for (const end = now() + 30000; !agent.exit && now() < end; await sleep(100)) {
    const pool = await fetch(`http://${host}:${ADMIN_PORT}/pool`).then((response) => response.text(), () => '');
    if (pool.includes('"active"')) return { agent, host, port: PORT, adminPort: ADMIN_PORT, pool };
  }
  await agent.end();
  throw new Error(`the agent serves no pool\n${agent.text()}`);
}
