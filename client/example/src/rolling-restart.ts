import type { Tone } from './events'

/** A step of the rolling restart that the demo's server runs (deploy/page/rolling-restart.mjs). `at` is in Unix ms. */
export type Step = { at: number } & (
  | { what: 'restarting' | 'back'; node: string }
  | { what: 'finished' }
  | { what: 'failed'; error: string }
)

export interface RollingRestart {
  /** The host whose turn it is; `''` unless a restart is running. */
  current: string
  /** Those of the latest restart. */
  steps: Step[]
}

export function describeStep(step: Step): { text: string; tone: Tone } {
  switch (step.what) {
    case 'restarting':
      return { text: `rolling restart: ${step.node} is restarting`, tone: 'plain' }
    case 'back':
      return { text: `rolling restart: ${step.node} has returned to the pool`, tone: 'plain' }
    case 'finished':
      return { text: 'the rolling restart has finished', tone: 'good' }
    case 'failed':
      return { text: `the rolling restart has stopped: ${step.error}`, tone: 'bad' }
  }
}
