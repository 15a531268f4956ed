// The steps of docs/https.md for a live site that differs from its example, or that grows.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { describe } from 'node:test';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { readPage } from '../../support/markdown.mjs';
import { eventually, until } from '../../support/wait.mjs';
import { newBff } from './live-bff.mjs';
import { LiveSite, SHOP_PATH } from './live-site.mjs';
import { replace } from './page.mjs';
import { deployBff, reconfigure } from './start-hosts.mjs';
import { onlyOn, readHttps } from './start-https.mjs';
import { readerTest } from './start-reader.mjs';

const { setupLoop } = readHttps();
const LOCAL_BFF = 'http://127.0.0.1:3000';

async function startUsers(users) {
  const tabs = [await users.logIn('ada'), await users.logIn('bob'), await users.logIn('carl')];
  for (const tab of tabs) tab.work();
  return tabs;
}

/** Adds another site as the default for port 443, and a location of the API that only the hosts' network may call. nginx passes on no Host header. */
function withNeighbours(file) {
  const [api] = /^ *location \/api\/ \{.*?\}\n/ms.exec(file);
  const internal = api.replace('/api/', '/api/internal/').replace('proxy_pass', 'if ($outside) { return 403; }\n$&');
  const certificate = file.match(/ssl_certificate.*/g).join('\n');
  return `geo $outside { default 1; 10.0.0.0/24 0; }
    server { listen 443 ssl http2 default_server; server_name blog.example.com; ${certificate}
      return 200 'the blog'; }\n${replace(file, 'proxy_set_header Host $host;', '').replace(api, () => api + internal)}`;
}

/** What callers without the client get from bff-1 at that name. */
async function observe({ reader, site }, name) {
  const curl = (path, options = '') => `curl -sS -m 20 --cacert ${site.dir}/ca.crt --resolve ${name}:443:10.0.0.1 ${options} https://${name}${path}`;
  const ends = `${site.dir}/stream-ends`;
  rmSync(ends, { force: true });
  return {
    outside: await reader.paste(curl('/api/internal/caller', "-o /dev/null -w '%{http_code}'")),
    inside: await site.hosts[1].root.run(curl('/api/internal/caller')),
    api: await reader.paste(curl('/api/hello')),
    withoutHost: await reader.paste(curl('/api/hello', "--http1.0 --no-alpn -H 'Host:'")),
    stream: await reader.paste(`${curl('/api/stream', '-N')} | { read -r line && echo "$line" && touch ${ends} && cat; }`),
  };
}

describe('a live site', SIDE_BY_SIDE, () => {
  readerTest('keeps its internal location, its second site and its streams as they were', 3, async (reader) => {
    const live = new LiveSite(reader, { edit: withNeighbours });
    await live.open();
    const control = await observe(live, 'shop.example.com');
    assert.deepEqual(control, { outside: '403', inside: '{"address":"10.0.0.2"}', api: '{"host":"bff-1"}', withoutHost: 'the blog', stream: 'first\nlast\n' });
    await live.adopt();
    for (const name of ['shop.example.com', 'bff-1.shop.example.com']) assert.deepEqual(await observe(live, name), control, name);
  });

  readerTest('gets a fourth host with the same command, and without a deploy of the app', 4, async (reader, site) => {
    const live = new LiveSite(reader);
    const users = await live.open();
    await live.adopt();
    const tabs = await startUsers(users);
    await reader.paste(`hosts="$hosts bff-4"\n${onlyOn('bff-4', setupLoop)}`);
    await site.hosts[0].untilWeights([100, 100, 100, 100]);
    for (const { root } of site.hosts.slice(0, 3)) await root.run('glbpctl drain all');
    for (const tab of tabs) await eventually(async () => assert.equal(await tab.untilAtHost(), 'bff-4'));
    await users.assertUnharmed();
  });

  readerTest('with a private CA is refused by the command, until the hosts trust that CA', 3, async (reader, site) => {
    const live = new LiveSite(reader);
    await live.open();
    await live.deployBff();
    await live.prepareHosts();

    // The hosts trust one other CA, and none of Debian's, which would be slow to parse.
    const folder = '/usr/local/share/ca-certificates';
    await site.each(({ root }) => root.run(`mount -t tmpfs tmpfs ${folder}; : >/etc/ca-certificates.conf; rm -r /etc/ssl/certs/*
      openssl req -x509 -nodes -newkey ed25519 -subj /CN=other -keyout /dev/null -out ${folder}/other.crt 2>&1; update-ca-certificates`));
    const { code, output } = await reader.attempt(setupLoop);
    assert.deepEqual([code, output.includes('update-ca-certificates')], [1, true], output);

    await site.each(({ root }) => root.run(`cp ${site.dir}/ca.crt ${folder}/shop.crt; update-ca-certificates`));
    await live.startAgents();
  });

  readerTest('keeps an upstream of several hosts until the client is on', 3, async (reader, site) => {
    const servers = site.hosts.map(({ number }) => `server 10.0.0.${number}:3000;`).join(' ');
    const live = new LiveSite(reader, { edit: (file) => `upstream bffs { ${servers} keepalive_requests 1; }\n${replace(file, LOCAL_BFF, 'http://bffs')}` });
    const users = await live.open();
    await deployBff(site, replace(newBff(), ", '127.0.0.1')", ')'));
    const tabs = await startUsers(users);
    await live.prepareHosts();
    await live.startAgents();
    await live.deployApp();
    for (const tab of tabs) await tab.reload();

    assert.ok(readPage('docs/variants.md').section('An upstream of several hosts').spans.includes(LOCAL_BFF));
    await site.each((host) => reconfigure(host, `sed -i 's|http://bffs|${LOCAL_BFF}|' ${SHOP_PATH}`));
    for (const tab of tabs) await tab.untilAtHost();
    const ordered = tabs[0].orders.length;
    await until('a further order', () => tabs[0].orders.length > ordered + 1);
    await users.assertUnharmed();
  });
});
