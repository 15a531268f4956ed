// The plain setup of docs/tutorial.md with its agents started, for the pages that continue from there.
import { codeBlock } from '../../support/manual.mjs';
import { Site } from './site.mjs';

/** Resolves with a site whose three gateways are in rotation. It is removed when the test ends. */
export async function startPlainSite(t) {
  const site = new Site();
  t.after(() => site.remove());
  const config = codeBlock('tutorial-config');
  await site.install(config.replace('// gateway.json', '// /etc/glbpd/gateway.json'));
  await site.start();
  await site.each((host) => host.untilWeights([100, 100, 100]));
  return site;
}
