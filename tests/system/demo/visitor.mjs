// A visitor of the demo's page: presses its buttons, and reads what it says.
import assert from 'node:assert/strict';
import { eventually } from '../../support/wait.mjs';
import { Tab } from '../browser/lib/browser.mjs';
import { PAGE } from './running-demo.mjs';

export class Visitor {
  /** Opens the page and its panel "More faults". */
  static async open(browser, query = '?rate=5') {
    const visitor = new Visitor(await Tab.open(await browser.context(), `${PAGE}/${query}`));
    await visitor.openFaults();
    return visitor;
  }

  constructor(tab) {
    this.tab = tab;
    this.page = tab.page;
  }

  openFaults() {
    return this.page.getByText('More faults').click();
  }

  async reload() {
    await this.page.reload();
    await this.openFaults();
  }

  /** As if the visitor had switched to another tab. */
  hide() {
    return this.page.evaluate(() => {
      Object.defineProperties(document, { visibilityState: { value: 'hidden' }, hidden: { value: true } });
      document.dispatchEvent(new Event('visibilitychange'));
    });
  }

  /** @param row a host, `all`, or `top` for the buttons above the chart. */
  #row(row) {
    return row === 'top' ? this.page.locator('.prompt') : this.page.getByRole('group', { name: row, exact: true });
  }

  button(row, label) {
    return this.#row(row).getByRole('button', { name: label, exact: true });
  }

  labels(row, { disabled } = {}) {
    return this.#row(row).getByRole('button', { disabled }).allInnerTexts();
  }

  /** Waits until exactly these buttons of the row are enabled. */
  offers(row, labels) {
    return eventually(async () => assert.deepEqual(await this.labels(row, { disabled: false }), labels, `the buttons of ${row}`));
  }

  /** Presses a button, and waits until its order has succeeded. */
  async press(row, label) {
    await this.button(row, label).click();
    await this.untilIdle();
    assert.deepEqual(await this.complaint.allInnerTexts(), []);
  }

  untilIdle() {
    return this.running.waitFor({ state: 'detached', timeout: 120_000 });
  }

  get running() {
    return this.page.getByRole('status').filter({ hasText: 'Running' });
  }

  get complaint() {
    return this.page.locator('[data-test=complaint]');
  }

  card(node) {
    return this.page.locator(`[data-gateway="${node}"]`);
  }

  /** Asserts that the cards now have exactly these roles, such as `{ leader: 'bff-1' }`. */
  async assertRoles(roles) {
    const shown = await this.page.locator('.card .role').evaluateAll((all) => all.map((role) => [role.textContent, role.closest('.card').dataset.gateway]));
    assert.deepEqual(shown.sort(), Object.entries(roles).sort());
  }

  /** Waits until the cards have exactly these roles. */
  showsRoles(roles) {
    return eventually(() => this.assertRoles(roles));
  }

  async inUse() {
    return this.page.locator('.card', { hasText: 'in use' }).getAttribute('data-gateway');
  }

  /** The newest first. */
  events() {
    return this.page.locator('.events li > span').allInnerTexts();
  }

  logs(text) {
    return this.page.locator('.events li', { hasText: text }).first().waitFor();
  }
}
