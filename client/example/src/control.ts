import { computed, ref, shallowRef } from 'vue'
import { applies, RESTORE, type Action } from './actions'
import type { EventLog } from './events'
import { repeat } from './repeat'
import { describeStep, type RollingRestart, type Step } from './rolling-restart'

/** For each host, the faults that are in effect. */
type Faults = Record<string, string[]>

const POLL_MS = 2000
const FAULTS_MS = 10_000
/** The server gives up on an order after 30 s. */
const ORDER_MS = 35_000

/** Sends orders to the demo's server, one at a time, and follows the hosts' faults. */
export class Control {
  readonly nodes: readonly string[]
  /** This page's order that is running, or else a rolling restart, which any page may have ordered. */
  readonly running = computed(() => this.#order.value || (this.#restarting.value && `Rolling restart, now ${this.#restarting.value}`))
  /** The error of the last order, if it failed. */
  readonly complaint = ref('')
  readonly isServerLost = ref(false)
  /** Whether any host has had a fault since the page was opened. */
  readonly hasSeenFault = ref(false)
  readonly #order = ref('')
  readonly #restarting = ref('')
  readonly #faults = shallowRef<Faults>()
  readonly #events: EventLog
  readonly #loggedSteps = new Set<string>()
  #reads = 0
  #latestRead = 0

  constructor(nodes: readonly string[], events: EventLog) {
    this.nodes = nodes
    this.#events = events
    // Another tab or a terminal can cause faults too.
    void repeat(POLL_MS, () => this.#readFaults())
  }

  has(node: string, { what }: Action): boolean {
    return !!this.#faults.value?.[node]?.includes(what)
  }

  lacksAgent(node: string): boolean {
    return this.isServerLost.value || !!this.#faults.value?.[node]?.some((fault) => fault === 'off' || fault === 'agent')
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
      const results = await Promise.allSettled(targets.map((node) => send({ node, what: action.what })))
      for (const result of results) if (result.status === 'rejected') throw result.reason
    })
  }

  /** Lets the server restart one host after the other. */
  rollingRestart(): Promise<void> {
    return this.#run('Rolling restart', () => send({ what: 'roll' }))
  }

  #targets(action: Action, nodes: readonly string[]): string[] {
    return nodes.filter((node) => {
      const faults = this.#faults.value?.[node]
      return faults && applies(action, faults)
    })
  }

  async #run(name: string, work: () => Promise<unknown>): Promise<void> {
    this.#order.value = name
    this.complaint.value = ''
    this.#events.add(`you ordered: ${name}`)
    try {
      await work()
    } catch (error) {
      this.complaint.value = `"${name}" failed: ${(error as Error).message}`
      this.#events.add(this.complaint.value, 'bad')
    }
    await this.#readFaults()
    this.#order.value = ''
  }

  async #readFaults(): Promise<void> {
    const read = ++this.#reads
    const state = await ask<{ faults: Faults; rollingRestart: RollingRestart }>(FAULTS_MS).catch(() => undefined)
    // A read that began before an order ended must not replace a later one.
    if (read < this.#latestRead) return
    this.#latestRead = read
    this.#faults.value = state?.faults
    this.#restarting.value = state?.rollingRestart.current ?? ''
    for (const step of state?.rollingRestart.steps ?? []) this.#logOnce(step)
    this.isServerLost.value = !state
    this.hasSeenFault.value ||= this.#targets(RESTORE, this.nodes).length > 0
  }

  #logOnce(step: Step): void {
    const key = JSON.stringify(step)
    if (this.#loggedSteps.has(key)) return
    this.#loggedSteps.add(key)
    const { text, tone } = describeStep(step)
    this.#events.add(text, tone, new Date(step.at))
  }
}

function send(order: { node?: string; what: string }): Promise<unknown> {
  return ask(ORDER_MS, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(order) })
}

async function ask<T>(limitMs: number, init?: RequestInit): Promise<T> {
  const answer = await fetch('control', { ...init, signal: AbortSignal.timeout(limitMs) }).catch(() => {
    throw new Error('the demo does not respond')
  })
  if (!answer.ok) throw new Error(((await answer.json()) as { error: string }).error)
  return (await answer.json()) as T
}
