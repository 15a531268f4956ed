// Express middleware that lets every gateway read a site's cookies, and logs nobody out.
// The steps are in https.md, under "Let the cookies reach every host".
//
// The BFF keeps setting and reading its cookies as before. Whenever it sets one, such as `sid`, the browser gets three cookies,
// which all expire together:
//
//   sid             the original, which only this host receives. An old BFF and an old app know only this one.
//   sid.shop        a copy with the attribute Domain, which every gateway receives.
//   sid.shop.seen   a hash of the original, which only this host receives.
//
// If the original matches its hash, this file wrote it, so the copy is at least as new, and the BFF gets the copy. If it does not match,
// a BFF without this file has set or deleted the original since, and the BFF gets the original. So old and new BFFs can run side by side.
// An existing login is copied only when the BFF sets its cookie again, because a request does not show when a cookie expires.
//
// If there is no room for a long cookie twice, the browser gets only the copy. An old BFF then does not know that login.
import { createHash } from 'node:crypto'
import onHeaders from 'on-headers'

/** A request whose path ends so gets 204 if every gateway would recognize this browser, and otherwise 409. */
const ROUTE = /\/cookies-shared(\?|$)/
/** By default, nginx fails a response with over 4 KiB of headers. Node adds the status line and a few headers later. */
const MAX_HEADERS_LENGTH = 3800
/** It also rejects a request with over 8 KiB of cookies. */
const MAX_COOKIE_LENGTH = 1000
const DELETE = '; Path=/; Secure; Max-Age=0'
/** Some cookies have a new name each time. */
const MAX_REPORTS = 20
const PROOF_MAX_AGE_S = 400 * 24 * 60 * 60

/** @typedef {import('node:http').IncomingMessage} Request */
/** @typedef {import('node:http').ServerResponse} Response */
/** @typedef {{ name: string, value: string }} Cookie */

/**
 * @param {string} pair such as `sid=1`
 * @returns {Cookie}
 */
function parsePair(pair) {
  const [name = '', ...value] = pair.split('=')
  return { name: name.trim(), value: value.join('=').trim() }
}

/** @type {(value: string | undefined) => string | undefined} */
const hashOf = (value) => (value === undefined ? undefined : createHash('sha256').update(value).digest('base64url').slice(0, 16))

/** @type {(line: string) => Cookie} The cookie of a Set-Cookie header. */
const cookieIn = (line) => parsePair(line.split(';')[0] ?? '')

/** @type {(line: string) => string} Everything after that cookie's value. */
const attributesIn = (line) => line.replace(/^[^;]*/, '')

/**
 * @param {Response} response
 * @param {string[]} lines its future Set-Cookie headers
 * @returns {boolean}
 */
function hasRoomFor(response, lines) {
  const headers = Object.entries({ ...response.getHeaders(), 'set-cookie': lines })
  return headers.flatMap(([name, values]) => [values].flat().map((value) => `${name}: ${value}\r\n`)).join('').length <= MAX_HEADERS_LENGTH
}

/**
 * @param {object} options
 * @param {string} options.domain covers the site's name and all gateways, such as `example.com`
 * @param {string} options.suffix ends the name of each copy, such as `.shop`. No other site in the domain may use it.
 * @param {string[]} options.names the cookies that only the BFF reads, such as the session cookie
 * @param {string} [options.xsrf] the cookie that the app reads too
 * @returns {(request: Request, response: Response, next: () => void) => void}
 */
export function shareCookies({ domain, suffix, names, xsrf }) {
  if (!/^[\w.-]+$/.test(domain ?? '')) throw new TypeError('shareCookies: domain must be a name, such as "example.com"')
  if (!/^[\w.-]+$/.test(suffix ?? '')) throw new TypeError('shareCookies: suffix must be a word, such as ".shop"')
  if (!Array.isArray(names)) throw new TypeError('shareCookies: names must be a list, such as ["connect.sid"]')
  const shared = xsrf ? [...names, xsrf] : names
  const hostOnly = shared.find((name) => /^__Host-/i.test(name))
  if (hostOnly) throw new TypeError(`shareCookies: browsers allow no Domain for ${hostOnly}. Rename that cookie instead`)

  /** This cookie proves that the browser accepts the domain. Without it, as at localhost or after a typing error, only the originals count. */
  const proof = `shared${suffix}`
  const proofLine = `${proof}=1; Domain=${domain}; Path=/; Max-Age=${PROOF_MAX_AGE_S}; Secure; HttpOnly; SameSite=None`
  /** @type {Set<string>} */
  const reported = new Set()

  /** @type {(name: string, value: string, attributes: string) => string[]} An original and its hash. */
  const originalLines = (name, value, attributes) => [`${name}=${value}${attributes}`, `${name}${suffix}.seen=${hashOf(value)}${attributes}`]

  /**
   * Also reports a cookie that only one gateway would get.
   * @param {string} line a Set-Cookie header of the BFF
   * @returns {boolean}
   */
  function isToBeCopied(line) {
    const { name } = cookieIn(line)
    if (/;\s*Domain=/i.test(line) && !shared.includes(name)) return false

    let problem
    if (!shared.includes(name)) problem = 'is not in `names`. If the BFF needs it, add it there'
    else if (/;\s*Domain=/i.test(line)) problem = 'already has a Domain. If that Domain covers all gateways, remove the cookie from the options'
    else if (!/;\s*Path=\/\s*(;|$)/i.test(line)) problem = 'has another Path than "/". Rename the cookie, and give it a Domain'
    if (!problem) return true

    if (!reported.has(name) && reported.size < MAX_REPORTS) {
      reported.add(name)
      console.error(`shareCookies: the cookie ${JSON.stringify(name)} is not copied, because it ${problem}`)
    }
    return false
  }

  /**
   * @param {string} line a Set-Cookie header of the BFF
   * @param {boolean} hasRoom whether the response can carry the cookie twice
   * @param {boolean} hasProof
   * @returns {string[]} the headers to send in its place
   */
  function withCopy(line, hasRoom, hasProof) {
    const { name, value } = cookieIn(line)
    const copy = `${name}${suffix}=${value}${attributesIn(line)}; Domain=${domain}`
    if (name === xsrf || (hasRoom && value.length <= MAX_COOKIE_LENGTH)) return [...originalLines(name, value, attributesIn(line)), copy]
    return hasProof ? [...originalLines(name, '', DELETE), copy] : [line]
  }

  /**
   * Corrects an original whose copy another gateway has changed since. An old app needs the current XSRF token under the original name,
   * so one of its writes can fail before this has happened. Any other original is deleted, so that a rollback cannot revive a login.
   * @param {string} name
   * @param {string | undefined} copy
   * @returns {string[]} Set-Cookie headers
   */
  function corrections(name, copy) {
    return name === xsrf && copy !== undefined ? originalLines(name, copy, '; Path=/; Secure; SameSite=Lax') : originalLines(name, '', DELETE)
  }

  return (request, response, next) => {
    const pairs = request.headers.cookie?.split(';') ?? []
    const cookies = pairs.map(parsePair)
    /** @type {(name: string) => string | undefined} */
    const valueOf = (name) => cookies.find((cookie) => cookie.name === name)?.value

    const matching = shared.filter((name) => hashOf(valueOf(name)) === valueOf(`${name}${suffix}.seen`))
    const hasProof = valueOf(proof) !== undefined
    const isRoute = ROUTE.test(request.url ?? '')
    const copied = hasProof ? matching : []
    const outdated = copied.filter((name) => valueOf(name) !== valueOf(name + suffix) && (name === xsrf || valueOf(name) !== undefined))

    if (copied.length > 0) {
      const others = pairs.filter((pair) => !copied.includes(parsePair(pair).name)).map((pair) => pair.trim())
      const copies = copied.filter((name) => valueOf(name + suffix) !== undefined).map((name) => `${name}=${valueOf(name + suffix)}`)
      request.headers.cookie = [...copies, ...others].join('; ')
    }

    onHeaders(response, () => {
      const lines = [response.getHeader('Set-Cookie') ?? []].flat().map(String)
      const toCopy = lines.filter(isToBeCopied)
      const uncorrected = outdated.filter((name) => !lines.some((line) => cookieIn(line).name === name))
      const added = [...uncorrected.flatMap((name) => corrections(name, valueOf(name + suffix))), ...(toCopy.length > 0 || isRoute ? [proofLine] : [])]
      if (added.length === 0) return

      /** @type {(hasRoom: boolean) => string[]} */
      const allLines = (hasRoom) => [...lines.flatMap((line) => (toCopy.includes(line) ? withCopy(line, hasRoom, hasProof) : line)), ...added]
      response.setHeader('Set-Cookie', allLines(hasRoomFor(response, allLines(true))))
    })

    if (!isRoute) return next()
    const isShared = shared.every((name) => copied.includes(name) || (matching.includes(name) && valueOf(name) === undefined))
    response.writeHead(isShared ? 204 : 409, { 'Cache-Control': 'no-store' }).end()
  }
}
