import type { GlbpOptions } from 'glbp-client'
import { frontend } from '../gateway.json'

/** What the page's server knows better than the page's build: config.json. */
export interface Settings {
  options: GlbpOptions
  /** Nodes that the server can harm and mend, name and url; empty where it cannot. */
  nodes: Record<string, string>
  /** The url of each node's status page, where a browser can reach it. */
  statusPages: Record<string, string>
}

const DEFAULT_RATE = 20
const RATE = { min: 0.1, max: 200 }

/** The requests per second that the page's URL asks for. @param complain gets the reason if that value is not used. */
export function readRate(complain: (text: string) => void): number {
  const text = new URLSearchParams(location.search).get('rate')
  if (!text) return DEFAULT_RATE
  const rate = Number(text)
  if (rate === 0 || (rate >= RATE.min && rate <= RATE.max)) return rate
  complain(`?rate= must be 0, or a number from ${RATE.min} to ${RATE.max}, so the page sends ${DEFAULT_RATE} requests per second`)
  return DEFAULT_RATE
}

/** The server's config.json; without one, the section `frontend` of this folder's gateway.json. */
export async function readSettings(): Promise<Settings> {
  try {
    const answer = await fetch('config.json', { cache: 'no-store' })
    if (answer.ok) {
      const { nodes = {}, statusPages = {}, ...options } = (await answer.json()) as GlbpOptions & Partial<Omit<Settings, 'options'>>
      return { options, nodes, statusPages }
    }
  } catch {
    // A server that knows only files answers with anything: what was built in holds.
  }
  return { options: frontend, nodes: {}, statusPages: {} }
}
