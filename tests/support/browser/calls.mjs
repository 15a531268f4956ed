// A record of a page's requests, including those that are aborted or still open.

/** Runs in the page, before a client starts. Lists each `fetch` and XMLHttpRequest in `window.calls`, as `{ url, start, end, result }` with times in Unix ms. */
export function recordCalls() {
  const now = () => performance.timeOrigin + performance.now();
  window.calls = [];

  function record(url) {
    const call = { url, start: now() };
    window.calls.push(call);
    return (result) => Object.assign(call, { end: now(), result });
  }

  const { fetch } = window;
  window.fetch = (input, init) => {
    const end = record(input.url ?? String(input));
    const response = fetch(input, init);
    response.then(({ status }) => end(status), ({ name }) => end(name));
    return response;
  };

  const { prototype } = window.XMLHttpRequest;
  const { open } = prototype;
  prototype.open = function (method, url, ...rest) {
    const end = record(String(url));
    this.addEventListener('load', () => end(this.status));
    for (const type of ['abort', 'error', 'timeout']) this.addEventListener(type, () => end(type));
    open.call(this, method, url, ...rest);
  };
}
