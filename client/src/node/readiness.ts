// Runs the user's ready() for the health route, which the agents and every open tab request.

/** Below the 250 ms after which an agent repeats a failed check, so that one failed run cannot fail both checks. */
const SHARED_MS = 200
/** Just below the check's timeout of 2 s, so that a slow database passes for as long as possible. */
const SILENCE_MS = 1900
const PASSES = 'glbpGateway: ready() passes again'

/** Returns a function that tells whether the BFF is ready. It never rejects. */
export function shareReadiness(ready: () => unknown): () => Promise<boolean> {
  let shared = { startedAt: -Infinity, result: Promise.resolve(false) }
  /** The latest start and the latest end of the runs that passed. A run that the driver gave up says nothing for the database. */
  const passed = { startedAt: -Infinity, endedAt: -Infinity }
  let lastOutcome: unknown = PASSES

  /** Rejects if the run fails, or if no run passes for SILENCE_MS. A slow database thus gives late passes, which show an overload. */
  function run(startedAt: number): Promise<void> {
    let timer: NodeJS.Timeout | undefined
    return new Promise<void>((resolve, reject) => {
      // After a stall of the process, timers fire before the database's responses are read. setImmediate() lets those come first.
      const judgeIn = (ms: number) => { timer = setTimeout(() => setImmediate(judge), ms).unref() }
      function judge() {
        const remainingMs = passed.endedAt + SILENCE_MS - performance.now()
        if (passed.startedAt >= startedAt) resolve()
        else if (remainingMs > 0) judgeIn(remainingMs)
        else reject(`it has not responded for ${SILENCE_MS} ms`)
      }
      judgeIn(SILENCE_MS)
      Promise.resolve().then(() => ready()).then((value) => {
        if (value === false) return reject('it returned false')
        passed.startedAt = Math.max(passed.startedAt, startedAt)
        passed.endedAt = performance.now()
        resolve()
      }, reject)
    }).finally(() => clearTimeout(timer))
  }

  /** Logs only a change, because there are up to five runs a second. */
  function conclude(outcome: unknown, ...message: unknown[]): boolean {
    if (outcome !== lastOutcome) console.error(...message)
    lastOutcome = outcome
    return outcome === PASSES
  }

  return () => {
    const startedAt = performance.now()
    if (startedAt - shared.startedAt >= SHARED_MS) {
      const result = run(startedAt).then(
        () => conclude(PASSES, PASSES),
        (reason) => conclude(reason?.message ?? reason, 'glbpGateway: ready() fails:', reason),
      )
      shared = { startedAt, result }
    }
    return shared.result
  }
}
