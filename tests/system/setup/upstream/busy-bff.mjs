// A BFF whose orders block the event loop. Its /health responds with the number of orders that it has served.
// The argument is its address.
import { createServer } from 'node:http';

const WORK_MS = 20;
const neverSet = new Int32Array(new SharedArrayBuffer(4));
let orders = 0;

createServer(({ url }, response) => {
  if (url !== '/health') {
    Atomics.wait(neverSet, 0, 0, WORK_MS);
    orders++;
  }
  response.end(String(orders));
}).listen(3000, process.argv[2], () => console.log('listening'));
