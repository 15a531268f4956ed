import { fileURLToPath } from 'node:url'
import { defineConfig } from 'vitest/config'

const source = (path: string) => fileURLToPath(new URL(`src/${path}`, import.meta.url))

export default defineConfig({
  // For what the README shows.
  resolve: {
    alias: [
      { find: /^glbp-client$/, replacement: source('index.ts') },
      { find: /^glbp-client\/(\w+)$/, replacement: source('$1/index.ts') },
    ],
  },
  // The clock of the tests is a fake one; a busy machine must not fail them.
  test: { include: ['test/**/*.test.{ts,mjs}'], testTimeout: 120_000, hookTimeout: 120_000 },
})
