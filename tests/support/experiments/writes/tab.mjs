// Drives page.js in Chromium. It runs in the client's namespace, and answers each line on stdin: "open" loads the page
// in a new profile, and any other command calls that function of the page.
//
//   tab.mjs CERTIFICATE NAME=ADDRESS…
import { createHash, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import readline from 'node:readline';
import { launchChromium } from '../../addresses/chromium.mjs';

const [certificate, ...names] = process.argv.slice(2);
const publicKey = new X509Certificate(readFileSync(certificate)).publicKey.export({ type: 'spki', format: 'der' });
const rules = [...names.map((pair) => `MAP ${pair.replace('=', ' ')}`), 'MAP * ~NOTFOUND'];
const browser = await launchChromium([
  `--ignore-certificate-errors-spki-list=${createHash('sha256').update(publicKey).digest('base64')}`,
  `--host-resolver-rules=${rules.join()}`,
  '--enable-net-benchmarking', // lets the page close its connections
  // The popups of the address bar take almost half of the CPU time of a start.
  '--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup,WebUIOmniboxFullPopup,MediaRouter,OptimizationHints',
]);
let page;

/** Resolves with the protocol by which the page came. */
async function open(url) {
  await page?.close();
  page = await browser.newPage();
  await page.goto(url);
  return page.evaluate(() => performance.getEntriesByType('navigation')[0].nextHopProtocol);
}

const call = (command, argument) => page.evaluate(([name, value]) => window.app[name](value), [command, argument]);

for await (const line of readline.createInterface({ input: process.stdin })) {
  const { id, command, argument } = JSON.parse(line);
  const reply = (fields) => console.log(JSON.stringify({ k: 'reply', id, ...fields }));
  (command === 'open' ? open(argument) : call(command, argument))
    .then((result) => reply({ result }), (error) => reply({ failed: error.message }));
}
await browser.close();
process.exit(0);
