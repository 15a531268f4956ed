// The status page's timeline: one lane per gateway. page.c embeds this file in the page's script.
/* global el, ms, time, show */

/**
 * @typedef {{ at: number, event?: string, text: string, node?: string, other?: string, reason?: string,
 *   cause?: string, command?: string, condition?: string, routine?: boolean,
 *   from?: string | number, to?: string | number, check?: string, up?: boolean }} AgentEvent
 * @typedef {{ name: string, avg: string, hold_ms: number, gateways: { node: string, state: string }[],
 *   members: { node: string, alive: boolean, resigned: boolean }[] }} Group
 * @typedef {'role' | 'state' | 'contact' | 'mark'} Track
 * @typedef {{ node: string, track: Track, kind: string, from: number, to?: number, cause: string, beganEarlier?: boolean }} Span
 * @typedef {{ from: number, to: number }} Range
 */

const SPAN_NAMES = {
  leader: 'leader', rival: 'second leader', active: 'active', suspect: 'suspect', draining: 'draining', down: 'down',
  removed: 'not in the pool', lost: 'agent silent', stopped: 'agent shut down', oneway: 'one-way link', mark: 'event',
}
const BEFORE_EVENTS = 'since before the first event'
const BEFORE_JOINING = 'since before this agent joined'
const MARKED_EVENTS = ['command', 'start', 'unclean_exit', 'stall', 'member_back', 'member_restarted', 'peer_weight', 'url']
/** An event explains a change if it is at most this far from it. */
const CAUSE_MS = 3000
const ZOOM_FACTOR = 4

/**
 * The events in which the agent only caught up after its start: the leader that it found, and the differences between its state
 * file and its first pool. Their times are not those of the changes.
 * @param {Group} group @param {AgentEvent[]} events oldest first @param {string} self this agent's node
 * @returns {Set<AgentEvent>}
 */
function catchUpEvents(group, events, self) {
  // Only the first leader after a start has no predecessor.
  const index = events.findIndex(({ event, other }) => event === 'avg' && !other)
  if (index < 0) return new Set()
  const leader = events[index]
  const sawElection = leader.node === self || events.slice(0, index).some(({ reason }) => reason === 'no_avg')
  // The events of one pool have the same time. If the first pool differs in nothing, it has none.
  const changes = events.slice(index).filter(({ event, at }) => /^gateway/.test(event) && at - leader.at <= group.hold_ms)
  const firstPool = changes.filter(({ at }) => at === changes[0].at)
  const isNews = ({ event, node, reason }) => (sawElection && event === 'gateway_new') ||
    // The start itself changes the agent's own gateway. Only these reasons concern the agent's previous run.
    (node === self && !['left', 'silent', 'no_answer'].includes(reason))
  return new Set([...sawElection ? [] : [leader], ...firstPool.filter((event) => !isNews(event))])
}

/** Replays a group's events into spans. Each track of a node has at most one open span. */
class Lanes {
  /** @param {Group} group @param {AgentEvent[]} events oldest first @param {string} self this agent's node */
  constructor(group, events, self) {
    Object.assign(this, { group, events, self, caughtUp: catchUpEvents(group, events, self) })
    /** @type {Span[]} */
    this.spans = []
    this.seed()
    for (const event of events) this.apply(event)
  }

  /** @type {(node: string, track: Track) => Span | undefined} */
  open(node, track) {
    return this.spans.findLast((span) => span.node === node && span.track === track && span.to == null)
  }

  /** @type {(node: string, track: Track, at: number, kind?: string) => void} With `kind`, closes only a span of that kind. */
  close(node, track, at, kind) {
    const span = this.open(node, track)
    if (span && (!kind || span.kind === kind)) span.to = at
  }

  /** @type {(node: string, track: Track, kind: string, at: number, cause: string) => void} */
  begin(node, track, kind, at, cause) {
    this.close(node, track, at)
    this.spans.push({ node, track, kind, from: at, cause })
  }

  /** @type {(node: string, track: Track, kind: string, at: number, cause: string) => void} A span whose beginning the events lack. */
  find(node, track, kind, at, cause) {
    this.begin(node, track, kind, at, cause)
    this.spans.at(-1).beganEarlier = true
  }

  /** The state at the first event is what the first change started from or, without a change, the current state. */
  seed() {
    const { group, events } = this
    const first = (pattern, node) => events.find((event) => pattern.test(event.event) && (!node || event.node === node))
    const seed = (node, track, kind) => node && kind && this.find(node, track, kind, events[0].at, BEFORE_EVENTS)
    // A change right after the start corrects the state file, whose state may have ended long ago.
    const isCorrection = (change) => this.caughtUp.has(change) ||
      (change.node === this.self && change.at - first(/^start$/)?.at <= group.hold_ms)
    const election = first(/^avg$/)
    seed(election ? election.other : group.avg, 'role', 'leader')
    for (const node of new Set([...group.gateways, ...events].map(({ node }) => node))) {
      const change = first(/^gateway/, node)
      if (!change) seed(node, 'state', group.gateways.find((gateway) => gateway.node === node)?.state)
      else if (change.event === 'gateway' && !isCorrection(change)) seed(node, 'state', change.from)
    }
    for (const { node, alive, resigned } of group.members) {
      const change = first(/^member/, node)
      if (change ? change.event === 'member_back' : !alive) seed(node, 'contact', resigned ? 'stopped' : 'lost')
    }
  }

  /** @type {(change: AgentEvent, matches: (event: AgentEvent) => unknown) => AgentEvent | undefined} */
  nearest({ at }, matches) {
    const distance = (event) => Math.abs(event.at - at)
    return this.events.filter((event) => distance(event) <= CAUSE_MS && matches(event)).sort((a, b) => distance(a) - distance(b))[0]
  }

  /** @type {(change: AgentEvent) => string} */
  leaderCause(change) {
    const { node, other } = change
    const own = [node, other].includes(this.self) &&
      this.nearest(change, ({ event, from, to }) => event === 'state' && (node === this.self ? to : from) === 'Active')
    if (own && node === this.self && own.reason !== 'elected') return `took over from ${own.node}: ${own.cause}`
    // This agent stepped down. Its reason appears in the successor's lane, where "this node" would mean the successor.
    if (own && node !== this.self) return `took over from ${other}: ${own.cause.replace('this node', other)}`
    if (!other) return 'elected'
    if (other === node) return 'leads again'
    const trigger = this.nearest(change, (event) => event.node === other &&
      (/^(member_(lost|resigned|restarted)|oneway)$/.test(event.event) || event.to === 'draining'))
    return `took over from ${other}${trigger ? `: ${trigger.text}` : ''}`
  }

  /** @type {(change: AgentEvent) => string} Only the local gateway's checks and commands are known in detail. */
  stateCause(change) {
    const { node, from, to, reason } = change
    if (reason && reason !== 'said') return change.cause
    // A drained gateway that restarts goes from `down` to `draining`. That is a recovery, not a new drain.
    const drains = ![from, to].includes('down') && [from, to].includes('draining')
    const improves = drains ? to !== 'draining' : to !== 'down'
    const command = drains ? improves ? 'undrain' : 'drain' : 'weight'
    const check = () => this.nearest(change, ({ up, routine }) => up === improves && !routine)
    const manual = () => this.nearest(change, (event) => event.command === command)
    const local = node === this.self && (drains ? manual() ?? check() : check() ?? manual())
    if (local) return local.text
    if (drains) return to === 'draining' ? 'drained on its host' : 'its drain ended'
    if (change.event === 'gateway_new') return 'joined the pool'
    return `its agent reports it ${to === 'down' ? 'unhealthy or at weight 0' : 'healthy'}`
  }

  /** @type {(event: AgentEvent) => void} */
  apply(event) {
    const { at, text, node = this.self, condition } = event
    const warning = { second_leader: ['role', 'rival'], peer_indirect: ['contact', 'oneway'] }[condition]
    if (MARKED_EVENTS.includes(event.event)) this.spans.push({ node, track: 'mark', kind: 'mark', from: at, to: at, cause: text })
    if (this.caughtUp.has(event)) {
      const [track, kind] = { avg: ['role', 'leader'], gateway_left: ['state', 'removed'] }[event.event] ?? ['state', event.to]
      return this.find(node, track, kind, at, BEFORE_JOINING)
    }
    switch (event.event) {
      case 'avg':
        // Only this agent was without a leader, for example while it was frozen.
        if (event.other === node && this.open(node, 'role')?.kind === 'leader') return
        this.close(event.other, 'role', at, 'leader')
        return this.begin(node, 'role', 'leader', at, this.leaderCause(event))
      case 'state':
        return event.from === 'Active' ? this.close(this.self, 'role', at) : undefined
      case 'gateway':
      case 'gateway_new':
        return this.begin(node, 'state', event.to, at, this.stateCause(event))
      case 'gateway_left':
        return this.begin(node, 'state', 'removed', at, event.cause ?? '')
      case 'member_lost':
      case 'member_resigned':
        this.close(node, 'role', at)
        return this.begin(node, 'contact', event.event === 'member_lost' ? 'lost' : 'stopped', at, text)
      case 'member_back':
      case 'member_joined':
        return this.close(node, 'contact', at)
      case 'oneway':
        return event.to ? this.begin(node, 'contact', 'oneway', at, text) : this.close(node, 'contact', at, 'oneway')
      case 'warning':
        return warning && this.begin(node, ...warning, at, text)
      case 'warning_cleared':
        return warning && this.close(node, warning[0], at, warning[1])
    }
  }
}

// ---- Drawing ------------------------------------------------------------------------------------

/** @type {Map<string, { selected?: string, zoom: number }>} What the user chose, by group name. */
const choices = new Map()

/** @type {(span: Span) => string} Marks can share their time. */
const spanKey = ({ node, kind, from, cause }) => `${node} ${kind} ${from} ${kind === 'mark' ? cause : ''}`

/** @type {(span: Span, now: number) => string} */
function describeSpan({ node, kind, from, to, cause, beganEarlier }, now) {
  if (kind === 'mark') return `${node} at ${time(from)}: ${cause}`
  const [start, duration] = [time(from), ms((to ?? now) - from)]
  const period = beganEarlier ? `from before ${start}, for at least ${duration}` : `from ${start}, for ${duration}`
  return `${node} ${SPAN_NAMES[kind]} ${period}${to == null ? ' so far' : ''}: ${cause}`
}

/** @type {(spans: Span[], selected?: string) => { earlier?: string, later?: string }} Without a selection, `earlier` is the newest span. */
function neighbours(spans, selected) {
  const keys = [...new Set(spans.toSorted((a, b) => a.from - b.from).map(spanKey))]
  const index = keys.includes(selected) ? keys.indexOf(selected) : keys.length
  return { earlier: keys[index - 1], later: keys[index + 1] }
}

/** @type {(all: Range, zoom: number, focus: number) => Range} The part of `all` around `focus`. */
function zoomed(all, zoom, focus) {
  const length = (all.to - all.from) / ZOOM_FACTOR ** zoom
  const from = Math.max(all.from, Math.min(focus - length / 2, all.to - length))
  return { from, to: from + length }
}

/** @type {(span: Span, range: Range, now: number, selected: boolean) => HTMLElement | null} */
function spanView(span, range, now, selected) {
  const percent = (at) => 100 * (at - range.from) / (range.to - range.from)
  const [left, right] = [Math.max(percent(span.from), 0), Math.min(percent(span.to ?? now), 100)]
  if (right < left) return null
  const title = describeSpan(span, now)
  // Short spans have a minimum width, and lie above long and healthy ones so that they stay visible.
  const layer = span.kind === 'active' ? 0 : 101 - Math.round(right - left)
  const style = `left:${left.toFixed(2)}%;width:${(right - left).toFixed(2)}%;z-index:${layer}`
  return el('button', { class: `${span.track} ${span.kind}`, style, title, 'aria-label': title, 'aria-pressed': selected, 'data-span': spanKey(span) },
    span.kind !== 'mark' && [el('span', {}, SPAN_NAMES[span.kind]), span.cause && el('span', {}, `: ${span.cause}`)])
}

/** @type {(group: Group, events: AgentEvent[], self: string, statusTime: number) => HTMLElement} */
function timelineView(group, events, self, statusTime) { // eslint-disable-line @typescript-eslint/no-unused-vars -- page_end.html calls it
  if (events.length === 0) return el('section', {}, el('h3', {}, 'Timeline'), el('small', {}, 'The agent keeps no events of this group.'))
  const { spans } = new Lanes(group, events, self)
  const times = [statusTime, ...events.map(({ at }) => at)] // unordered if the clock was set back
  const now = Math.max(...times) + 1
  const { selected, zoom = 0 } = choices.get(group.name) ?? {}
  const chosen = spans.find((span) => spanKey(span) === selected)
  const range = zoomed({ from: Math.min(...times), to: now }, zoom, chosen?.from ?? now)
  const lane = (node) => [el('b', {}, node),
    el('div', { class: `lane${range.from <= events[0].at ? ' begins' : ''}`, role: 'group', 'aria-label': node },
      spans.filter((span) => span.node === node).map((span) => spanView(span, range, now, span === chosen)))]
  const zoomButton = (text, level, enabled) => el('button', { 'data-zoom': level, disabled: enabled ? null : '' }, text)
  // A short bar is too narrow for a finger, and marks can hide each other.
  const stepButton = (text, key) => el('button', { 'data-span': key, disabled: key ? null : '' }, text)
  const { earlier, later } = neighbours(spans, selected)
  const started = events.some(({ event }) => event === 'start')
  return el('section', { class: 'timeline', 'data-group': group.name },
    el('header', {}, el('h3', {}, `Timeline, as seen by ${self}`),
      el('span', { class: 'controls' }, stepButton('Earlier', earlier), stepButton('Later', later),
        zoomButton('Zoom in', zoom + 1, range.to - range.from > 1000), zoomButton('Zoom out', zoom - 1, zoom > 0))),
    el('small', {}, `Events begin at the dashed line, ${time(events[0].at)}${started ? ', when this agent started' : '; older ones are only in the log'}.`),
    el('div', { class: 'lanes' }, [...new Set(spans.map(({ node }) => node))].sort().flatMap(lane),
      el('div', { class: 'axis' }, [0, .5, 1].map((part) => el('small', {}, time(range.from + part * (range.to - range.from)))))),
    el('ul', { class: 'legend' }, Object.entries(SPAN_NAMES).filter(([kind]) => spans.some((span) => span.kind === kind))
      .map(([kind, name]) => el('li', {}, el('i', { class: kind }), name))),
    el('p', { class: chosen ? 'detail' : 'detail dim' }, chosen ? describeSpan(chosen, now) : 'Each bar says why it began. Select one, or press Earlier, to see its times and cause, or to zoom in on it.'))
}

document.addEventListener('click', ({ target }) => {
  const name = target.closest('.timeline')?.dataset.group
  if (name == null || target.nodeName !== 'BUTTON') return
  const before = choices.get(name)
  choices.set(name, { selected: target.dataset.span ?? before?.selected, zoom: Number(target.dataset.zoom ?? before?.zoom ?? 0) })
  show()
})
