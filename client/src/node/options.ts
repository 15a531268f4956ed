// The arguments of glbpGateway(), and their checks.
import { Server as HttpServer } from 'node:http'
import { Server } from 'node:net'
import { inspect } from 'node:util'

export interface GatewayOptions {
  /** The origin from which your web page is loaded, such as `https://shop.example.com`, or a list of origins. */
  site: string | readonly string[]
  /** Tests whether the BFF can serve users. It fails by throwing, rejecting or returning `false`. By default, the BFF is always ready. */
  ready?: (() => unknown) | undefined
  /** At SIGTERM, finish the running requests and then exit. Leave it off if your app or its framework handles that signal. Default: `false`. */
  exitOnSigterm?: boolean | undefined
  /** The path of the health route. Default: `/health`. */
  healthPath?: string | undefined
}

interface Settings {
  sites: string[]
  ready: () => unknown
  exitOnSigterm: boolean
  healthPath: string
}

function reject(rule: string, value: unknown): never {
  throw new TypeError(`glbpGateway: ${rule}, but is ${inspect(value, { depth: Array.isArray(value) ? 0 : -1 })}`)
}

/** Browsers send exactly this form in `Origin`, so any other would never match. */
function checkOrigin(site: unknown): string {
  const url = typeof site === 'string' && /^[^*]+:\/\/[^*]+$/.test(site) && URL.canParse(site) ? new URL(site) : undefined
  // Not url.origin, which is "null" for the schemes of mobile apps, such as capacitor://localhost.
  const origin = url?.host ? `${url.protocol}//${url.host}` : 'https://shop.example.com'
  return site === origin ? origin : reject(`site must be an origin without a path or a wildcard, such as '${origin}'`, site)
}

export function checkOptions(server: unknown, options: GatewayOptions): Settings {
  const isPort = typeof server === 'number' && Number.isInteger(server) && server > 0 && server < 65536
  // In Bun, the server of node:http is no server of node:net.
  if (!isPort && !(server instanceof Server || server instanceof HttpServer)) {
    reject("the first argument must be Node's server (from app.listen(), Fastify's app.server or Nest's app.getHttpServer()) or its port", server)
  }
  const { site, ready = () => true, exitOnSigterm = false, healthPath = '/health', ...others } = { ...options }
  const [unknown] = Object.keys(others)
  if (unknown) reject('an option must be site, ready, exitOnSigterm or healthPath', unknown)
  const sites = [site].flat().map(checkOrigin)
  if (sites.length === 0) reject('site must list at least one origin', site)
  if (typeof ready !== 'function') reject("ready must be a function, such as () => database.query('SELECT 1')", ready)
  if (typeof exitOnSigterm !== 'boolean') reject('exitOnSigterm must be true or false', exitOnSigterm)
  if (typeof healthPath !== 'string' || !/^\/[^?#\s]*$/.test(healthPath)) reject("healthPath must be a path, such as '/health'", healthPath)
  return { sites, ready, exitOnSigterm, healthPath }
}
