// Runs on a host of the test network: the web server in front of its BFF and its agent, by https.
//
//   node front.mjs CERTIFICATE KEY HEADERS ERROR_HEADERS   headers of all answers, and of errors: JSON
import { readFileSync } from 'node:fs';
import https from 'node:https';

const http = process.getBuiltinModule('node:http'); // an import would double the time of each start

const [cert, key, good, bad] = process.argv.slice(2);
const headers = { good: JSON.parse(good), bad: JSON.parse(bad) };
const CORS = /^access-control-/;

https.createServer({ cert: readFileSync(cert), key: readFileSync(key) }, (request, response) => {
  const port = request.url.startsWith('/pool') ? 8080 : 3000;
  http.get({ port, path: request.url, headers: { ...request.headers, host: '127.0.0.1' } },
    (answer) => {
      const own = Object.entries(answer.headers)
        .filter(([name]) => port === 8080 || !CORS.test(name));
      response.writeHead(answer.statusCode, { ...Object.fromEntries(own),
        ...(port === 3000 && (answer.statusCode < 400 ? headers.good : headers.bad)) });
      answer.pipe(response);
    }).on('error', () => response.writeHead(502).end());
}).listen(443, () => console.log('{"k":"ready"}'));
