// The page of ../writes/page.js, with the example's axios instance. Each order is for an item of its own, which is named after its ID.
import { glbpAdapter } from '../../../../client/src/axios/index.ts';
import { createGlbp } from '../../../../client/src/index.ts';
import { writes } from '../../../../deploy/orders/src/page.ts';
import { sendWith } from '../writes/page.js';

sendWith(async (path, { body }) => {
  try {
    return Response.json((await writes.post(path, { item: JSON.parse(body) })).data);
  } catch (error) {
    if (!error.response) throw error;
    return new Response(null, { status: error.response.status });
  }
});

window.app.useClient = (options) => {
  const glbp = createGlbp(options);
  glbp.start();
  writes.defaults.adapter = glbpAdapter(glbp);
  window.app.hasPool = () => Boolean(glbp.pool);
};
