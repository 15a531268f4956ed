// Drives page.js in Chromium. It runs in the client's namespace, and answers each line on stdin: "open" loads the page
// in a new profile, and any other command calls that function of the page.
//
//   tab.mjs CERTIFICATE NAME=ADDRESS…
import { answerCommands, launchForSite } from './browser.mjs';

const [certificate, ...names] = process.argv.slice(2);
const browser = await launchForSite(certificate, names);
let page;

/** Resolves with the protocol by which the page came. */
async function open(url) {
  await page?.close();
  page = await browser.newPage();
  await page.goto(url);
  return page.evaluate(() => performance.getEntriesByType('navigation')[0].nextHopProtocol);
}

const call = (command, argument) => page.evaluate(([name, value]) => window.app[name](value), [command, argument]);

await answerCommands((command, argument) => (command === 'open' ? open(argument) : call(command, argument)));
await browser.close();
process.exit(0);
