// The site's own lines do not silently replace the settings of glbpd's includes. newest/ has the cases that need a current nginx.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { API_INCLUDE, ask, clientTrial, FROM_PAGE, OWN, PAGE, READABLE_413, siteFile, TOO_LARGE, useSite } from './client-site.mjs';
import { meetsPrerequisites, refuses, succeeds } from './trial.mjs';

const POST = `-d x ${FROM_PAGE}`;
const RETRIED = /^HTTP\/1\.1 502 [^]*^GLBP-Unsent: POST \/api\/order\?1$[^]*^Access-Control-Allow-Origin: https:\/\/shop\.example\.com$/m;
const NO_CACHE = 'set $no_cache 0; if ($request_method = POST) { set $no_cache 1; }';
const ANYONE = 'add_header Access-Control-Allow-Origin "*"';

describe('glbpd-setup --client', SIDE_BY_SIDE, () => {
  clientTrial('names an "if" that would replace the include\'s, and with the remedy a POST is retried', { options: { unit: 'none' } }, async ([host]) => {
    const server = 'error_page 502 /50x.html; location = /50x.html { return 200 sorry; }';
    const showsVariable = 'add_header X-No-Cache $no_cache;';
    await useSite(host, siteFile({ server, api: `${NO_CACHE} ${showsVariable}` }));
    await refuses(host, {}, /"if \(\$request_method = POST\)" \(\S+shop\.conf:13\): move "include glbpd\/api\*\.conf;" below the closing brace/);

    await useSite(host, siteFile({ server, api: showsVariable }).replace(API_INCLUDE, `${NO_CACHE} ${API_INCLUDE}`));
    assert.doesNotMatch(await succeeds(host), /^note/m);
    assert.match(await ask(host, `${OWN}/api/order?0`, POST), /^X-No-Cache: 1$/m);
    await host.stopGateway();
    assert.match(await ask(host, `${OWN}/api/order?1`, POST), RETRIED);
    assert.match(await ask(host, `${PAGE}/api/order?1`, POST), /\nsorry$/);
  });

  clientTrial('notes such an "if" that has settings of its own, and with the remedy a POST is retried', { options: { unit: 'none' } }, async ([host]) => {
    const withLine = (line) => siteFile({ api: `if ($request_method != GET) { add_header X-Write 1; ${line} }` });
    await useSite(host, withLine(''));
    const [, line] = /^note: "if \(\$request_method != GET\)" .* add "(.*?)" inside this block/m.exec(await succeeds(host));

    await useSite(host, withLine(line));
    await meetsPrerequisites(host);
    await host.stopGateway();
    assert.match(await ask(host, `${OWN}/api/order?1`, POST), RETRIED);
  });

  clientTrial('lets the page read a 413 beside the CORS header of fonts, and keeps that of another API', {}, async ([host]) => {
    const fonts = `client_max_body_size 1k; location ~ \\.woff2$ { ${ANYONE} always; }`;
    await useSite(host, siteFile({ server: fonts }));
    const before = await ask(host, `${PAGE}/api/a`, TOO_LARGE);
    await succeeds(host);
    assert.match(await ask(host, `${OWN}/api/a`, `${TOO_LARGE} ${FROM_PAGE}`), READABLE_413);
    assert.equal(await ask(host, `${PAGE}/api/a`, TOO_LARGE), before);

    await useSite(host, siteFile({ server: `${fonts} location /partners/ { ${ANYONE} always; proxy_pass http://127.0.0.1:3001; }` }));
    await succeeds(host, {}, /^note: "add_header Access-Control-Allow-Origin \* always" .* too large for the API/m);
    assert.match(await ask(host, `${PAGE}/partners/a`, TOO_LARGE), /^HTTP\/1\.1 413 [^]*^Access-Control-Allow-Origin: \*$/m);
  });

  clientTrial('names the lines that give a BFF with tenants a host\'s name', {}, async ([host]) => {
    const server = 'proxy_set_header Host $host;';
    await useSite(host, siteFile({ name: 'server_name shop.example.com *.tenants.example.com;', server }));
    await succeeds(host, { check: true }, /^note: "server_name .*shop\.conf:5\), "proxy_set_header Host \$host" \(\S+:8\): .* use the header Origin/);
    assert.doesNotMatch(await succeeds(host).then(() => host.root.run('cat /etc/nginx/glbpd/api.conf')), /proxy_set_header/);

    await useSite(host, siteFile({ name: 'server_name shop.example.com www.shop.example.com;', server }));
    await meetsPrerequisites(host);
  });
});
