// A site whose WebSockets behave like a browser's, under the fake clock.
import { createGlbp } from '../../src/index.js'
import { cluster, FakeStream, pool, World } from '../world.js'

const ROUND_TRIP_MS = 20
const GATEWAYS = ['http://g1', 'http://g2', 'http://g3']

class FakeSocket extends FakeStream {
  constructor(url: string, readonly protocols: string[]) {
    super(url)
  }

  get gateway() {
    return new URL(this.url.replace('ws', 'http')).origin
  }

  override close() {
    if (this.readyState > 1) return
    this.readyState = 2
    setTimeout(() => this.end(1005), ROUND_TRIP_MS)
  }

  end(code: number) {
    this.readyState = 3
    if (code === 1006) this.tell('error')
    this.tell('close', { code })
  }
}

/** @param accepts whether a running BFF accepts a WebSocket with this URL and these subprotocols. */
export async function socketSite(seed = 1, accepts: (url: string, protocols: string[]) => boolean = () => true) {
  const world = new World(seed)
  let served = pool()
  cluster(world, () => served)
  const dialled: FakeSocket[] = []
  function dial(url: string, protocols: string | string[] = []) {
    const socket = new FakeSocket(url, [protocols].flat())
    dialled.push(socket)
    setTimeout(() => {
      if (socket.readyState) return
      if (world.hosts.get(socket.gateway) !== 'down' && accepts(url, socket.protocols)) socket.tell('open')
      else socket.end(1006)
    }, ROUND_TRIP_MS)
    return socket as never
  }
  const glbp = createGlbp(world.options({ sharedSessions: true, env: { ...world.env(), socket: dial } }))
  glbp.start()
  await world.pass(100)

  const open = () => dialled.filter(({ readyState }) => readyState === 1)
  /** Crashes these BFFs, by default all, and starts them again after `ms`. */
  async function outage(ms: number, gateways = GATEWAYS) {
    for (const gateway of gateways) world.hosts.set(gateway, 'down')
    for (const socket of open()) if (gateways.includes(socket.gateway)) socket.end(1006)
    await world.pass(ms)
    cluster(world, () => served)
  }
  function drain(gateway?: string) {
    served = pool({ version: served.version + 1, weights: GATEWAYS.map((one) => (one === gateway ? 0 : 100)) })
  }
  const warnings = (pattern: RegExp) => world.warnings.filter((text) => pattern.test(text))
  return { world, glbp, dialled, open, outage, drain, warnings }
}

export type SocketSite = Awaited<ReturnType<typeof socketSite>>
