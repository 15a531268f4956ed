// glbpd-setup --client with what only a current nginx has. The suite newest-nginx runs this file.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { describe } from 'node:test';
import { SIDE_BY_SIDE } from '../../../support/concurrency.mjs';
import { ask, clientTrial, FROM_PAGE, OWN, PAGE, READABLE_413, siteFile, TOO_LARGE, useSite } from '../client-site.mjs';
import { meetsPrerequisites, succeeds } from '../trial.mjs';

const HAS_EARLY_READ = spawnSync('nginx', ['-v'], { encoding: 'utf8' }).stderr.trim().localeCompare('nginx version: nginx/1.31.5', 'en', { numeric: true }) >= 0;

const upstream = (lines) => siteFile({ http: `upstream bff { server 127.0.0.1:3000; ${lines} }`, pass: 'http://bff' });

describe('glbpd-setup --client', SIDE_BY_SIDE, () => {
  clientTrial('keeps the headers of a location with add_header_inherit off', {
    layout: { server: 'add_header X-Site 1;', api: 'add_header_inherit off; add_header X-Api 1;' },
  }, async ([host]) => {
    const before = await ask(host, `${PAGE}/api/host`);
    assert.match(before, /^X-Api: 1$/m);
    await succeeds(host);
    for (const origin of [PAGE, OWN]) assert.equal(await ask(host, `${origin}/api/host`), before);
  });

  clientTrial('keeps the status 413 with client_body_early_read', {
    layout: { server: 'client_body_early_read 1; client_max_body_size 1k;' },
    skip: !HAS_EARLY_READ && 'client_body_early_read needs nginx 1.31.5',
  }, async ([host]) => {
    const before = await ask(host, `${PAGE}/api/a`, TOO_LARGE);
    assert.match(before, /^HTTP\/1\.1 413 /);
    await succeeds(host);
    assert.equal(await ask(host, `${PAGE}/api/a`, TOO_LARGE), before);
    assert.match(await ask(host, `${OWN}/api/a`, `${TOO_LARGE} ${FROM_PAGE}`), READABLE_413);
    assert.doesNotMatch(await host.root.run('cat /run/logs/bff-1-nginx.log'), /\[warn\]/);
  });

  clientTrial('notes that a plain upstream reuses connections', {}, async ([host]) => {
    await useSite(host, upstream(''));
    await succeeds(host, { check: true }, /^note: "upstream bff" .* add "keepalive_requests 1;"/);
    for (const line of ['keepalive_requests 1;', 'keepalive 0;']) {
      await useSite(host, upstream(line));
      await meetsPrerequisites(host);
    }
  });
});
