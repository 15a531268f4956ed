// When the client's files are downloaded, and how long anything waits for them.
import type { Download } from './download.js'

/** The download would delay responses, so it begins when no read has been in flight for this long. */
const QUIET_MS = 300
/** It also begins when a read has been in flight for this long. */
const LATE_MS = 700
/** On a page that is never quiet, it begins after this time. */
const BUSY_MS = 3000
/** Once something has waited this long, nothing waits for that download any more. */
const WAIT_MS = 10_000

export interface Loader {
  /** Adds a file that is downloaded together with the others. */
  add(file: Download): void
  /** Whether the client has arrived, and this file too. */
  hasArrived(file?: Download): boolean
  arrival(file?: Download): Promise<unknown>
  /** Resolves when the first try has ended or is overdue. On a server, it never does. */
  firstTry: Promise<unknown>
  /** Begins the download, unless it has begun. Resolves when the files have arrived, have failed or are overdue, and at the latest after `ms`. */
  wait(ms?: number): Promise<unknown>
  /** Like `wait`, but also through further tries, since a socket that opens without the client never reconnects. */
  outwait(): Promise<unknown>
  /** Tries again at once if the download has failed. */
  retry(): void
  /** Puts the download off while a read is in flight. @param read must not reject. */
  deferFor(read: Promise<unknown>): void
}

/** Resolves as `promise` does, or after `ms`. */
export function atMost(ms: number, promise: Promise<unknown>): Promise<unknown> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, ms)
    void promise.then(resolve).then(() => clearTimeout(timer))
  })
}

/** @param isUrgent no request can leave without the client. */
export function createLoader(client: Download, isUrgent: boolean): Loader {
  const files = [client]
  /** The latest try of all files. */
  let round: Promise<unknown> | undefined
  /** All who wait share it, so that writes leave in the order of their calls. */
  let waiting: Promise<unknown> | undefined
  let outwaiting: Promise<unknown> | undefined
  let hasEnded = false
  let onFirstTry: (end: Promise<unknown>) => void
  const firstTry = new Promise((resolve) => (onFirstTry = resolve))
  let reads = 0
  let quiet: ReturnType<typeof setTimeout> | undefined

  function newRound(): Promise<unknown> {
    waiting = undefined
    hasEnded = false
    round = Promise.all(files.map((file) => file.start())).then(() => (hasEnded = true))
    // Some servers forbid a timer at module level.
    if (globalThis.location) onFirstTry(atMost(WAIT_MS, round))
    return round
  }
  const begin = (): Promise<unknown> => round ?? newRound()
  const beginIn = (ms: number): ReturnType<typeof setTimeout> => setTimeout(() => void begin(), ms)
  function beginWhenQuiet(): void {
    clearTimeout(quiet)
    if (!reads) quiet = beginIn(QUIET_MS)
  }

  if (isUrgent) void begin()
  else {
    beginIn(BUSY_MS)
    beginWhenQuiet()
  }
  return {
    add(file) {
      if (files.includes(file)) return
      files.push(file)
      if (round) void newRound()
    },
    hasArrived: (file = client) => !!(client.value && file.value),
    arrival: (file = client) => Promise.all([client.arrival, file.arrival]),
    firstTry,
    wait: (ms = WAIT_MS) => atMost(Math.min(ms, WAIT_MS), (waiting ??= atMost(WAIT_MS, begin()))),
    outwait: () => (outwaiting ??= atMost(WAIT_MS, begin().then(() => client.arrival))),
    retry: () => void (hasEnded && newRound()),
    deferFor(read) {
      const late = beginIn(LATE_MS)
      reads++
      beginWhenQuiet()
      void read.then(() => {
        clearTimeout(late)
        reads--
        beginWhenQuiet()
      })
    },
  }
}
