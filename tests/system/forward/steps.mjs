// Steps that several cases share.
import assert from 'node:assert/strict';
import { eventually } from '../../support/addresses/site.mjs';
import { within } from '../../support/cluster/testing.mjs';

/** The number of the host that answered a client's latest request. */
export const lastHost = (results, kind, address) =>
  results.findLast((result) => result.kind === kind && result.address === address).host;

export const logged = (host, pattern) => eventually(() => assert.match(host.log('forwarder'), pattern));

export const warned = (host, pattern) => eventually(async () => assert.match((await host.status()).warnings.join('\n'), pattern));

export const gatewayIs = (observer, host, state) => eventually(async () => {
  assert.equal((await observer.status()).groups[0].gateways.find(({ node }) => node === host.name).state, state);
});

/** Only requests to the lost addresses may have failed, and now none does. */
export async function assertRecovers(site, lost) {
  const traffic = await site.traffic();
  assert.deepEqual(traffic.failed.filter(({ address }) => !lost.includes(address)), []);
  await site.oneHolderEach();
  await site.assertLossless();
  return traffic;
}

export async function powerCut(site, t, host, targetMs = 1300) {
  const lost = site.addressesAt(host);
  assert.notDeepEqual(lost, []);
  const cut = await host.cutPower();
  within(t, 'the address moves', await site.vacated(host) - cut, targetMs);
  return assertRecovers(site, lost);
}

export async function assertBackToNormal(site) {
  await site.settled();
  await site.oneHolderEach();
  await site.assertLossless();
}

/** New connections leave the host and return, while existing ones stay where they are. */
export async function drainAndUndrain(site, host = site.holderOf(site.addresses[0])) {
  const addresses = site.addressesAt(host);
  assert.notDeepEqual(addresses, []);
  const before = await site.assertLossless();
  await host.setDrained(true);
  await site.vacated(host);
  await site.oneHolderEach();
  const drained = await site.assertLossless();
  await host.setDrained(false);
  await eventually(() => assert.deepEqual(site.addressesAt(host), addresses));
  const after = await site.assertLossless();
  for (const address of addresses) {
    assert.equal(lastHost(drained, 'keepalive', address), lastHost(before, 'keepalive', address));
    assert.notEqual(lastHost(drained, 'fresh', address), host.number);
    assert.equal(lastHost(after, 'fresh', address), host.number);
  }
}
