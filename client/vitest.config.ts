import { availableParallelism } from 'node:os'
import { fileURLToPath } from 'node:url'
import { defineConfig } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'

const source = (path: string) => fileURLToPath(new URL(`src/${path}`, import.meta.url))

/** Starts with the file that waits a minute for real servers, so that the others run meanwhile. */
class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification) => (moduleId.endsWith('/latency.test.ts') ? 0 : 1)
    return (await super.sort(files)).sort((a, b) => rank(a) - rank(b))
  }
}

export default defineConfig({
  // For what the README shows.
  resolve: {
    alias: [
      { find: /^glbp-client$/, replacement: source('index.ts') },
      { find: /^glbp-client\/(\w+)$/, replacement: source('$1/index.ts') },
      { find: /^glbp-client\/lazy\/(\w+)$/, replacement: source('lazy/$1.ts') },
    ],
  },
  test: {
    include: ['test/**/*.test.{ts,mjs}'],
    // The clock of most tests is a fake one; a busy machine must not fail them.
    testTimeout: 300_000,
    hookTimeout: 120_000,
    // Some tests run concurrently, so the start of one must not clear the calls that another is counting.
    clearMocks: false,
    // Vitest's default on two cores is a single worker, which would wait for that file.
    maxWorkers: Math.max(2, availableParallelism() - 1),
    sequence: { sequencer: LongestFirst },
  },
})
