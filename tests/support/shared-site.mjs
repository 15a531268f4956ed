// Lets the rows of a test file share a site, because building one takes longer than most rows.
import { after } from 'node:test';

/**
 * Returns a function that runs a row on a site. Call that function inside the row's own test(), so that --only selects the row.
 * A site is built when a row finds none free, so rows may run alone, in any order, or side by side.
 * If a row or its restoration fails, that row fails and its site is removed. The next row then gets a new site.
 * @template Site
 * @param {object} fixture
 * @param {() => Site} fixture.create only constructs the site, so that `remove` can clear away one that fails to start
 * @param {(site: Site) => Promise<void>} fixture.start
 * @param {(site: Site) => Promise<void>} fixture.restore undoes a row, and asserts that the site is as it was after `start`
 * @param {(site: Site, error?: Error) => Promise<void>} fixture.remove gets the row's error, and may add the site's logs to it
 * @returns {(row: (site: Site) => Promise<void>) => Promise<void>}
 */
export function shareSite({ create, start, restore, remove }) {
  const free = [];
  after(() => Promise.all(free.splice(0).map((site) => remove(site))));

  return async (row) => {
    const isNew = free.length === 0;
    const site = isNew ? create() : free.pop();
    try {
      if (isNew) await start(site);
      await row(site);
      await restore(site);
    } catch (error) {
      await remove(site, error);
      throw error;
    }
    free.push(site);
  };
}
