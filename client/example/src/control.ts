import { ref } from 'vue'

export interface Action {
  what: string
  label: string
  title: string
}

/** The faults that the demo's server can make (deploy/lib/nodes.sh). */
export const ACTIONS: readonly Action[] = [
  { what: 'kill', label: 'Kill', title: 'kill -9 of the BFF' },
  { what: 'freeze', label: 'Freeze', title: 'SIGSTOP of the BFF: connections stay open without a response' },
  { what: 'fail', label: '503', title: 'the BFF returns 503' },
  { what: 'break', label: 'API 500', title: 'a bad release: the BFF passes its health checks, but its API returns 500' },
  { what: 'lag', label: '+250 ms', title: 'the BFF stays healthy but responds 250 ms later, so its share drops' },
  { what: 'slow', label: '+3 s', title: 'the BFF responds after 3 s and fails its health checks' },
  { what: 'drain', label: 'Drain', title: 'glbpctl drain: it gets no more requests' },
  { what: 'off', label: 'Power off', title: 'kill -9 of BFF and agent together' },
]
export const MEND: Action = { what: 'mend', label: 'Restore', title: 'restarts what is down and clears all faults' }

/** The error of the last order, if it failed. */
export const complaint = ref('')
export const busy = ref(false)

/** Sends an order to several nodes at once. */
export async function order(nodes: readonly string[], what: string): Promise<void> {
  busy.value = true
  complaint.value = ''
  try {
    await Promise.all(nodes.map((node) => send(node, what)))
  } catch (error) {
    complaint.value = `${what}: ${(error as Error).message}`
  } finally {
    busy.value = false
  }
}

async function send(node: string, what: string): Promise<void> {
  const answer = await fetch('control', {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({ node, what }),
  })
  if (!answer.ok) throw new Error(((await answer.json()) as { error: string }).error)
}

/** Restarts one node after the other. Each waits until the one before is back. */
export async function rollingRestart(nodes: readonly string[], isWhole: () => boolean): Promise<void> {
  for (const node of nodes) {
    await order([node], 'restart')
    if (complaint.value) return
    busy.value = true
    for (let waited = 0; waited < 15_000 && !isWhole(); waited += 200) await new Promise((done) => setTimeout(done, 200))
    busy.value = false
  }
}
