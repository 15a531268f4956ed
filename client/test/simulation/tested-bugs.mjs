// Bugs in rules that the simulation's stories do not reach, each with the Vitest tests that must find it. bugs.mjs plants them.
import { fileURLToPath } from 'node:url'
import { startVitest } from 'vitest/node'

const CLIENT = fileURLToPath(new URL('../..', import.meta.url))

/** @typedef {{ file: string, right: string, wrong: string, tests: [file: string, name: string] }} TestedBug */

/** @type {(right: string, wrong: string, name: string, testFile?: string) => TestedBug} */
const inReadmission = (right, wrong, name, testFile = 'choice/readmission') => ({ file: 'choice/readmission.ts', right, wrong, tests: [testFile, name] })

/** @type {(right: string, wrong: string, name: string, testFile: string) => TestedBug} */
const inLoad = (right, wrong, name, testFile) => ({ file: 'gateways/load.ts', right, wrong, tests: [testFile, name] })

/** @type {Record<string, TestedBug>} */
export const TESTED_BUGS = {
  waitTooShort: { file: 'request/waits.ts', right: 'TIMEOUT = 1 / 3', wrong: 'TIMEOUT = 1 / 4', tests: ['request/slow-link', 'of 2 s avoids'] },
  waitTooLong: { file: 'request/waits.ts', right: 'TIMEOUT = 1 / 3', wrong: 'TIMEOUT = 1 / 2', tests: ['request/slow-link', 'of 2 s succeeds'] },
  outrun: { file: 'request/routing.ts', right: 'isOutrun: isGuess', wrong: 'isOutrun: false', tests: ['request/slow-link', 'of 2 s avoids'] },
  writeOrder: { file: 'request/routing.ts', right: 'writeQueue.join(this)', wrong: ';', tests: ['request/slow-link', 'is not overtaken'] },
  laterTimeout: { file: 'request/routing.ts', right: 'writeQueue.expiresAt', wrong: 'this.expiresAt', tests: ['request/slow-link', 'leaves in time'] },
  steadyStatus: { file: 'gateways/monitor.ts', right: 'this.#core.registry.isUploading', wrong: 'true', tests: ['request/slow-link', 'stays degraded'] },
  callerTimeout: { file: 'request/exchange.ts', right: 'if (this.#attempts.length) ', wrong: 'if (false) ', tests: ['request/slow-link', 'stays degraded'] },
  failureInUpload: { file: 'gateways/registry.ts', right: 'if (this.isUploading) return', wrong: '', tests: ['request/slow-link', 'stays ok while an upload'] },
  repeatedFailure: { file: 'gateways/registry.ts', right: 'timedOut || this.#requestFailedAt > -Infinity', wrong: 'timedOut', tests: ['request/slow-link', 'with 503'] },
  replyInUpload: { file: 'gateways/monitor.ts', right: 'this.#core.registry.isUploading', wrong: 'false', tests: ['request/slow-link', 'follows a timeout'] },
  bodySize: { file: 'rules/body.ts', right: '(type === undefined ? undefined : size)', wrong: 'size', tests: ['request/slow-link', 'URLSearchParams'] },
  refusedWrite: { file: 'request/routing.ts', right: 'trust.mayLackGateways', wrong: 'false', tests: ['choice/start', 'their new URLs'] },
  loneRank: { file: 'pool/accept.ts', right: 'outranks(best, rival)', wrong: 'outranks(best, kept)', tests: ['pool/cases', 'lone-agents'] },
  loneSpares: { file: 'pool/follow.ts', right: 'if (this.kept?.lone)', wrong: 'if (false)', tests: ['pool/lone', 'loses no GET'] },
  loneMissedPoll: { file: 'pool/accept.ts', right: 'outranks(rival, best)', wrong: 'false', tests: ['pool/lone', 'a missed poll'] },
  loneDrain: { file: 'gateways/registry.ts', right: ' && !degraded', wrong: '', tests: ['pool/lone', 'that is drained'] },
  loneGrace: { file: 'gateways/registry.ts', right: 'member, this.#env.now())', wrong: 'member, -Infinity)', tests: ['pool/lone', 'a hang of 3 s'] },
  loneSession: { file: 'choice/sessions.ts', right: ' || isOtherLoneHost', wrong: '', tests: ['pool/lone', 'never back'] },
  loneOwnHost: { file: 'choice/sessions.ts', right: ' && pool.avg !== id', wrong: '', tests: ['pool/lone', 'another URL'] },
  loneBeforeCluster: { file: 'pool/accept.ts', right: ' && best.lone', wrong: '', tests: ['pool/lone', "a cluster's newer pool"] },
  timeoutInBytes: { file: 'rules/time-limit.ts', right: 'body.length <=', wrong: 'sized.bytes <=', tests: ['request/body-timeouts', 'Chinese'] },
  overloadCopy: { file: 'choice/ranking.ts', right: '[...tried].some((member) => this.isOverloaded(member))', wrong: 'false', tests: ['choice/overload', 'copies no'] },
  overloadHome: { file: 'choice/ranking.ts', right: 'this.overload.includes(first)', wrong: 'false', tests: ['choice/overload', 'returns'] },
  overloadDrain: { file: 'gateways/member.ts', right: 'this.entry.latency === null', wrong: 'false', tests: ['choice/overload', 'loses its latency'] },
  overloadVerdict: { file: 'choice/ranking.ts', right: 'member.isDown && !isOverloaded', wrong: 'member.isDown', tests: ['choice/overload', 'returns'] },
  overloadDead: { file: 'gateways/monitor.ts', right: 'this.#host.isOverloaded(member)', wrong: 'false', tests: ['choice/overload', 'for dead'] },
  overloadSession: { file: 'client.ts', right: 'this.choice.sessions.followOverload()', wrong: '', tests: ['choice/overload', 'keeps its session'] },
  overloadReturn: { file: 'choice/sessions.ts', right: 'usual?.entry.alive && usual.passesProbes', wrong: 'false', tests: ['choice/overload', 'session back'] },
  overloadLateReturn: { file: 'choice/sessions.ts', right: 'usual.waitRestartedAt', wrong: 'Infinity', tests: ['choice/overload', 'session back'] },
  overloadEarlyReturn: { file: 'choice/sessions.ts', right: 'usual.waitRestartedAt', wrong: '-Infinity', tests: ['choice/overload', 'a deploy has moved'] },
  overloadLive: { file: 'live/connection.ts', right: ' || choice.ranking.isOverloaded(member)', wrong: '', tests: ['choice/overload', 'keeps its live'] },
  queueHome: { file: 'choice/ranking.ts', right: 'this.load.isSiteBusy', wrong: 'false', tests: ['choice/queues', 'returns at once'] },
  queueWeight: { file: 'choice/ranking.ts', right: 'this.#queues.factorOf(member)', wrong: '1', tests: ['choice/queues', 'moves a few'] },
  queueCopy: { file: 'request/exchange.ts', right: 'choice.ranking.patienceMs(member)', wrong: '0', tests: ['choice/queues', 'waits longer'] },
  queueRefusal: { file: 'request/exchange.ts', right: "if (member.outcome === 'refused') return 0", wrong: '', tests: ['choice/queues', 'refuses'] },
  queueTimeout: { file: 'request/exchange.ts', right: '* SHARE_OF_TIMEOUT', wrong: '', tests: ['choice/queues', 'short timeout'] },
  queueBroken: { file: 'choice/ranking.ts', right: ' || this.#core.env.now() - member.ejectedUntil < RETURN_MS', wrong: '', tests: ['choice/queues', 'keeps its delay'] },
  queueCrash: { file: 'choice/ranking.ts', right: 'member.lastRequest?.ok === false', wrong: 'false', tests: ['choice/queues', 'keeps its delay'] },
  queueRetry: { file: 'request/exchange.ts', right: 'this.#copyAt > this.#context.env.now()', wrong: 'false', tests: ['choice/queues', 'still copied'] },
  queueOldPool: { file: 'choice/ranking.ts', right: 'load.observe(measured', wrong: 'load.observe(members', tests: ['choice/queues', 'no longer follows'] },
  readmitNever: { file: 'choice/choose.ts', right: 'if (readmitted && ', wrong: 'if (false && ', tests: ['choice/readmission', 'writes alike'] },
  readmitProbe: { file: 'request/routing.ts', right: 'member === choice.readmission.choice', wrong: 'false', tests: ['choice/readmission', 'writes alike'] },
  readmitKey: { file: 'request/routing.ts', right: 'send(choice.pick(', wrong: 'send(choice.readmission.choice ?? choice.pick(', tests: ['choice/readmission', 'a key'] },
  readmitAbort: { file: 'request/stall.ts', right: ' || this.#isReadmitted', wrong: '', tests: ['choice/readmission', 'is not aborted'] },
  readmitUpload: { file: 'gateways/evidence.ts', right: ' && !duringUpload', wrong: '', tests: ['choice/readmission-rule', 'an upload'] },
  readmitHang: inReadmission(' && !isRequestLate', '', 'as fast as'),
  readmitOldReply: inReadmission('now - at < REPLY_TTL_MS', 'true', '5 s old', 'choice/readmission-rule'),
  readmitFewSlow: inLoad('2 * queued.length > others.length', 'true', 'three are idle', 'choice/readmission'),
  readmitMaintenance: inReadmission(' || !agentMeasuresQueue(gateway, gateways)', '', 'in maintenance'),
  readmitDrained: inReadmission('if (weight > 0) ', '', 'drained'),
  readmitLost: inLoad(' && !isHostLost', '', 'host is lost', 'choice/readmission-rule'),
  readmitBroken: inReadmission(' || this.#ranking.hasFailedRequests(member)', '', 'has failed its request'),
  readmitSessions: inReadmission('!sharedSessions || ', '', 'are separate'),
  readmitMethods: inReadmission('!staysWithOne || ', '', 'it uses'),
  readmitLabels: inReadmission('stayOn || Object.keys(prefer).length || ', '', 'has the option'),
  readmitDeadAfter: inReadmission('trustsHostLoss && ', '', 'deadAfter'),
  readmitNoAgents: inReadmission(' && trust.mayAskAboutStall', '', 'supplies the pool'),
  readmitRepeated: { file: 'choice/choose.ts', right: '!isWrite || staysAtGateway(kind)', wrong: 'true', tests: ['choice/readmission', 'sent twice'] },
  readmitTimeout: inReadmission('limitMs / 2', 'limitMs', 'has the time'),
  readmitTryTimeout: { file: 'request/routing.ts', right: 'timeoutMs, tryTimeoutMs)', wrong: 'timeoutMs)', tests: ['choice/readmission', 'has the time'] },
  readmitOldPool: inReadmission(' || !trust.countsAsEvidence', '', 'no longer follows'),
  readmitOrigin: inReadmission('!isAtOrigin && ', '', 'own origin'),
  readmitFullLink: inReadmission('if (!this.#ranking.wasTimeoutConfirmed) return weights', '', 'no agent confirms'),
  readmitCrash: inLoad(' && !!gateway.lateReply', '', 'hung or crashed', 'gateways/load'),
  readmitForgotten: inLoad('#confirmedAt < TIMEOUT_TTL_MS', '#confirmedAt < Infinity', '10000 ms', 'gateways/load'),
  readmitActive: {
    file: 'choice/choice.ts', right: 'Facts(this.ranking.favourite', wrong: 'Facts(this.readmission.choice ?? this.ranking.favourite', tests: ['choice/readmission', 'own sockets'],
  },
  readmitPick: { file: 'choice/choice.ts', right: '#appFacts(', wrong: '#appFacts(this.readmission.choice ?? ', tests: ['choice/readmission', 'own sockets'] },
  drainedProbed: { file: 'gateways/schedule.ts', right: 'hasUndrained && member.isDrained', wrong: 'false', tests: ['gateways/drained-probes', 'every 30 s'] },
  drainedClosing: { file: 'gateways/member.ts', right: ' || this.isTakenOut', wrong: '', tests: ['gateways/drained-probes', 'shutting down'] },
  drainedQueue: { file: 'gateways/member.ts', right: ' && (this.entry.alive || this.isTakenOut)', wrong: '', tests: ['gateways/drained-probes', 'with a latency'] },
  drainedInUse: { file: 'gateways/schedule.ts', right: ' && ranking.hasWeight(best)', wrong: '', tests: ['gateways/drained-probes', 'another drained one'] },
  drainedOldPool: { file: 'gateways/schedule.ts', right: 'this.#core.trust.countsAsEvidence && ', wrong: '', tests: ['gateways/drained-probes', 'outdated pool'] },
  retryAfterTimeout: { file: 'request/policy.ts', right: ' && fate.mayStillRun', wrong: ' && false', tests: ['request/retried-writes', 'not retried after 504'] },
  retryRefused: { file: 'request/exchange.ts', right: 'this.#isMisleading(winner)', wrong: 'false', tests: ['request/retried-writes', 'rejects after'] },
  retryOutOfRotation: { file: 'request/exchange.ts', right: 'return working ?', wrong: 'return false ?', tests: ['request/retried-writes', 'retried in rotation'] },
  writeOutOfRotation: { file: 'request/routing.ts', right: ' || this.#awaitsRotation(member)', wrong: '', tests: ['request/retried-writes', 'follows a failure'] },
  quarantineSlowAgent: { file: 'pool/quarantine.ts', right: 'await lateResponses', wrong: '', tests: ['pool/quarantine', 'takes 11000 ms'] },
  quarantineSpares: { file: 'gateways/registry.ts', right: '!this.isWithheld(member) && ', wrong: '', tests: ['pool/quarantine', 'fall back'] },
  quarantineSession: { file: 'choice/sessions.ts', right: 'registry.isWithheld(holder)', wrong: 'false', tests: ['pool/quarantine', 'no socket of a session'] },
  startWithTimeout: { file: 'start/warm-start.ts', right: ' || timeoutMs < TIMEOUT_MIN_MS', wrong: '', tests: ['start/warm-start', 'does not stand in'] },
  startAfterTrouble: { file: 'start/warm-start.ts', right: 'origin?.passesProbes && !origin.suspected && origin.successRate === 1', wrong: 'origin', tests: ['start/warm-start', 'avoids the origin'] },
  startAfter500: { file: 'request/transmission.ts', right: 'this.isStandIn && status === 500', wrong: 'false', tests: ['start/warm-start', 'is retried after'] },
  startOnSameHost: { file: 'request/policy.ts', right: ' + Number(beganAtOrigin)', wrong: '', tests: ['start/warm-start', 'two gateways'] },
  startDuringLogin: { file: 'start/warm-start.ts', right: ' || mayBeLoggingIn', wrong: '', tests: ['start/warm-start', 'may set a cookie'] },
  startOfNextPage: { file: 'start/warm-start.ts', right: ' || isTabWarm(env)', wrong: '', tests: ['start/warm-start', 'next page'] },
  cacheAfterWrite: { file: 'start/warm-start.ts', right: 'if (this.#isAllowed) noteWrite', wrong: 'if (false) noteWrite', tests: ['start/warm-start', 'cache'] },
  cacheDuringWrite: { file: 'start/cache.ts', right: 'WRITE_MS = 75_000', wrong: 'WRITE_MS = 0', tests: ['start/warm-start', 'cache'] },
  silentBeforePool: { file: 'gateways/monitor.ts', right: 'return isAlone ?', wrong: 'return false ?', tests: ['start/warm-start', 'hung origin'] },
  writeWithOldPool: { file: 'request/routing.ts', right: ' || this.#awaitsOldPool(member)', wrong: '', tests: ['start/warm-start', 'old pool'] },
  poolForOrigin: { file: 'choice/sessions.ts', right: ' && !isListedOrigin', wrong: '', tests: ['start/warm-start', 'for a pool'] },
  repeatedCheck: { file: 'request/credentials.ts', right: 'this.#proven.has(member) || ', wrong: '', tests: ['start/warm-start', 'repeated check'] },
  saveOvertakes: { file: 'rules/write-order.ts', right: 'other.gateway !== gateway || ', wrong: '', tests: ['rules/write-order', 'hang of 6 s'] },
  saveUndone: { file: 'rules/write-order.ts', right: 'if (mayBeApplied) ', wrong: 'if (false) ', tests: ['rules/write-order', 'older one fails'] },
  burstSerialized: { file: 'choice/choose.ts', right: 'if (preceding) ', wrong: 'if (false) ', tests: ['rules/write-order', 'healthy burst'] },
  refusedWriteIsCurrent: { file: 'rules/written.ts', right: 'status < 400 ||', wrong: 'true ||', tests: ['rules/written', 'has been refused'] },
  drainInStall: { file: 'choice/ranking.ts', right: 'this.#avoidsDrain && ', wrong: 'false && ', tests: ['choice/drains', 'a stall'] },
  quarantineWithoutNetwork: { file: 'pool/quarantine.ts', right: 'if (outage.isCutOff)', wrong: 'if (false)', tests: ['pool/quarantine', 'a laptop'] },
  stopUnstarted: { file: 'client.ts', right: 'this.#starts = Math.max(', wrong: 'if (!this.#starts) return; this.#starts = Math.max(', tests: ['stop', 'ends the probes'] },
}

/**
 * @param {TestedBug} bug
 * @returns {Promise<string | undefined>} the name of a test that fails with the bug.
 */
export async function firstFailure({ file, right, wrong, tests: [testFile, testNamePattern] }) {
  let isPlanted = false
  const transform = (text, path) => {
    if (!path.endsWith(`/src/${file}`) || !text.includes(right)) return undefined
    isPlanted = true
    return text.replace(right, wrong)
  }
  // Vitest takes a failed test for a failure of this process.
  const { exitCode } = process
  // With the cache, a run would get the module of an earlier one, and leave its bug to later tests.
  const options = { root: CLIENT, fsModuleCache: false, watch: false, bail: 1, testNamePattern, reporters: [{}] }
  const vitest = await startVitest([`test/${testFile}.test.ts`], options, { plugins: [{ name: 'bug', enforce: 'pre', transform }] })
  await vitest.close()
  process.exitCode = exitCode
  if (!isPlanted) throw new Error(`${file} no longer contains "${right}": update tested-bugs.mjs`)
  return vitest.state.getTestModules().flatMap(({ children }) => [...children.allTests('failed')])[0]?.fullName
}
