// A company's HTTP proxy, which cannot reach the services on a developer's machine.
import { once } from 'node:events';
import { createServer } from 'node:http';

/** Responds to every request with 502, until the test ends. Resolves with the variables that select it. */
export async function startProxy(t) {
  const server = createServer((request, response) => response.writeHead(502).end('the proxy cannot reach that host\n'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  return { http_proxy: `http://127.0.0.1:${server.address().port}`, no_proxy: '', NO_PROXY: '' };
}
