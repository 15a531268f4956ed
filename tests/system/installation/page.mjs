// An open page at the virtual address. Like a browser, it keeps one HTTP/2 connection, opens another after GOAWAY, and repeats
// only the requests that the server refused.
import { connect, constants } from 'node:http2';

function post(session, signal) {
  return new Promise((resolve, reject) => {
    const stream = session.request({ ':method': 'POST', ':path': '/api/orders' }, { signal });
    stream.on('response', ({ ':status': status }) => {
      stream.toArray().then((chunks) => resolve({ status, body: String(Buffer.concat(chunks)) }), reject);
    });
    stream.on('error', (error) => (stream.rstCode === constants.NGHTTP2_REFUSED_STREAM ? resolve(null) : reject(error)));
    stream.on('close', () => stream.readableDidRead || setImmediate(reject, new Error('closed without a response')));
    stream.end();
  });
}

/**
 * Returns a function that sends a POST. The page reconnects until it reaches the host `home`, so that it is there for each
 * fault. It prints when it arrives and leaves.
 */
export function openPage(home, secureContext) {
  let session;
  let wasHome;

  function notice(used, node) {
    if (!node) return;
    if (node !== home) used.close();
    if (used !== session || wasHome === (node === home)) return;
    wasHome = node === home;
    console.log(`the page of ${home} is ${wasHome ? 'at home' : 'away'}`);
  }

  return async function send(signal) {
    if (!session || session.closed || session.destroyed)
      session = connect('https://shop.example.com', { secureContext }).on('error', () => {}); // its streams get the error too
    const used = session;
    const response = await post(used, signal);
    if (!response) return send(signal);
    notice(used, /"node":"([^"]*)"/.exec(response.body)?.[1]);
    return new Response(response.body, { status: response.status });
  };
}
