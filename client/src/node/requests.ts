// Knows which requests the process is working on, and for which of them its exit must wait.
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Http2ServerRequest } from 'node:http2'

/** How long the exit waits for the body of a GET, which may be endless. A write whose caller waits has no such limit. */
const DOWNLOAD_MS = 10_000
/** How long a write counts as running after its caller has left. Some handlers then never end their response, as in Koa. */
const ABANDONED_MS = 30_000
const READS = new Set(['GET', 'HEAD', 'OPTIONS'])

export interface RunningRequest {
  readonly response: ServerResponse
  /** getHeader() does not know the headers that were given to writeHead(). */
  contentType: unknown
}

// These belong to the process, so that its exit waits for all its servers.
const running = new Set<RunningRequest>()
/** Weak, because a response holds its request's body. If nothing else holds a response, no handler is going to end it. */
const abandoned = new Set<WeakRef<ServerResponse>>()

function abandon(response: WeakRef<ServerResponse>): void {
  abandoned.add(response)
  setTimeout(() => abandoned.delete(response), ABANDONED_MS).unref()
}

export function trackRequest(incoming: IncomingMessage | Http2ServerRequest, response: ServerResponse): RunningRequest {
  const { method = '' } = incoming
  const request = { response, contentType: undefined }
  running.add(request)
  // Node emits this event when the response has been sent, or when the caller has left. With HTTP/2, the response to a HEAD
  // emits it only after end(), so its stream is the better source.
  const closing = 'stream' in incoming && incoming.httpVersionMajor === 2 ? incoming.stream : response
  closing.on('close', () => {
    running.delete(request)
    if (!READS.has(method) && !response.writableEnded) abandon(new WeakRef(response))
  })
  return request
}

/** An event stream or a WebSocket never ends, and its reader reconnects. Any other stream looks like a download. */
function isAwaited({ response, contentType }: RunningRequest, waitedMs: number): boolean {
  if (response.req.method !== 'GET') return true
  const isEventStream = /^text\/event-stream/i.test(String(contentType ?? response.getHeader('Content-Type')))
  const isWebSocket = /^websocket$/i.test(response.req.headers.upgrade ?? '') // a route may take the socket over
  return !isEventStream && !isWebSocket && (!response.headersSent || waitedMs < DOWNLOAD_MS)
}

/** Whether an exit that began so long ago must wait further. */
export function hasWork(waitedMs: number): boolean {
  return [...running].some((request) => isAwaited(request, waitedMs))
    || [...abandoned].some((response) => response.deref()?.writableEnded === false)
}

/** Whether a response that the exit waits for is complete, but not yet sent. */
export function isSending(waitedMs: number): boolean {
  return [...running].some((request) => request.response.writableEnded && isAwaited(request, waitedMs))
}
