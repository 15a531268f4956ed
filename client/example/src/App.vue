<script setup lang="ts">
import { computed, onScopeDispose, ref, type Ref } from 'vue'
import type { Glbp } from 'glbp-client'
import { useGLBP } from 'glbp-client/vue'
import { Cards } from './cards'
import { complaint } from './control'
import type { EventLog } from './events'
import EventList from './EventList.vue'
import FaultPanel from './FaultPanel.vue'
import GatewayCard from './GatewayCard.vue'
import KillPrompt from './KillPrompt.vue'
import StatusBanner from './StatusBanner.vue'
import { Traffic } from './traffic'
import TrafficStrip from './TrafficStrip.vue'

const { glbp, events, hints, nodes } = defineProps<{
  glbp: Glbp
  events: EventLog
  hints: Ref<string[]>
  nodes: Record<string, string>
}>()

const { gatewayPool, status, aliveCount, activeGateway, fetch } = useGLBP()
const tick = ref(0)
const ticking = setInterval(() => tick.value++, 500)
const cards = new Cards(glbp, gatewayPool, tick)
const names = Object.keys(nodes)
for (const name of names) cards.learn(nodes[name]!, name)
events.follow(glbp, cards.nameOf)

const traffic = new Traffic(fetch, ({ url, node }) => {
  if (url !== undefined && node !== undefined) cards.learn(url, node)
})
traffic.setRate(Number(new URLSearchParams(location.search).get('rate') ?? 20))
onScopeDispose(() => {
  clearInterval(ticking)
  traffic.setRate(0)
})
// For the browser's console, and for the tests.
Object.assign(window, { demo: { glbp, traffic, events } })

const pool = computed(() => {
  void gatewayPool.value
  return glbp.pool
})
const inUse = computed(() => {
  const card = cards.list.value.find(({ url }) => url === activeGateway.value?.url)
  return status.value === 'ok' && card?.alive ? card.name : undefined
})
const anyDown = computed(() => status.value === 'degraded' || cards.list.value.some(({ alive }) => !alive))
const isWhole = () => aliveCount.value === names.length
</script>

<template>
  <header>
    <h1>glbpd</h1>
    <span class="badge" :class="status" data-test="status">{{ status }}</span>
  </header>

  <TrafficStrip :traffic :cards="cards.list.value" :in-use>
    <KillPrompt :nodes="names" :in-use :any-down />
    <p v-if="complaint" class="bad" role="alert">{{ complaint }}</p>
  </TrafficStrip>
  <StatusBanner :status :hints="hints.value" :gateways="gatewayPool.length" />
  <FaultPanel v-if="names.length" :nodes="names" :in-use :is-whole />

  <section aria-label="Gateways">
    <div class="cards">
      <GatewayCard
        v-for="card in cards.list.value" :key="card.url" :card
        :served="traffic.shown.value && (traffic.byUrl.get(card.url) ?? 0)"
        :best="card.name === inUse" :status
      />
    </div>
    <p v-if="pool?.group" class="group">
      group <b>{{ pool.group }}</b> · leader (AVG) <b>{{ pool.avg }}</b> · standby <b>{{ pool.standby || 'none' }}</b>
      <span class="quiet wide"> · term {{ pool.term }} · version {{ pool.version }}</span>
    </p>
    <p v-else class="group">no agent has responded yet: the static list is in use</p>
  </section>

  <EventList :lines="events.lines.value" />

  <footer>
    Each request goes from this page straight to a gateway; <a href="https://vuejs.org">Vue</a> and
    <code>glbp-client</code> choose which.
  </footer>
</template>
