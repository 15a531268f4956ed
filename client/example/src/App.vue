<script setup lang="ts">
import { computed, onScopeDispose, ref, type Ref } from 'vue'
import type { Glbp } from 'glbp-client'
import { useGLBP } from 'glbp-client/vue'
import { Cards } from './cards'
import { busy, complaint, order, rollingRestart } from './control'
import type { EventLog } from './events'
import EventList from './EventList.vue'
import GatewayCard from './GatewayCard.vue'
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
const best = computed(() => activeGateway.value && cards.nameOf(activeGateway.value.url))
const isWhole = () => aliveCount.value === names.length
</script>

<template>
  <header>
    <h1>glbpd</h1>
    <p v-if="pool?.group" class="group">
      group <b>{{ pool.group }}</b> · leader (AVG) <b>{{ pool.avg }}</b> · standby <b>{{ pool.standby || 'none' }}</b>
      <span class="quiet wide"> · term {{ pool.term }} · version {{ pool.version }}</span>
    </p>
    <p v-else class="group">no agent has responded yet: the static list is in use</p>
    <span class="badge" :class="status" data-test="status">{{ status }}</span>
  </header>

  <StatusBanner :status :hints="hints.value" :gateways="gatewayPool.length" />

  <section aria-label="Gateways">
    <div class="cards">
      <GatewayCard
        v-for="card in cards.list.value" :key="card.url" :card
        :served="traffic.shown.value && (traffic.byUrl.get(card.url) ?? 0)"
        :best="card.name === best" :status :controlled="card.name in nodes"
      />
    </div>
    <p v-if="names.length" class="all">
      <button :disabled="busy" @click="rollingRestart(names, isWhole)">Rolling restart</button>
      <button :disabled="busy" @click="order(names, 'off')">All off</button>
      <button :disabled="busy" @click="order(names, 'mend')">Restore all</button>
      <span v-if="complaint" class="complaint" role="alert">{{ complaint }}</span>
    </p>
  </section>

  <TrafficStrip :traffic :cards="cards.list.value" />
  <EventList :lines="events.lines.value" />

  <footer>
    Each request goes from this page straight to a gateway; <a href="https://vuejs.org">Vue</a> and
    <code>glbp-client</code> choose which.
  </footer>
</template>
