import { onScopeDispose } from 'vue'

const sleep = (ms: number): Promise<void> => new Promise((done) => setTimeout(done, ms))

/** Runs `work` again and again, with a pause between the runs, while the page is visible and the calling component lives. */
export async function repeat(pauseMs: number, work: () => Promise<void>): Promise<void> {
  let isMounted = true
  onScopeDispose(() => (isMounted = false))
  while (isMounted) {
    if (!document.hidden) await work()
    await sleep(pauseMs)
  }
}
