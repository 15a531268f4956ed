// The steps of docs/https.md for a live site that differs from its example: a private CA, Caddy, or an `upstream` of several hosts.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { readPage } from '../../support/markdown.mjs';
import { eventually, until } from '../../support/wait.mjs';
import { OLD_BFF } from './live-bff.mjs';
import { LiveSite } from './live-site.mjs';
import { replace } from './page.mjs';
import { deployBff, deployBffTo, installCaddy, reconfigure } from './start-hosts.mjs';
import { readHttps } from './start-https.mjs';
import { readerTest } from './start-reader.mjs';

const page = readPage('docs/https.md');
const https = readHttps();
const spanIn = (title, start) => page.section(title).spans.find((span) => span.startsWith(start)) ?? assert.fail(`docs/https.md has no "${start}"`);

/** Restarts the host's BFF once it has no request. Only the detour can keep requests away for so long. */
async function restartWhenIdle(host, code) {
  await eventually(() => host.root.run('for look in $(seq 20); do [ -z "$(ss -Htn state established sport = 3000)" ]; sleep 0.05; done'));
  await deployBffTo(host, code);
}

async function startUsers(users) {
  const tabs = [await users.logIn('ada'), await users.logIn('bob'), await users.logIn('carl')];
  for (const tab of tabs) tab.work();
}

describe('a live site', SIDE_BY_SIDE, () => {
  readerTest('with a private CA has no gateway, until the hosts trust that CA', 3, async (reader, site) => {
    const [file, command] = [spanIn(/^1\. /, '/usr/local/'), spanIn(/^1\. /, 'sudo update-')];
    const live = new LiveSite(reader);
    await live.open();
    await live.prepareProxies();
    await live.deployBff();

    // The hosts trust one other CA, and none of Debian's, which would be slow to parse.
    await site.each(({ root }) => root.run(`mount -t tmpfs tmpfs /usr/local/share/ca-certificates; : >/etc/ca-certificates.conf; rm -r /etc/ssl/certs/*
      openssl req -x509 -nodes -newkey ed25519 -subj /CN=other -keyout /dev/null -out /usr/local/share/ca-certificates/other.crt 2>&1; ${command}`));
    reader.saveConfig(https.config);
    await reader.paste(page.section(/^4\. /).code({ language: 'sh' }));
    await eventually(async () => assert.equal((await site.hosts[0].root.run('glbpctl pool')).match(/^\d+ +bff-\d +down /gm)?.length, 3));

    await site.each(({ root }) => root.run(`cp ${site.dir}/ca.crt ${file}; ${command}`));
    await reader.roles();
    await reader.type(https.check);
  });

  readerTest('with an upstream of several hosts deploys by marking a host as down', 3, async (reader, site) => {
    const bff = replace(OLD_BFF, ", '127.0.0.1')", ')');
    const live = new LiveSite(reader);
    const users = await live.open();
    await deployBff(site, bff);
    const mark = spanIn('Replace an upstream of several hosts', 'down');
    const spreadWithout = (out) => site.each((host) => reconfigure(host, `sed -i 's|http://127.0.0.1:3000;|http://bffs;|' /etc/nginx/conf.d/shop.conf
      echo 'upstream bffs { ${site.hosts.map((other) => `server 10.0.0.${other.number}:3000 ${other === out ? mark : ''};`).join(' ')} }' >/etc/nginx/conf.d/bffs.conf`));
    await spreadWithout();
    await startUsers(users);
    for (const host of site.hosts) {
      // nginx 1.22 leaves a connection that arrives during a reload at the old worker, for 1,000 requests. The page says to wait for those.
      // That would take minutes here, so the users pause for the reload.
      await Promise.all(users.tabs.map((tab) => tab.rest()));
      await spreadWithout(host);
      for (const tab of users.tabs) tab.work();
      await restartWhenIdle(host, bff);
    }
    await users.assertUnharmed();
  });

  readerTest('with Caddy makes the detour by hand', 3, async (reader, site) => {
    const [local, neighbour] = [spanIn('Deploy the BFF', '127.0.0.1'), spanIn('Deploy the BFF', 'https://bff-')];
    const users = await new LiveSite(reader).open();
    await site.each(async (host) => {
      await host.root.run('systemctl stop nginx; install -m 644 -t /run/shop /run/bff/*.pem');
      await installCaddy(host, 'auto_https disable_redirects');
      const tls = 'tls /run/shop/cert.pem /run/shop/key.pem';
      const blocks = site.share(`${host.name}.caddy`, `${replace(https.caddy, 'bff-1.example.com {', `${host.name}.example.com {\n${tls}`)}
        shop.example.com {\n${tls}\nheader Alt-Svc clear\nreverse_proxy /api/* ${local}\nroot * /run/shop\nfile_server\n}\n`);
      await host.root.run(`cat ${blocks} >>/etc/caddy/Caddyfile; systemctl reload caddy`);
    });
    await startUsers(users);

    for (const host of site.hosts) {
      const detour = replace(neighbour, 'bff-2', site.hosts[host.number % 3].name);
      const proxyTo = (target) => host.root.run(`sed -i '/reverse_proxy .api/s|[^ ]*$|${target}|' /etc/caddy/Caddyfile; systemctl reload caddy`);
      await proxyTo(detour);
      await restartWhenIdle(host, OLD_BFF);
      await proxyTo(local);
    }
    const ordered = users.tabs[0].orders.length;
    await until('a further order', () => users.tabs[0].orders.length > ordered);
    await users.assertUnharmed();
  });
});
