// Which time limit applies to a request.
import type { GlbpInit } from '../types.js'
import { isUpload, UPLOAD_BYTES, type SizedBody } from './body.js'

/**
 * The limit in ms that a request has set for itself. It replaces the options `timeout` and `tryTimeout`.
 * @param ofAxios the setting `timeout` of axios, which may be a text.
 */
export function ownLimitMs(glbp: GlbpInit['glbp'], ofAxios?: unknown): number | undefined {
  const ms = glbp?.timeout ?? Number(ofAxios)
  return ms > 0 ? ms : undefined
}

/**
 * The limit in ms, if the app has set one that applies. An upload is exempt from the options, except for two kinds that apps expect to time out:
 * a text that only its encoding makes large, and a stream that axios sends.
 * @param optionMs the option `timeout` or `tryTimeout`.
 */
export function givenLimitMs(ownMs: number | undefined, optionMs: number | undefined, sized: SizedBody): number | undefined {
  const { body, isAxiosStream } = sized
  const takesOption = !isUpload(sized) || (typeof body === 'string' && body.length <= UPLOAD_BYTES) || isAxiosStream
  return ownMs ?? (takesOption ? optionMs : undefined)
}
