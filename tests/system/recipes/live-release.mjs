// The site of ./live-site.mjs after it has followed the manual of 0.20.0, with that release's agents, nginx file and client, the detour,
// share-cookies.mjs and the switch.
// lint/manual: it reads only that release's pages, from Git.
import { join } from 'node:path';
import { Markdown } from '../../support/markdown.mjs';
import { buildRelease, fileOf } from '../../support/releases.mjs';
import { OLD_COOKIES } from '../../support/renaming.mjs';
import { axiosApp } from './live-app.mjs';
import { oldBff } from './live-bff.mjs';
import { inRun, SHOP_PATH } from './live-site.mjs';
import { replace } from './page.mjs';
import { installLastRelease } from './programs.mjs';
import { reconfigure } from './start-hosts.mjs';

export const RELEASE = '0.20.0';

/** @type {(path: string) => Markdown} */
const releasedPage = (path) => new Markdown(fileOf(RELEASE, path), path);

/** The blocks with which the release lets nginx follow an export, with the addresses of these hosts. */
export const balancerBlocks = () => releasedPage('docs/modes/tools.md').section('nginx').codes().map((code) => code.replaceAll('10.77.0.', '10.0.0.'));

/** Lets that file import the release's client, whose sources lie beside the release's build. */
async function withReleasedClient(file) {
  const sources = join(await buildRelease(RELEASE), '../../../client/src');
  return replace(file, "from 'glbp-client", `from '${sources}`);
}

/**
 * Gives the site everything that the release's two pages leave. Resolves with `src/http.ts`, the loop for a deploy of the BFF, the
 * BFF's pasted blocks, and `bffWith(cookies, secret)`, which returns the BFF's code.
 */
export async function followRelease(live) {
  const { reader, site } = live;
  const [https, goLive] = ['docs/https.md', 'docs/go-live.md'].map(releasedPage);
  const [cors, health, exit, cookies] = https.section(/^3\. /).codes('js');
  const [http, switchFile] = goLive.codes('ts');
  const files = {
    '/etc/nginx/glbpd-errors.conf': fileOf(RELEASE, 'deploy/install/nginx/glbpd-errors.conf'),
    '/etc/nginx/detour.conf': https.code({ containing: '# detour.conf' }),
    '/run/bff/share-cookies.mjs': fileOf(RELEASE, 'deploy/install/share-cookies.mjs'),
    '/run/shop/use-glbp.txt': 'on\n',
  };
  const block = site.share('old-shop.conf', inRun(https.code({ containing: '# shop.conf' })));
  await site.each(async (host) => {
    for (const [path, text] of Object.entries(files)) await host.root.save(text, path);
    await reconfigure(host, `cp ${block} ${SHOP_PATH}`);
  });
  const bffWith = (code, secret) => oldBff({ cookies: cors + health + code, secret }) + exit;
  await live.deployBff(bffWith(cookies + OLD_COOKIES));
  await installLastRelease(site);
  reader.saveConfig(https.code({ language: 'jsonc' }));
  await reader.paste(https.section(/^4\. /).code({ language: 'sh' }));
  await reader.roles();
  await live.publish({ ...axiosApp(await withReleasedClient(http)), 'src/switch.ts': switchFile });
  await reader.paste(goLive.section(/^3\. /).code());
  return { http, deployLoop: goLive.section('A deploy').code(), pasted: { cors, health }, bffWith };
}
