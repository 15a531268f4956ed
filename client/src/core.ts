import type { Emitter } from './emitter.js'
import type { Registry } from './gateways/registry.js'
import type { Settings } from './options.js'
import type { Quarantine } from './pool/quarantine.js'
import type { PoolTrust } from './pool/trust.js'
import type { Env, Pool } from './types.js'

/** The state that all parts of a client share. */
export interface Core extends Pick<Emitter, 'on' | 'emit'> {
  readonly env: Env
  readonly options: Settings
  readonly registry: Registry
  readonly pool: Pool | undefined
  readonly trust: PoolTrust
  readonly quarantine: Quarantine
  /** Aborts at the next `stop`. */
  readonly stopSignal: AbortSignal
  /** Replaces the pool in use. */
  use(pool: Pool): void
  /** Asks the agents of the options for a pool, if the one in use is in quarantine. */
  confirmPool(): void
  /** Calls `look` whenever the pool or a probe may have brought something new, until the returned function is called. */
  watch(look: () => void): () => void
  /** Logs a warning, unless one with the same topic was logged before. The default topic is the text. */
  warnOnce(text: string, topic?: string): void
}
