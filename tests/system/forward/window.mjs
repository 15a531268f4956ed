// A host that is cut off behind its switch port takes the address, and probes before each announcement (rule V5). It can
// divert traffic only if it returns between the two. Rule V5 states how long that window is.
import assert from 'node:assert/strict';
import { ipv4 } from '../../support/addresses/site.mjs';
import { sleep } from '../../support/cluster/sh.mjs';
import { within } from '../../support/cluster/testing.mjs';
import { eventually } from '../../support/wait.mjs';
import { assertUsable, firstHolder, monitored, open, PromptHost, STEERED } from './steps.mjs';

const WINDOW_MS = 50;
/** The kernel's clock for set elements ticks at least this often. */
const RESOLUTION_MS = 10;
const SAMPLES = 5;
const FIRST_ANNOUNCEMENT = 1000;

function parseDuration(text) {
  const [seconds, ms] = [/(\d+)s/, /(\d+)ms/].map((unit) => Number(unit.exec(text)?.[1] ?? 0));
  return 1000 * seconds + ms;
}

/**
 * Records a host's probes and announcements at its switch port. Each becomes an element of a set, whose expiry is the kernel's
 * timestamp. Resolves with a function that lists them, oldest first.
 */
async function recordArp({ network: { router }, addresses: [address] }, { number }) {
  await router.run('nft', `table netdev record {
    set packets { typeof numgen inc mod 1000; flags dynamic; timeout 59s; size 2000; }
    chain port { type filter hook ingress device port${number} priority 0;
      arp saddr ip 0.0.0.0 arp daddr ip ${address} add @packets { numgen inc mod 1000 }
      arp saddr ip ${address} arp daddr ip ${address} add @packets { numgen inc mod 1000 offset ${FIRST_ANNOUNCEMENT} }
    }; }`);
  return async () => [...(await router.run('nft', 'list set netdev record packets')).matchAll(/(\d+) (?:timeout \w+ )?expires (\w+)/g)]
    .map(([, key, expires]) => ({ announces: Number(key) >= FIRST_ANNOUNCEMENT, ms: parseDuration(expires) }))
    .sort((a, b) => a.ms - b.ms);
}

const countAnnouncements = (packets) => packets.filter(({ announces }) => announces).length;

export const cases = [{
  ...STEERED,
  name: 'window: a returning host can divert traffic only in the 50 ms between a probe and an announcement',
  addresses: ipv4(1),
  HostClass: PromptHost,
  async run(site, t) {
    await monitored(site);
    await open(site, 1);
    await site.connections('close');
    const holder = await firstHolder(site);
    const [host] = site.others(holder);
    await site.network.setPort(host.number, 'nomaster');
    const recorded = await recordArp(site, host);
    await eventually(async () => assert.ok(countAnnouncements(await recorded()) > 0));
    await open(site);
    await host.net.drop('inet', host.hellos); // its ring stays empty, so it would reset any segment that it attracted

    // Each announcement after the first few is followed by almost a second in which a return is safe.
    const before = Math.max(SAMPLES - 1, countAnnouncements(await recorded()));
    await eventually(async () => assert.ok(countAnnouncements(await recorded()) > before));
    await site.network.setPort(host.number, 'master lan');
    const packets = await recorded();
    for (let i = 0; i < 20; i++) await Promise.all([assertUsable(site), sleep(100)]);
    assert.equal(countAnnouncements(await recorded()), countAnnouncements(packets), 'the host announced the address after its return');

    const windows = packets.flatMap(({ announces, ms }, i) => {
      if (!announces) return [];
      assert.equal(packets[i - 1]?.announces, false, 'an announcement had no probe');
      return [ms - packets[i - 1].ms];
    }).sort((a, b) => a - b);
    t.diagnostic(`from probe to announcement: ${windows.join(', ')} ms`);
    const median = windows[Math.floor(windows.length / 2)];
    assert.ok(median >= WINDOW_MS - RESOLUTION_MS, `the holder had only ${median} ms to respond`);
    within(t, 'the window', median, WINDOW_MS);
  },
}];
