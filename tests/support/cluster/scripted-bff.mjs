// A gateway whose responses a test sets at run time: scripted-bff.mjs PORT.
// Each line on stdin is {id, rules}. The first rule whose `method` and `path` match (absent: any)
// gives `status` and `delay_ms`. Without a match the response is 200, at once.
// A line without rules keeps them. Each reply has `matched`: the requests that the current rules have answered.
import { once } from 'node:events';
import { createInterface } from 'node:readline';

const { createServer } = process.getBuiltinModule('node:http'); // an import would double the time of each start

let rules = [];
let matched = 0;
const server = createServer((request, response) => {
  const rule = rules.find(({ method = request.method, path = request.url }) =>
    method === request.method && path === request.url);
  setTimeout(() => {
    if (rules.includes(rule)) matched++;
    response.writeHead(rule?.status ?? 200).end();
  }, rule?.delay_ms ?? 0);
}).listen(Number(process.argv[2]));
await once(server, 'listening');

for await (const line of createInterface({ input: process.stdin })) {
  const command = JSON.parse(line);
  if (command.rules) {
    rules = command.rules;
    matched = 0;
  }
  console.log(JSON.stringify({ k: 'reply', id: command.id, matched }));
}
server.close();
