// Presses the buttons that docs/tutorial.md names, on the page of a running demo and at a phone's width.
import assert from 'node:assert/strict';
import { until } from '../../support/wait.mjs';
import { Chromium, Tab } from '../browser/lib/browser.mjs';

const PHONE = { width: 360, height: 740 };

const lastServedBy = (page) => page.evaluate(() => window.demo.traffic.served.at(-1)?.node);
const fitsWidth = (page) => page.evaluate(() => document.documentElement.scrollWidth <= innerWidth);

/** Runs in the page. A late response can move the page at any time, so the mark is read in the click's own event. */
function noteMarkAtClick() {
  addEventListener('click', () => {
    const lane = [...document.querySelectorAll('.strip li')].find(({ textContent }) => textContent.includes('in use'));
    window.markedAtClick = lane?.firstChild.textContent.trim();
  }, { capture: true, once: true });
}

async function killTheGatewayInUse(page, label) {
  await until('the gateway that serves is marked', async () => {
    const node = await lastServedBy(page);
    return node && page.locator('.strip li', { hasText: node }).getByText('in use').isVisible();
  });
  assert.deepEqual(await page.getByRole('button').allInnerTexts(), [label], 'a newcomer sees one button');
  const lanes = await page.locator('canvas').boundingBox();
  assert.ok(lanes.y + lanes.height <= PHONE.height, 'the lanes are on the first screen');

  await page.evaluate(noteMarkAtClick);
  await page.getByRole('button', { name: label }).click();
  const victim = await page.evaluate(() => window.markedAtClick);
  await page.locator(`[data-gateway="${victim}"].lost`).waitFor();
  await until('another gateway serves', async () => ![victim, undefined].includes(await lastServedBy(page)));
  assert.equal(await page.locator('.card.lost').count(), 1);
}

/** `section` is the tutorial's text about the page. It has the labels in bold, in the order of their use. */
export async function followPageSteps(t, url, section) {
  const [kill, restore, moreFaults, lag] = [...section.slice(section.indexOf('\n1. ')).matchAll(/\*\*(.+?)\*\*/g)].map(([, label]) => label);
  const browser = new Chromium();
  await browser.start();
  t.after(() => browser.stop());
  const tab = await Tab.open(await browser.context(), `${url}?rate=5`);
  const { page } = tab;
  await page.setViewportSize(PHONE);

  await killTheGatewayInUse(page, kill);
  await page.getByRole('button', { name: restore }).click();
  await page.locator('.card.lost').waitFor({ state: 'detached' });

  await page.getByText(moreFaults).click();
  assert.ok(await fitsWidth(page), 'the page is too wide');
  const slow = await lastServedBy(page);
  await page.getByRole('group', { name: slow }).getByRole('button', { name: lag }).click();
  await page.locator(`[data-gateway="${slow}"]`).getByText('high latency').waitFor({ timeout: 90_000 });

  assert.deepEqual((await tab.requests()).filter(({ error }) => error), []);
  assert.deepEqual(tab.errors, []);
  await tab.close();
}
