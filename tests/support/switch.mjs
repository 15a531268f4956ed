// The edits that docs/go-live.md tells its reader to make in `src/http.ts` and `src/switch.ts`.
import { readPage } from './markdown.mjs';

/** Either file, for a BFF that does not use share-cookies.mjs. */
export const withoutMarkedLines = (file) => file.replace(/^\/\/ only with share-cookies.*?^\}\n/ms, '').replace(/^.*\/\/ only with share-cookies.*\n/m, '');

/** `src/http.ts` after step 7. */
export function withoutSwitch(file) {
  const lastLine = readPage('docs/go-live.md').section(/^7\. /).spans.find((span) => span.endsWith('glbp.start()'));
  return file.replace(/^import \{ addSwitch.*\n/m, '').replace(/.*\n$/, `${lastLine}\n`);
}
