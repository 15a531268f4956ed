// glbpd-setup --client judges the requests that the page, the client's probes and the agents really send, at every location of the API.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { SIDE_BY_SIDE } from '../../support/concurrency.mjs';
import { API_INCLUDE, ask, clientTrial, FROM_PAGE, OWN, PAGE, READY, siteFile, UNDONE, useSite } from './client-site.mjs';
import { fails, meetsPrerequisites, refuses, restores, setUp, succeeds } from './trial.mjs';

const ALLOW = `add_header Access-Control-Allow-Origin ${PAGE} always;`;
const HIDE = 'proxy_hide_header Access-Control-Allow-Origin; proxy_hide_header GLBP-Unsent;';
const allowFor = (method) => `if ($request_method = '${method}') { ${ALLOW} }`;

/** A second server, which logs what it is asked. */
const searchServer = (lines) => `log_format asked $request; server { listen 3001; access_log /run/search.log asked; ${lines} }`;
const TO_SEARCH = 'proxy_pass http://127.0.0.1:3001;';

const copies = (second) => ({ http: `upstream bff { server 127.0.0.1:9001 max_fails=0; server ${second}; }`, pass: 'http://bff' });

describe('glbpd-setup --client', SIDE_BY_SIDE, () => {
  clientTrial('refuses CORS headers that an "if" doubles, or leaves out for a POST', {}, async ([host]) => {
    await useSite(host, siteFile({ api: `${allowFor('GET')}\n${allowFor('POST')}` }));
    await refuses(host, {}, /shop\.conf:13\), "add_header .*shop\.conf:14\): browsers would get this header twice/);
    await useSite(host, siteFile({ api: `${HIDE} ${allowFor('GET')}` }));
    await refuses(host, {}, /"location \/api\/" .*: nginx hides the BFF's .* adds none to the response to a POST/);

    await useSite(host, siteFile({ api: `${HIDE} ${allowFor('GET')} ${allowFor('POST')}` }));
    await succeeds(host);
    assert.equal((await ask(host, `${OWN}/api/order?1`, `-d x ${FROM_PAGE}`)).match(/^Access-Control-Allow-Origin: /gm).length, 1);
  });

  clientTrial('names a location whose server sends no CORS headers, and requests none of its routes', {
    options: { health: 'http://127.0.0.1:3000/health' },
  }, async ([host]) => {
    const useSearch = (lines, server) => useSite(host, siteFile({ http: searchServer(lines), server }));
    await useSearch('return 200 found;', `location /api/search { ${API_INCLUDE} ${TO_SEARCH} }`);
    await restores(host, () => fails(host, {}, /"location \/api\/search" \(\S+shop\.conf:8\): .* returns 200 without the header "Access-Control-Allow-Origin/, UNDONE));

    await useSearch('return 404;', `location /api/search { ${TO_SEARCH} } location = /api/reindex { ${API_INCLUDE} ${TO_SEARCH} }`);
    await succeeds(host, {}, /^note: "location \/api\/search" .* returns 404 without the header/m, /^note: "location = \/api\/reindex" .* cannot be tested/m);

    await useSearch(`${ALLOW} return 200 found;`, `location /api/search { ${API_INCLUDE} ${TO_SEARCH} }`);
    assert.doesNotMatch(await succeeds(host), /^note/m);
    assert.equal(await host.root.run('sort -u /run/search.log | cut -d " " -f 1,2'), 'GET /api/searchglbpd-setup\n');
  });

  clientTrial('keeps a host in rotation while one of its local copies runs', {
    layout: copies('127.0.0.1:9002 max_fails=0'),
    options: { unit: 'none' },
    before: (host) => Promise.all([host.startGateway(9001), host.startGateway(9002)]),
  }, async (hosts) => {
    const [host, other] = hosts;
    await succeeds(host);
    await host.stopGateway(9001);
    assert.match(await ask(host, `${OWN}/health#[1-4]`), /^(HTTP\/1\.1 200 [^]*?\nok\n){4}$/);
    await other.stopGateway(9001);
    await succeeds(other, {}, READY);
    await host.untilWeights([100, 100]);

    await host.stopGateway(9002);
    await host.untilWeights([0, 100]);
  });

  clientTrial('lets no BFF on another host answer for a dead one', {
    layout: copies('10.0.0.2:9001'),
    options: { unit: 'none' },
    before: (host) => host.startGateway(9001),
  }, async ([host]) => {
    await succeeds(host);
    await host.stopGateway(9001);
    assert.match(await ask(host, `${OWN}/api/host`), /\nbff-2$/);
    assert.match(await ask(host, `${OWN}/health`), /^HTTP\/1\.1 502 /);
  });

  clientTrial('notes a BFF that returns the same for every path', {}, async ([host]) => {
    await meetsPrerequisites(host);
    await useSite(host, siteFile({ http: 'server { listen 3001; return 200 hello; }', pass: 'http://127.0.0.1:3001' }));
    await succeeds(host, { check: true }, /^note: http:\/\/127\.0\.0\.1:3001\/health returns the same response as any other path/);
  });

  clientTrial('sets up a site that turns curl away, and names a rule that turns the agents away', {
    layout: { server: 'if ($http_user_agent ~* (curl|wget)) { return 403; }' },
  }, async (hosts) => {
    const [host] = hosts;
    assert.match(await setUp(hosts), READY);
    await host.untilWeights([100, 100]);

    await useSite(host, siteFile({ server: 'if ($http_user_agent !~ ^Mozilla) { return 403; }' }));
    await fails(host, {}, /works for the page, but returns 403 to the agents\. They send the User-Agent glbpd\//);
  });
});
