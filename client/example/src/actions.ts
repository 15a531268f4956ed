/** An order that the demo's server carries out on one host (deploy/lib/nodes.sh). */
export interface Action {
  what: string
  label: string
  title: string
  /** The faults with which the action cannot apply. It also cannot apply while it is in effect. */
  blockedBy: readonly string[]
}

const NO_RESPONSE = ['off', 'kill', 'freeze']

export const KILL: Action = { what: 'kill', label: 'Kill', title: 'kill -9 of the gateway; its agent keeps running', blockedBy: ['off'] }
export const POWER_OFF: Action = { what: 'off', label: 'Power off', title: 'kill -9 of the gateway and its agent', blockedBy: [] }
export const RESTORE: Action = { what: 'mend', label: 'Restore', title: 'restarts what is down and clears all faults', blockedBy: [] }

export const FAULTS: readonly Action[] = [
  KILL,
  { what: 'freeze', label: 'Freeze', title: 'SIGSTOP of the gateway: connections stay open without a response', blockedBy: NO_RESPONSE },
  { what: 'fail', label: '503', title: 'the gateway returns 503', blockedBy: NO_RESPONSE },
  { what: 'break', label: 'API 500', title: 'a bad release: the gateway passes its health checks, but its API returns 500', blockedBy: NO_RESPONSE },
  { what: 'lag', label: '+250 ms', title: 'the gateway stays healthy but responds 250 ms later, so its share drops', blockedBy: NO_RESPONSE },
  { what: 'slow', label: '+3 s', title: 'the gateway responds after 3 s and fails its health checks', blockedBy: NO_RESPONSE },
  { what: 'drain', label: 'Drain', title: 'glbpctl drain: the gateway gets no more requests', blockedBy: ['off', 'agent'] },
  POWER_OFF,
]

/** Whether the action would change a host that has these faults. */
export function applies(action: Action, faults: readonly string[]): boolean {
  if (action === RESTORE) return faults.length > 0
  return !faults.some((fault) => fault === action.what || action.blockedBy.includes(fault))
}
