// Prints the virtual addresses as the status page of the agent in this network namespace shows them.
import { launchChromium } from '../../support/addresses/chromium.mjs';

const browser = await launchChromium();
const page = await browser.newPage();
await page.goto('http://127.0.0.1:8081/');
console.log(await page.locator('section', { hasText: 'Virtual addresses' }).innerText());
await browser.close();
