// Trials of glbpd-setup --client: hosts with the names bff-N.shop.example.com, and a site with glbpd's two includes.
import assert from 'node:assert/strict';
import { nginxTempPaths } from '../../support/nginx.mjs';
import { RELOAD, setUp, trial } from './trial.mjs';

/** @typedef {{ http?: string, above?: string, server?: string, api?: string, pass?: string, name?: string }} Layout */
/** @typedef {import('../recipes/site.mjs').Site['hosts'][number]} Host */

export const PAGE = 'https://shop.example.com';
export const OWN = 'https://bff-1.shop.example.com';
export const FROM_PAGE = `-H 'Origin: ${PAGE}'`;
export const TOO_LARGE = '-d "$(seq 999)"';
export const READABLE_413 = /^HTTP\/1\.1 413 [^]*^Access-Control-Allow-Origin: https:\/\/shop\.example\.com$/m;
export const SERVER_INCLUDE = 'include glbpd/server*.conf;';
export const API_INCLUDE = 'include glbpd/api*.conf;';
export const READY = /^nothing is wrong\nAll hosts are ready\. If your app lacks the client/m;
export const UNDONE = /^glbpd-setup: the changes of this run were undone\n$/m;

/**
 * The site's file. `http` goes above the server block, `above` and `server` around its include, and `api` below that of the API.
 * @param {Layout} [layout]
 * @returns {string}
 */
export function siteFile({ http = '', above = '', server = '', api = '', pass = 'http://127.0.0.1:3000', name = 'server_name shop.example.com;' } = {}) {
  return `# /etc/nginx/conf.d/shop.conf
    ${http}
    server {
      listen 443 ssl;
      ${name} ${above}
      ${SERVER_INCLUDE}
      ssl_certificate site.pem; ssl_certificate_key site.pem;
      ${server}
      location / { default_type text/html; return 200 '<!doctype html><title>shop</title>'; }
      location /api/ {
        ${API_INCLUDE}
        proxy_pass ${pass};
        ${api}
      }
    }`;
}

/**
 * A script that writes a certificate of the site's CA for these names.
 * @param {string[]} names
 * @returns {string}
 */
export const issueFor = (...names) => `openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -days 90 -subj /CN=${names[0]} \
  -CA /run/logs/ca.crt -CAkey /run/logs/ca.key -addext basicConstraints=CA:false -addext 'subjectAltName=${names.map((name) => `DNS:${name}`).join()}' \
  -keyout /run/site.key -out /run/site.crt 2>/dev/null; cat /run/site.key /run/site.crt >/etc/nginx/site.pem`;

/**
 * Replaces the site's file, and reloads nginx.
 * @param {Host} host
 * @param {string} file
 * @returns {Promise<void>}
 */
export async function useSite({ root }, file) {
  await root.save(file);
  await root.run(RELOAD);
}

/**
 * Sends a request from a host to its own nginx. Resolves with the response as it arrived, without the date.
 * @param {Host} host
 * @param {string} url
 * @param {string} [options] of curl
 * @returns {Promise<string>}
 */
export async function ask({ root, number }, url, options = '') {
  const { output } = await root.attempt(`curl -sS -i -m 5 --connect-to ::10.0.0.${number}: ${options} '${url}'`);
  return output.replaceAll('\r', '').replace(/^Date: .*\n/gm, '');
}

/**
 * As `trial`. The variation may also have the `layout` of the site's file.
 * @param {string} name
 * @param {{ hosts?: number, layout?: Layout, before?: (host: Host) => Promise<unknown>, options?: object, skip?: string | false }} variation
 * @param {Parameters<typeof trial>[2]} story
 */
export function clientTrial(name, { hosts = 2, layout, before, options, skip }, story) {
  /** @param {Host} host */
  const prepare = async (host) => {
    await host.root.save(`# /etc/nginx/nginx.conf
      user dev; pid /run/nginx.pid; error_log /run/logs/${host.name}-nginx.log warn;
      worker_rlimit_nofile 16384; events { worker_connections 8192; }
      http { access_log off; ${nginxTempPaths('/run/nginx')} include conf.d/*.conf; }`);
    await host.root.save(siteFile(layout));
    await host.root.run(issueFor('shop.example.com', '*.shop.example.com'));
    await before?.(host);
  };
  const list = Array.from({ length: hosts }, (_, index) => `bff-${index + 1}`).join();
  trial(name, { hosts, skip, before: prepare, options: { client: true, address: null, hosts: list, ...options } }, story);
}

/** @type {(host: Host, requests: string[][]) => Promise<string[]>} */
const askAll = (host, requests) => Promise.all(requests.map(([url, options]) => ask(host, url, options)));

/**
 * Sets the hosts up. The responses to these requests stay the same, with the BFF running and stopped. Leaves it stopped.
 * @param {Host[]} hosts
 * @param {string[][]} requests a URL, and options of curl
 * @param {() => Promise<void>} [whileRunning] further assertions
 * @returns {Promise<string[]>} the responses with the BFF stopped
 */
export async function keepsResponses(hosts, requests, whileRunning) {
  const [host] = hosts;
  const running = await askAll(host, requests);
  await host.stopGateway();
  const stopped = await askAll(host, requests);
  await host.startGateway();
  assert.match(await setUp(hosts, { unit: 'none' }), READY);
  assert.deepEqual(await askAll(host, requests), running);
  await whileRunning?.();
  await host.stopGateway();
  assert.deepEqual(await askAll(host, requests), stopped);
  return stopped;
}
