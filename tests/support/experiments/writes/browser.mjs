// The parts of a program that drives Chromium in the client's namespace, for a Talker.
import { createHash, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import readline from 'node:readline';
import { launchChromium } from '../../addresses/chromium.mjs';

/** Starts a Chromium that trusts the certificate in that file, and resolves only the `names`, each of which is NAME=ADDRESS. */
export function launchForSite(certificate, names, flags = []) {
  const publicKey = new X509Certificate(readFileSync(certificate)).publicKey.export({ type: 'spki', format: 'der' });
  const rules = [...names.map((pair) => `MAP ${pair.replace('=', ' ')}`), 'MAP * ~NOTFOUND'];
  return launchChromium([
    `--ignore-certificate-errors-spki-list=${createHash('sha256').update(publicKey).digest('base64')}`,
    `--host-resolver-rules=${rules.join()}`,
    '--enable-net-benchmarking', // lets the page close its connections
    // The toolbar and the popups of the address bar would take much of the CPU time of a start.
    '--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup,WebUIOmniboxFullPopup,InitialWebUI,WebUIReloadButton,MediaRouter,OptimizationHints',
    ...flags,
  ]);
}

/** Answers each line on stdin with the result of the promise that `run(command, argument)` returns. Resolves at the end of stdin. */
export async function answerCommands(run) {
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const { id, command, argument } = JSON.parse(line);
    const reply = (fields) => console.log(JSON.stringify({ k: 'reply', id, ...fields }));
    run(command, argument).then((result) => reply({ result }), (error) => reply({ failed: error.message }));
  }
}
