// A BFF that sends its name five times a second to each subscriber, in three protocols.
//
//   node socket-bff.mjs NAME ADDRESS PAGE
//
//   /live      plain messages, and an echo of each message that it gets
//   /graphql   the subscription `host` of graphql-ws
//   /stomp     as much of a STOMP broker as a subscription needs
import { createServer } from 'node:http';
import { setInterval as ticks } from 'node:timers/promises';
import { library } from './project.mjs';

const [name, address, page] = process.argv.slice(2);
const { WebSocketServer } = library('ws');
const GAP_MS = 200;
const routes = Object.fromEntries(['/live', '/graphql', '/stomp'].map((path) => [path, new WebSocketServer({ noServer: true })]));

function repeat(socket, message) {
  const timer = setInterval(() => socket.send(message), GAP_MS);
  socket.on('close', () => clearInterval(timer));
}

routes['/live'].on('connection', (socket) => repeat(socket.on('message', (data) => socket.send(`echo ${data}`)), name));

routes['/stomp'].on('connection', (socket) => socket.on('message', (data) => {
  const frame = String(data);
  if (frame.startsWith('CONNECT\n')) socket.send('CONNECTED\nversion:1.2\nheart-beat:0,0\n\n\0');
  if (frame.startsWith('DISCONNECT\n')) socket.send(`RECEIPT\nreceipt-id:${/^receipt:(.*)/m.exec(frame)[1]}\n\n\0`);
  if (frame.startsWith('SUBSCRIBE\n')) repeat(socket, `MESSAGE\nsubscription:${/^id:(.*)/m.exec(frame)[1]}\nmessage-id:1\n\n${name}\0`);
}));

library('graphql-ws/use/ws').useServer({
  schema: library('graphql').buildSchema('type Query { host: String } type Subscription { host: String }'),
  roots: { subscription: { host: () => ticks(GAP_MS, { host: name }) } },
}, routes['/graphql']);

const cors = { 'Access-Control-Allow-Origin': page, 'Access-Control-Allow-Credentials': 'true' };
const server = createServer((_request, response) => response.writeHead(200, cors).end());
server.on('upgrade', (request, connection, head) => {
  const route = routes[request.url.split('?')[0]];
  route.handleUpgrade(request, connection, head, (socket) => route.emit('connection', socket.on('error', () => {}), request));
});
server.listen(3000, address);

process.on('SIGTERM', () => {
  for (const { clients } of Object.values(routes)) for (const socket of clients) socket.close(1001);
  server.close(() => process.exit());
});
