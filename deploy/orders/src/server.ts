import type { AddressInfo } from 'node:net'
import type { RequestHandler } from 'express'
import { createApp } from './app.js'
import { HttpError } from './errors.js'
import { deleteOldKeys } from './once.js'

const HOUR_MS = 3_600_000

// Replace this with your own login. It lets anybody claim any name.
const login: RequestHandler = (request, response, next) => {
  response.locals.user = request.get('X-User')
  next(response.locals.user ? undefined : new HttpError(401, 'send your name in X-User'))
}

const cleanUp = (): Promise<void> => deleteOldKeys().catch(console.error)
void cleanUp()
setInterval(cleanUp, HOUR_MS)

const server = createApp(login).listen(Number(process.env.PORT ?? 3000), '127.0.0.1', (error) => {
  if (error) throw error
  console.log(`listening on http://127.0.0.1:${(server.address() as AddressInfo).port}`)
})
