// Pages read the pool through nginx, with the recipe of docs/http.md. Meanwhile the AVG's agent hangs; then
// one host is cut off, and the last agent stops.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Process } from '../cluster/process.mjs';
import { recipe } from '../cluster/recipe.mjs';
import { now, sleep } from '../cluster/sh.mjs';
import { codeBlock } from '../manual.mjs';
import { nginxTempPaths } from '../nginx.mjs';
import { until } from '../wait.mjs';

const ON = 4;
const ORIGIN = 'https://shop.example.com';
const CALM_MS = 3500;
const HUNG_MS = 1500;

/** Options of the cluster. */
export const CACHED = { n: 3, spare: 1, period: 100, patch(config) { config.http.cors = [ORIGIN]; } };

/** nginx, which notes the agents that it asks in the file `asked`. */
async function startNginx(cluster) {
  const dir = join(cluster.dir, 'nginx');
  const asked = join(dir, 'asked.log');
  const file = join(dir, 'nginx.conf');
  mkdirSync(dir);
  writeFileSync(file, `
daemon off;
user root;
pid ${dir}/nginx.pid;
error_log ${dir}/nginx.log;
events { worker_connections 2000; }
http {
    ${nginxTempPaths(dir)}
    log_subrequest on;
    log_format asked $upstream_addr;
    access_log ${asked} asked;
${recipe(codeBlock('pool-cache-nginx'), [['/var/cache/nginx/glbp', `${dir}/cache`]])}}`);
  const process = new Process(cluster.net.argv(ON, ['nginx', '-c', file]), { log: join(dir, 'out.log') });
  await until('nginx to start', () => existsSync(join(dir, 'nginx.pid'))); // written when it listens
  return { process, asked };
}

/** Returns counts of reads as lib/readers.mjs tells them, and
 *    asked        requests that nginx sent to agents while one answered
 *    seconds      until all pages had read
 *    renewed_ms   by how much the pool was confirmed anew while nothing happened
 *    live_age_ms  the greatest age while an agent answered
 *    last_age_ms  the age at the end
 *    alone_ms     how long no agent had answered then */
export async function readCached(cluster, reads, seconds) {
  const nginx = await startNginx(cluster);
  const said = [];
  const readers = cluster.tool(ON, 'readers.mjs', ['127.0.0.1', 80, '/pool/web', ORIGIN],
    (line) => said.push({ at: now(), ...line }));
  const done = readers.ask({ read: reads, seconds });
  await until('the readers to start', () => said.length > 0);
  const begun = now();
  const avg = cluster.avg();
  await sleep(CALM_MS);
  const calm = [...said];
  avg.kill('SIGSTOP');
  await sleep(HUNG_MS);
  const asked = readFileSync(nginx.asked, 'utf8').split(':8080').length - 1;
  const stopped = now();
  const [cut, last] = cluster.others(avg);
  cluster.net.isolate(cut.i);
  last.kill('SIGTERM');
  await done;
  const end = now();
  await nginx.process.end();
  const all = (key) => said.map((line) => line[key]);
  return {
    reads: all('n').reduce((sum, n) => sum + n, 0),
    failed: all('failed').reduce((sum, n) => sum + n, 0),
    wrong: all('wrong').reduce((sum, n) => sum + n, 0),
    slowest_ms: Math.max(...all('slowest')),
    off_ms: Math.max(...all('off')),
    asked,
    seconds: (end - begun) / 1000,
    renewed_ms: calm.at(-1).confirmed - calm[0].confirmed,
    live_age_ms: Math.max(...said.filter(({ at }) => at < stopped).map(({ age }) => age)),
    last_age_ms: said.at(-1).age,
    alone_ms: end - stopped,
  };
}
