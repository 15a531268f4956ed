// A gateway whose responses a test sets at run time: scripted-bff.mjs PORT.
// Each line on stdin is {id, rules}. The first rule whose `method` and `path` match (absent: any)
// gives `status` and `delay_ms`. Without a match the response is 200, at once.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createInterface } from 'node:readline';

let rules = [];
const server = createServer((request, response) => {
  const rule = rules.find(({ method = request.method, path = request.url }) =>
    method === request.method && path === request.url);
  setTimeout(() => response.writeHead(rule?.status ?? 200).end(), rule?.delay_ms ?? 0);
}).listen(Number(process.argv[2]));
await once(server, 'listening');

for await (const line of createInterface({ input: process.stdin })) {
  const command = JSON.parse(line);
  rules = command.rules;
  console.log(JSON.stringify({ k: 'reply', id: command.id }));
}
server.close();
