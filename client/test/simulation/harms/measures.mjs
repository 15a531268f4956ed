// The terms that the harms share.

/** An amount is much more if it is this many times the other build's, plus some slack. */
const MUCH = 1.5
const SLACK_MS = 1000

export const isMuchMore = (amount, otherAmount, slack) => amount > MUCH * otherAmount + slack
export const isMuchLonger = (ms, otherMs) => isMuchMore(ms, otherMs, SLACK_MS)

/** A request that has not settled has neither failed nor succeeded. */
export const hasFailed = ({ error, status }) => !!error || status >= 500
export const hasSucceeded = ({ status }) => status === 200

export const isWrite = ({ method }) => method !== 'GET'
export const earlierInTab = (request, { requests }) => requests.slice(0, requests.indexOf(request)).filter(({ tab }) => tab === request.tab)

/** The earlier writes of its tab that left after a request. The network can reorder any two, so only that order is the client's doing. */
export const overtakenBy = (request, history) => earlierInTab(request, history)
  .filter((other) => isWrite(other) && other.attempts[0]?.firstTurn > request.attempts[0]?.firstTurn)
