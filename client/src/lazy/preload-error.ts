// Vite reports a failed import with an event, on which many apps reload the page. They would reload for ever while the client's
// file is missing, although they work without it. So they must not get the event for that file.
// A plain `import()` cannot avoid the event, because Vite wraps each one whose file it bundles.

const ownErrors = new WeakSet<object>()
let pending = 0
let isIntercepting = false

/** A listener could not stop the event, because Chromium calls those of `window` in the order of their registration. */
function intercept(): void {
  const dispatch = window.dispatchEvent.bind(window)
  window.dispatchEvent = (event: Event & { payload?: object }) => {
    if (!pending || event.type !== 'vite:preloadError') return dispatch(event)
    // Only the rejection that follows the event shows whose import has failed.
    setTimeout(() => ownErrors.has(event.payload as object) || dispatch(event))
    return true
  }
  isIntercepting = true
}

/** Runs an import. Meanwhile, the app gets the event for its own imports one task later. */
export async function withoutPreloadError<T>(load: () => Promise<T>): Promise<T> {
  if (!isIntercepting && 'dispatchEvent' in Object(globalThis.window)) intercept()
  pending++
  try {
    return await load()
  } catch (error) {
    ownErrors.add(Object(error) as object)
    throw error
  } finally {
    pending--
  }
}
