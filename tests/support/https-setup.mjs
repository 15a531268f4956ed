// The files of the HTTPS setup, as docs/https.md and docs/variants.md print them.
import assert from 'node:assert/strict';
import { codeBlock, codeBlocks } from './manual.mjs';
import { readPage } from './markdown.mjs';

const variants = readPage('docs/variants.md');
const nginxLines = variants.section("nginx's lines");

/** The `server` blocks of an existing site and of a new host, with the two includes that `glbpd-setup --client` fills. */
export const SHOP_WITH_INCLUDES = codeBlock('https-shop-nginx');
export const BFF_WITH_INCLUDES = codeBlock('new-host-nginx');

/** What "The files by hand" puts in place of those includes, and its `gateway.json`. */
export const FIVE_LINES = codeBlock('by-hand-nginx').replace(/^#.*\n/, '');
export const API_LINE = nginxLines.spans.find((span) => span.startsWith('error_page 413')) ?? assert.fail("docs/variants.md has no line for the API's location");
export const AGENT_FILE = codeBlock('by-hand-config');

/** @type {(block: string) => string} */
const byHand = (block) => block.replace(/^.*include glbpd\/server.*\n/m, '').replace('\n\n', () => `\n\n${FIVE_LINES}\n`).replace(/include glbpd\/api.*/, API_LINE);

/** Both blocks with the files by hand, for tests that do not run the command. Only the command needs the site's name on a new host. */
export const SHOP_BY_HAND = byHand(SHOP_WITH_INCLUDES);
export const BFF_BY_HAND = byHand(BFF_WITH_INCLUDES.replace(/^.*server_name .*\n/m, ''));

/** `src/http.ts` during the trial, and when the client is on for everyone. */
export const TRIAL_CLIENT = codeBlock('https-client');
export const LIVE_CLIENT = TRIAL_CLIENT.replace(/^ *enabled: .*\n/m, '');

/**
 * Makes that code import the client from its `lazy` or its `ordinary` entry.
 * @type {(code: string, entry: string) => string}
 */
export const withEntry = (code, entry) => code.replaceAll(/(?<=from 'glbp-client)(\/lazy)?/g, entry === 'lazy' ? '/lazy' : '');

/** The lines with `agents` and `gateways` for a web page on a CDN, and its hints. */
export const [CDN_LISTS, CDN_HINTS] = codeBlocks('cdn-lists', 'cdn-hints');
