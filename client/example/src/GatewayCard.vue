<script setup lang="ts">
import { computed } from 'vue'
import type { Status } from 'glbp-client'
import type { Card } from './cards'
import type { Role } from './election'
import RoleBadge from './RoleBadge.vue'

const { card, status, refusal, isPoolOld } = defineProps<{
  card: Card
  served: number
  best: boolean
  status: Status
  role: Role | undefined
  /** The status with which this gateway is failing the page's requests. */
  refusal: number | undefined
  /** No agent responds. */
  isPoolOld: boolean
  /** Its agent's status page, while that agent runs. */
  statusPage: string | undefined
}>()

const STATES: Record<string, string> = {
  out: 'not in the pool',
  dead: 'down',
}
// If all fail at once, the client blames no gateway, and does not know whether any is well.
const blind = computed(() => status === 'degraded' || status === 'offline' || !card.isConfirmed)
const lost = computed(() => !card.alive)
// The client's own probes may have found a failure first.
const unfetched = computed(() => (lost.value && card.unfetchedState === 'down' ? undefined : card.unfetchedState))
const tone = computed(() => (lost.value ? 'bad' : blind.value || !card.weight || unfetched.value ? 'quiet' : 'good'))
const state = computed(() => (blind.value && !lost.value ? 'unknown' : (STATES[card.state] ?? card.state)))
// In an outage, the client still ranks the gateways, but only to decide which one to try first.
const share = computed(() => (blind.value ? 0 : card.share))
const latency = computed(() => (card.latency === null || blind.value || lost.value ? '–' : `${card.latency < 10 ? card.latency.toFixed(1) : Math.round(card.latency)} ms`))
</script>

<template>
  <article class="card" :class="{ lost }" :style="{ '--colour': card.colour }" :data-gateway="card.name">
    <h2>
      {{ card.name }}
      <RoleBadge :role />
      <span v-if="best && !blind && !lost" class="best" title="this page's requests go there">in use</span>
      <span class="state" :class="tone">{{ state }}</span>
    </h2>
    <p class="url">
      {{ card.url.replace(/^https?:\/\//, '') }}
      <a v-if="statusPage" :href="statusPage" target="_blank" :aria-label="`status page of ${card.name}`">status page</a>
    </p>
    <dl>
      <div :class="{ old: isPoolOld }"><dt>slot</dt><dd>{{ card.slot ?? '–' }}</dd></div>
      <div :class="{ old: isPoolOld }"><dt>{{ isPoolOld ? 'last weight' : 'weight' }}</dt><dd>{{ card.weight }}</dd></div>
      <div><dt>latency</dt><dd>{{ latency }}</dd></div>
      <div><dt>served</dt><dd>{{ served }}</dd></div>
    </dl>
    <div class="share" title="Each page stays with one gateway. Over many pages, the shares follow weight / latency.">
      <p>
        <span><b data-test="share">{{ Math.round(100 * share) }} %</b> of pages</span>
        <span v-if="card.ejectedMs && !blind && !lost" class="bad" data-test="ejected">after errors, ejected for {{ Math.ceil(card.ejectedMs / 1000) }} s</span>
        <span v-else-if="refusal" class="bad" data-test="refusal">requests fail with {{ refusal }}</span>
        <span v-else-if="share > 0 && card.state === 'draining'" class="quiet">no other gateway is left</span>
        <span v-else-if="share > 0 && card.latencyFactor < 1" class="bad">high latency: weight × {{ card.latencyFactor.toFixed(2) }}</span>
      </p>
      <div class="bar" aria-hidden="true"><div :style="{ width: `${100 * share}%` }" /></div>
    </div>
    <p v-if="unfetched" class="unfetched" data-test="unfetched">
      The agents now list it as <b>{{ unfetched }}</b>. This page has not yet fetched the new pool.
    </p>
  </article>
</template>
