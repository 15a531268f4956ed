// The pages of the apps. Each step resolves with what the user gets, or rejects with the status of the response.

function createApi(fetch, csrfPath) {
  async function send(path, options) {
    const response = await fetch(path, options);
    if (!response.ok) throw new Error(`status ${response.status}`);
    return response;
  }

  const get = async (path) => (await send(path)).json();

  /** Submits a form with the hidden fields that the framework asks for. */
  const post = async (path, fields, headers) =>
    send(path, { method: 'POST', headers, body: new URLSearchParams({ ...await get(csrfPath), ...fields }) });

  return { get, post, gateway: async () => new URL((await send(csrfPath)).url).origin };
}

/** Where a redirect has led. Its origin is left out, because that is a gateway's with the client. */
const pathOf = (response) => new URL(response.url).pathname;

/** For Rails, Django and Hono, which have the same routes. */
export function shopPage(fetch) {
  const { get, post, gateway } = createApi(fetch, '/api/csrf');
  return {
    gateway,
    logIn: async (user) => pathOf(await post('/api/login', { user })),
    write: async (note) => (await post('/api/note', { note })).status,
    read: () => get('/api/me'),
    link: async () => (await get('/api/link')).url,
  };
}

export function authPage(fetch) {
  const { get, post, gateway } = createApi(fetch, '/api/auth/csrf');
  return {
    gateway,
    logIn: async (user) => pathOf(await post('/api/auth/callback/credentials', { user, callbackUrl: '/api/auth/session' })),
    logOut: async () => pathOf(await post('/api/auth/signout', { callbackUrl: location.origin })),
    write: async (data) => (await post('/api/auth/session', { data })).status,
    read: () => get('/api/auth/session'),
    async link() {
      const response = await post('/api/auth/signin/github', {}, { 'X-Auth-Return-Redirect': '1' });
      return new URL((await response.json()).url).searchParams.get('redirect_uri');
    },
  };
}
