import { ref, shallowRef } from 'vue'
import { applies, RESTORE, type Action } from './actions'
import type { EventLog } from './events'
import { repeat, sleep } from './repeat'

/** For each host, the faults that are in effect. */
type Faults = Record<string, string[]>

const POLL_MS = 2000
const FAULTS_MS = 10_000
/** The server gives up on an order after 30 s. */
const ORDER_MS = 35_000
const RETURN_MS = 30_000

/** Sends orders to the demo's server, one at a time, and follows the hosts' faults. */
export class Control {
  readonly nodes: readonly string[]
  /** The order that is running. */
  readonly running = ref('')
  /** The error of the last order, if it failed. */
  readonly complaint = ref('')
  readonly isServerLost = ref(false)
  /** Whether any host has had a fault since the page was opened. */
  readonly hasSeenFault = ref(false)
  readonly #faults = shallowRef<Faults>()
  readonly #events: EventLog
  readonly #isWhole: () => boolean
  #reads = 0
  #latestRead = 0

  /** @param isWhole whether the client has all gateways in rotation. */
  constructor(nodes: readonly string[], events: EventLog, isWhole: () => boolean) {
    this.nodes = nodes
    this.#events = events
    this.#isWhole = isWhole
    // Another tab or a terminal can cause faults too.
    void repeat(POLL_MS, () => this.#readFaults())
  }

  has(node: string, { what }: Action): boolean {
    return !!this.#faults.value?.[node]?.includes(what)
  }

  /** Whether the action can be ordered now, for at least one of these hosts. */
  can(action: Action, nodes: readonly string[]): boolean {
    return !this.running.value && this.#targets(action, nodes).length > 0
  }

  /** A rolling restart needs the other hosts to serve meanwhile, and would clear some faults. */
  get canRestart(): boolean {
    return !this.running.value && !!this.#faults.value && !this.can(RESTORE, this.nodes)
  }

  /** Sends an order at once to those of the hosts to which it applies. */
  order(action: Action, nodes: readonly string[]): Promise<void> {
    const targets = this.#targets(action, nodes)
    return this.#run(`${action.label} ${targets.join(', ')}`, async () => {
      const results = await Promise.allSettled(targets.map((node) => send(node, action.what)))
      for (const result of results) if (result.status === 'rejected') throw result.reason
    })
  }

  /** Restarts one host after the other. Each waits until the client has the one before back. */
  rollingRestart(): Promise<void> {
    return this.#run('Rolling restart', async () => {
      for (const node of this.nodes) {
        await this.#untilWhole()
        this.running.value = `Rolling restart, now ${node}`
        await send(node, 'restart')
      }
      await this.#untilWhole()
    })
  }

  #targets(action: Action, nodes: readonly string[]): string[] {
    return nodes.filter((node) => {
      const faults = this.#faults.value?.[node]
      return faults && applies(action, faults)
    })
  }

  async #run(name: string, work: () => Promise<void>): Promise<void> {
    this.running.value = name
    this.complaint.value = ''
    this.#events.add(`you ordered: ${name}`)
    try {
      await work()
    } catch (error) {
      this.complaint.value = `"${name}" failed: ${(error as Error).message}`
      this.#events.add(this.complaint.value, 'bad')
    }
    await this.#readFaults()
    this.running.value = ''
  }

  async #untilWhole(): Promise<void> {
    const end = performance.now() + RETURN_MS
    // A hidden page sends no routine probes, so it would notice the return late or never. The server waits for the pool anyway.
    while (!document.hidden && !this.#isWhole()) {
      if (performance.now() > end) throw new Error(`a gateway is still out of rotation after ${RETURN_MS / 1000} s`)
      await sleep(200)
    }
  }

  async #readFaults(): Promise<void> {
    const read = ++this.#reads
    const faults = await ask<Faults>(FAULTS_MS).catch(() => undefined)
    // A read that began before an order ended must not replace a later one.
    if (read < this.#latestRead) return
    this.#latestRead = read
    this.#faults.value = faults
    this.isServerLost.value = !faults
    this.hasSeenFault.value ||= this.#targets(RESTORE, this.nodes).length > 0
  }
}

function send(node: string, what: string): Promise<unknown> {
  return ask(ORDER_MS, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify({ node, what }) })
}

async function ask<T>(limitMs: number, init?: RequestInit): Promise<T> {
  const answer = await fetch('control', { ...init, signal: AbortSignal.timeout(limitMs) }).catch(() => {
    throw new Error('the demo does not respond')
  })
  if (!answer.ok) throw new Error(((await answer.json()) as { error: string }).error)
  return (await answer.json()) as T
}
