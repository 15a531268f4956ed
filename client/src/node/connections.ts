// Ends the connections of a server that has stopped listening, without losing a response.
import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http'
import type { Http2ServerRequest } from 'node:http2'
import type { Socket } from 'node:net'

/** The unfinished responses of a connection that had to wait for an earlier one. */
const pipelined = new WeakMap<Socket, Set<ServerResponse>>()

/** A response gets its socket when its turn comes. */
export function isPipelined(request: IncomingMessage, response: ServerResponse): boolean {
  return request.httpVersionMajor === 1 && !response.socket
}

/** Keeps the connection open until this response has had its turn. */
export function awaitTurn({ socket }: IncomingMessage, response: ServerResponse): void {
  const waiting = pipelined.get(socket) ?? new Set()
  pipelined.set(socket, waiting.add(response))
  response.on('close', () => waiting.delete(response))
}

/** A tab's probes would otherwise keep its connection in use, and `server.close()` would wait for ever. */
export function closeAfterResponse(request: IncomingMessage | Http2ServerRequest, response: ServerResponse, added: OutgoingHttpHeaders): void {
  if ('stream' in request && request.httpVersionMajor === 2) return request.stream.session?.close()
  const last = [...pipelined.get(request.socket) ?? []].at(-1) ?? response
  if (last === response) added.Connection = 'close'
}
