// The app of deploy/orders on port 3000, with two more routes as controls.
//
//   node bff.mjs NAME DIR [ORIGIN]
//
// Each response names its host, and leaves 0.1 s after the commit, so that a fault can lose it. While the file DIR/hold
// exists, responses wait. With ORIGIN, it allows that page by CORS, and needs the packages of tests/system/setup.
import { existsSync } from 'node:fs';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { createApp } from '../../../../deploy/orders/dist/app.js';
import { query, transaction } from '../../../../deploy/orders/dist/database.js';
import { keyOf } from '../../../../deploy/orders/dist/once.js';
import { orders, placeOrder } from '../../../../deploy/orders/dist/orders.js';
import { sleep } from '../../cluster/sh.mjs';

const [node, dir, origin] = process.argv.slice(2);
const USER = 'ada';
const RESPONSE_MS = 100;

function login(_request, response, next) {
  const json = response.json.bind(response);
  response.locals.user = USER;
  response.json = async (body) => {
    do await sleep(RESPONSE_MS);
    while (existsSync(join(dir, 'hold')));
    json({ ...body, node });
  };
  next();
}

orders.post('/api/ignoring-keys', async (request, response) => {
  const { status, body } = await transaction((inside) => placeOrder(inside, USER, request.body.item));
  response.status(status).json(body);
});

// The key is committed before the order, and a repeat gets 409 until the result is stored.
orders.post('/api/responding-409', async (request, response) => {
  const key = keyOf(request);
  const [isFirst] = await query('INSERT INTO claims (key) VALUES ($1) ON CONFLICT DO NOTHING RETURNING key', [key]);
  if (isFirst) {
    const reply = await transaction((inside) => placeOrder(inside, USER, request.body.item));
    await query('UPDATE claims SET reply = $2 WHERE key = $1', [key, JSON.stringify(reply)]);
  }
  const [{ reply }] = await query('SELECT reply FROM claims WHERE key = $1', [key]);
  response.status(reply?.status ?? 409).json(reply?.body);
});

function withCors(app) {
  const cors = createRequire(new URL('../../../system/setup/', import.meta.url))('cors');
  const allow = cors({ origin: [origin], credentials: true });
  return (request, response) => allow(request, response, () => app(request, response));
}

createServer(origin ? withCors(createApp(login)) : createApp(login)).listen(3000, '127.0.0.1');
