import { once } from 'node:events';
import { createServer } from 'node:http';

/** Starts an HTTP server. `kill` also cuts its connections, upgraded ones included, as a crash would. */
export async function listen(handler, address = '127.0.0.1', port = 0) {
  const sockets = new Set();
  // The timeout of an idle connection could close it just as a client reuses it.
  const server = createServer({ keepAliveTimeout: 0 }, handler).on('connection', (socket) => sockets.add(socket));
  await once(server.listen(port, address), 'listening');
  return {
    server,
    url: `http://${address}:${server.address().port}`,
    kill() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
