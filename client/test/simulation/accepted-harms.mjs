// What the client does worse than its last release, on purpose. A release empties this list. README.md has an example.

/** @type {import('./prices.mjs').AcceptedHarm[]} */
export const ACCEPTED_HARMS = []
