// Warnings, errors and events end up in error trackers, so they must not repeat an app's passwords and tokens.

/** A password may contain `@`, so the last one ends the user info. */
const USER_INFO = /\/\/[^/]*@/g
/** A query or a fragment, and everything after it. A query that is not encoded may contain spaces, even before its first `name=`. */
const QUERY = /(?:\?\s+[\w.-]+=|(?:\?|(\S)#)\S).*$/s
/**
 * A URL with a query as a JSON string, as in ofetch's `[GET] "/token?key=1": 401 Unauthorized`. That query has a known end.
 * A quote that is followed by anything else may belong to the query.
 */
const QUOTED_URL = /"([^"?#\s]*)[?#](?:[^"\\]|\\.)*"(?=: |$)/g

/** A text that may quote URLs, such as another library's error message, without their user info and queries. */
const withoutSecrets = (text: string): string => text.replace(QUOTED_URL, '"$1"').replace(QUERY, '$1').replace(USER_INFO, '//')

/** The message of an error for a request to `url`. That query has a known end, so a reason after it, such as ECONNREFUSED, can stay. */
export function reasonWithoutSecrets(message: string, url: string): string {
  const [query] = /[?#].*$/s.exec(url) ?? []
  return withoutSecrets(query ? message.split(`${query} `).join(' ') : message)
}

/** An `@` after the end of the host. It may end a password that is not encoded, or belong to a query, so neither side of it is safe to show. */
const AMBIGUOUS_USER_INFO = /\/\/[^/?#]*[/?#].*@.*$/s
/** The user info of a URL that lacks its scheme. */
const LEADING_USER_INFO = /^[^/:?#]*:[^/?#]*@/

/** An invalid setting, for its error message. It shows that there is a query, which may be the mistake, but not what the query holds. */
export const masked = (value: string): string =>
  value.replace(AMBIGUOUS_USER_INFO, '//…').replace(USER_INFO, '//').replace(LEADING_USER_INFO, '').replace(/([?#]).+$/s, '$1…')

/** The URL of a live connection, for an error message. Browsers let such a connection send no header, so its path may hold a token too. */
export const withoutPath = (url: string): string => masked(url).replace(/(\/\/[^/?#]*[/?#]).+$/s, '$1…')

/** A value of the wrong type, for an error message. The text of an object can hold anything, so only its class is shown. */
export const describeValue = (value: unknown): string =>
  (Object(value) === value ? Object.prototype.toString.call(value) : withoutSecrets(String(value)))

/** What the application's code has thrown. That can be anything, such as an axios response, which holds the request's credentials. */
export function describeError(error: unknown): string {
  const { message = error, status, statusCode, response, code } = Object(error) as Record<string, unknown>
  const text = describeValue(message)
  // A reason that follows a query is cut off with that query. Most libraries also have it in a property.
  const reason = [status, statusCode, (Object(response) as { status?: unknown }).status, code].map(describeValue).find((value) => REASON.test(value))
  return reason && typeof message === 'string' && hasWord(message, reason) && !hasWord(text, reason) ? `${text}: ${reason}` : text
}

/** An HTTP status, or a system's error code such as ECONNREFUSED. */
const REASON = /^([1-5]\d\d|E[A-Z_]+)$/
const hasWord = (text: string, word: string): boolean => text.split(/\W/).includes(word)
