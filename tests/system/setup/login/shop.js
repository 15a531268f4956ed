// An app that was written for one origin. It never mentions credentials, except to leave them out.

/** `fetch`, the axios instances `xhr` and `viaFetch`, and `events(path)` are the only things that adopting the client replaces. */
export function createShop({ fetch, xhr, viaFetch, events }) {
  const json = async (...args) => (await fetch(...args)).json();
  const data = (request) => request.then((response) => response.data, (error) => error.response?.status ?? error.message);

  async function firstEvent(path) {
    const stream = await events(path);
    const message = await new Promise((resolve) => stream.addEventListener('message', resolve));
    stream.close();
    return message.data;
  }

  const tokens = {};

  return {
    logIn: () => json('/api/login', { method: 'POST' }),
    logOut: () => json('/api/logout', { method: 'POST' }),
    host: () => json('/api/host'),
    visit: (path) => xhr.get(path).then(({ request }) => new URL(request.responseURL).pathname, (error) => error.message),

    getTokens: async (scope) => { tokens[scope] = await json(`/api/token/${scope}/login`, { method: 'POST' }); },
    useTokens: async (scope) => ({
      access: (await fetch(`/api/token/${scope}/use`, { headers: { Authorization: `Bearer ${tokens[scope]}` } })).status,
      refresh: (await fetch(`/api/token/${scope}/refresh`, { method: 'POST' })).status,
    }),

    read: async () => ({
      fetch: await json('/api/me'),
      request: await json(new Request('/api/me')),
      sameOriginMode: await json('/api/me', { mode: 'same-origin' }).catch(() => 'blocked'),
      xhr: await data(xhr.get('/api/me')),
      xhrWithFalse: await data(xhr.get('/api/me', { withCredentials: false })),
      viaFetch: await data(viaFetch.get('/api/me')),
      events: await firstEvent('/api/events'),
    }),

    readAsGuest: async () => ({
      fetch: await json('/api/me', { credentials: 'omit' }),
      viaFetch: await data(viaFetch.get('/api/me', { withCredentials: false })),
    }),

    /** axios sends the XSRF token by itself, and `fetch` sends none. */
    write: async () => ({
      xhr: await data(xhr.post('/api/cart', { item: 'tea' })),
      viaFetch: await data(viaFetch.post('/api/cart', { item: 'rice' })),
      withoutToken: (await fetch('/api/cart', { method: 'POST' })).status,
    }),
  };
}
