// Connects the app's `signal` and `cancelToken` to a request.
import axios, { type AxiosError, type AxiosResponse, type InternalAxiosRequestConfig } from 'axios'

export const isCancelled = ({ signal, cancelToken }: InternalAxiosRequestConfig): boolean => Boolean(signal?.aborted || cancelToken?.reason)

/** axios's error for a request that no transport was sending. The constructor of 0.27 takes no config. */
export const cancelError = (config: InternalAxiosRequestConfig): AxiosError => Object.assign(new axios.CanceledError(), { config })

/** Aborts `controller` when the app cancels. @returns a function that ends this. */
export function followCancel({ signal, cancelToken }: InternalAxiosRequestConfig, controller: AbortController): () => void {
  // The signal's reason tells the client a timeout, which counts against the gateway, from a user's abort.
  const onAbort = (): void => controller.abort((signal as Partial<AbortSignal>).reason)
  const onCancel = (): void => controller.abort(cancelToken?.reason)
  if (signal?.aborted) onAbort()
  else signal?.addEventListener?.('abort', onAbort)
  cancelToken?.subscribe(onCancel)
  return () => {
    signal?.removeEventListener?.('abort', onAbort)
    cancelToken?.unsubscribe(onCancel)
  }
}

/**
 * Calls `done` when nothing is left to cancel: at once, or at the end of a body that the app reads as a stream.
 * @param controller aborts the request.
 */
export function afterBody(response: AxiosResponse | undefined, controller: AbortController, done: () => void): void {
  if (response?.config.responseType !== 'stream') return done()
  const body = Object(response.data) as Partial<ReadableStream> & { once?(event: 'close', listener: () => void): unknown }
  if (body.once) body.once('close', done)
  else if (body.getReader) response.data = watchedStream(body.getReader(), controller, done)
  else done()
}

/** A web stream has no event for its end, so the app reads it through another. */
function watchedStream(reader: ReadableStreamDefaultReader<unknown>, controller: AbortController, done: () => void): ReadableStream {
  reader.closed.then(done, done)
  return new ReadableStream({
    async pull(stream) {
      const chunk = await reader.read()
      if (chunk.done) stream.close()
      else stream.enqueue(chunk.value)
    },
    cancel(reason) {
      // Each attempt has a signal, and axios then passes a cancellation on only after the next chunk, which may never come.
      reader.cancel(reason).catch(() => undefined)
      controller.abort()
    },
  }, { highWaterMark: 0 })
}
