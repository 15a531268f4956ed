<script setup lang="ts">
import { computed, onScopeDispose, ref, watch, type Ref } from 'vue'
import type { Glbp } from 'glbp-client'
import { useGLBP } from 'glbp-client/vue'
import { Cards } from './cards'
import { Control } from './control'
import { Election } from './election'
import type { EventLog } from './events'
import EventList from './EventList.vue'
import { Failures } from './failures'
import FaultPanel from './FaultPanel.vue'
import GatewayCard from './GatewayCard.vue'
import KillPrompt from './KillPrompt.vue'
import OrderStatus from './OrderStatus.vue'
import { readRate } from './settings'
import { SignsOfLife } from './signs-of-life'
import StatusBanner from './StatusBanner.vue'
import { Traffic } from './traffic'
import TrafficStrip from './TrafficStrip.vue'

const { glbp, events, hints, nodes, statusPages, agents } = defineProps<{
  glbp: Glbp
  events: EventLog
  hints: Ref<string[]>
  nodes: Record<string, string>
  statusPages: Record<string, string>
  agents: readonly string[]
}>()

const { gatewayPool, status, activeGateway, fetch } = useGLBP()
const tick = ref(0)
const ticking = setInterval(() => tick.value++, 500)
const signs = new SignsOfLife()
glbp.on('probe', (gateway) => signs.noteProbe(gateway))
const cards = new Cards(glbp, signs, gatewayPool, tick)
const names = Object.keys(nodes)
for (const name of names) cards.learn(nodes[name]!, name)
events.follow(glbp, cards.nameOf)

const election = new Election(agents, events, signs)
// The cards must not lag behind the note that no agent responds.
watch([election.result, election.isSilent], () => tick.value++)
const control = names.length ? new Control(names, events) : undefined
const failures = new Failures(events)
const traffic = new Traffic(fetch, (one) => {
  if (one.url !== undefined && one.node !== undefined) cards.learn(one.url, one.node)
  const gateway = glbp.gateways.find(({ url }) => url === one.url)
  if (gateway) signs.noteServed(gateway)
  failures.note(one)
})
traffic.setRate(readRate((text) => events.add(text, 'bad')))
onScopeDispose(() => {
  clearInterval(ticking)
  traffic.setRate(0)
})
// For the browser's console, and for the tests.
Object.assign(window, { demo: { glbp, traffic, events } })

const failure = computed(() => {
  void tick.value
  const { value } = failures.current
  return traffic.isCurrent ? value : undefined
})
// The client is "ok" as long as some gateway responds, however badly.
const badge = computed(() => {
  void tick.value
  if (status.value !== 'ok') return status.value
  if (failure.value) return 'failing'
  if (traffic.isWaiting) return 'slow'
  return cards.list.value.some(({ isConfirmed }) => isConfirmed) ? 'ok' : 'unknown'
})
const inUse = computed(() => {
  const card = cards.list.value.find(({ url }) => url === activeGateway.value?.url)
  return status.value === 'ok' && card?.alive && card.isConfirmed ? card.name : undefined
})
</script>

<template>
  <header>
    <h1>glbpd</h1>
    <span class="badge" :class="badge" data-test="status">{{ badge }}</span>
  </header>

  <TrafficStrip :traffic :cards="cards.list.value" :in-use :leader="election.result.value?.leader">
    <KillPrompt :control :in-use />
  </TrafficStrip>
  <FaultPanel v-if="control" :control :election :in-use />

  <section aria-label="Gateways">
    <div class="cards">
      <GatewayCard
        v-for="card in cards.list.value" :key="card.url" :card
        :served="traffic.shown.value && (traffic.byUrl.get(card.url) ?? 0)"
        :best="card.name === inUse" :status :role="election.roleOf(card.name)" :is-pool-old="election.isSilent.value"
        :status-page="control?.lacksAgent(card.name) ? undefined : statusPages[card.name]"
        :refusal="failure?.refusal?.url === card.url ? failure.refusal.status : undefined"
      />
    </div>
    <p v-if="election.result.value" class="group quiet">
      Each host runs an agent beside its gateway. The agents elect a <b>leader</b>, which sets the weights.
      If the leader's host fails, the <b>standby</b> takes over.
    </p>
    <p v-else-if="election.isSilent.value" class="group bad" data-test="no-agent">
      No agent responds, so no leader is known. The page goes on with the last list of gateways that it had.
    </p>
  </section>

  <EventList :lines="events.lines.value" :with-names="cards.withNames" />

  <footer>
    Each request goes from this page straight to a gateway, which <code>glbp-client</code> chooses.
    The page is written with <a href="https://vuejs.org">Vue</a>.
  </footer>

  <div class="notices">
    <OrderStatus v-if="control" :control />
    <StatusBanner :status :failure :is-slow="badge === 'slow'" :hints="hints.value" :gateways="gatewayPool.length" :with-names="cards.withNames" />
  </div>
</template>
