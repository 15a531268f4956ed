// Drives page.js in Chromium. It runs in the client's namespace, and answers each line on stdin: "open" loads the page
// in a new profile, "signalNetwork" sends a signal to Chromium's network process, and any other command calls that function of the page.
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

async function signalNetwork(signal) {
  const session = await browser.newBrowserCDPSession();
  const { processInfo } = await session.send('SystemInfo.getProcessInfo');
  process.kill(processInfo.find(({ type }) => type === 'network.mojom.NetworkService').id, signal);
}

const COMMANDS = { open, signalNetwork };
const call = (command, argument) => page.evaluate(([name, value]) => window.app[name](value), [command, argument]);

await answerCommands((command, argument) => COMMANDS[command]?.(argument) ?? call(command, argument));
await browser.close();
process.exit(0);
