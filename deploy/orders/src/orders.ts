import { Router, type Request } from 'express'
import { query, type Query } from './database.js'
import { HttpError } from './errors.js'
import { keyOf, keyReused, once, type Reply } from './once.js'

export const orders = Router()

function itemOf(request: Request): string {
  const item: unknown = request.body?.item
  // PostgreSQL's text cannot hold a NUL.
  if (typeof item !== 'string' || item.includes('\0')) throw new HttpError(400, 'send JSON such as {"item": "tea"}')
  return item
}

orders.post('/api/preorders', async (request, response) => {
  const [preorder] = await query<{ id: number }>(
    `INSERT INTO preorders (owner, key, item) VALUES ($1, $2, $3)
     ON CONFLICT (owner, key) DO UPDATE SET key = excluded.key WHERE preorders.item = excluded.item
     RETURNING id`, [response.locals.user, keyOf(request), itemOf(request)])
  if (!preorder) throw keyReused()
  response.status(201).json(preorder)
})

export async function placeOrder(query: Query, owner: string, item: string): Promise<Reply> {
  const [order] = await query('INSERT INTO orders (owner, item) VALUES ($1, $2) RETURNING id', [owner, item])
  const [taken] = await query(
    'UPDATE stock SET available = available - 1 WHERE item = $1 AND available > 0 RETURNING item', [item])
  if (!taken) throw new HttpError(410, 'sold out')
  return { status: 201, body: order }
}

orders.post('/api/orders', async (request, response) => {
  const owner: string = response.locals.user
  const item = itemOf(request)
  const { status, body } = await once(request, owner, (query) => placeOrder(query, owner, item))
  response.status(status).json(body)
})
