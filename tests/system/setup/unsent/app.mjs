// An app that sends one write with a new client. It is bundled for Node and for a page.
import axios from 'axios';
import { glbpAdapter } from '../../../../client/src/axios/index.ts';
import { createGlbp } from '../../../../client/src/index.ts';

const UPLOAD_BYTES = 200000;

function bodyOf(order, isUpload) {
  if (!isUpload) return order;
  const form = new FormData();
  form.append('file', new Blob([order.padEnd(UPLOAD_BYTES, '.')]), 'order.txt');
  return form;
}

/**
 * Sends `order` to the first gateway. The client is not started, so no probe reveals a fault before the request does.
 * `via` is glbp.fetch, or the name of the axios adapter that sends each attempt. With `opensConnection`, the write reuses a connection.
 */
export async function write(via, { gateways, order, path, params, method = 'POST', isUpload, opensConnection, glbp: options }) {
  if (opensConnection) await (await fetch(`${gateways[0]}/health`)).text();
  const glbp = createGlbp({
    gateways: gateways.map((url, index) => ({ url, labels: { place: `${index}` } })),
    prefer: { place: '0' }, sharedSessions: true, storageKey: false, env: { warn: () => undefined },
  });
  let retries = 0;
  glbp.on('failover', () => retries++);
  const body = bodyOf(order, isUpload);
  const adapter = glbpAdapter(glbp, { adapter: via === 'default' ? undefined : via });
  try {
    const { status } = via === 'glbp.fetch'
      ? await glbp.fetch(params ? `${path}?${new URLSearchParams(params)}` : path, { method, body, glbp: options })
      : await axios.request({ adapter, url: path, method, params, data: body, glbp: options, validateStatus: null });
    return { status, retries };
  } catch (error) {
    const { outcomeUnknown } = axios.isAxiosError(error) ? error.cause : error;
    return { outcomeUnknown, retries };
  } finally {
    glbp.stop();
  }
}
