<script setup lang="ts">
import { computed } from 'vue'
import type { Status } from 'glbp-client'
import type { Card } from './cards'

const { card, status } = defineProps<{ card: Card; served: number; best: boolean; status: Status }>()

const STATES: Record<string, string> = {
  out: 'not in the pool',
  dead: 'no response',
}
// If all fail at once, the client blames no gateway, and does not know whether any is well.
const blind = computed(() => status === 'degraded' || status === 'offline')
const lost = computed(() => !card.alive)
const tone = computed(() => (lost.value ? 'bad' : blind.value || !card.weight ? 'quiet' : 'good'))
const state = computed(() => (blind.value && !lost.value ? 'unknown' : (STATES[card.state] ?? card.state)))
const latency = computed(() => (card.latency === null ? '–' : `${card.latency < 10 ? card.latency.toFixed(1) : Math.round(card.latency)} ms`))
</script>

<template>
  <article class="card" :class="{ lost }" :style="{ '--colour': card.colour }" :data-gateway="card.name">
    <h2>
      {{ card.name }}
      <span v-if="best && tone === 'good'" class="best" title="this page's requests go there">in use</span>
      <span class="state" :class="tone">{{ state }}</span>
    </h2>
    <p class="url">{{ card.url.replace(/^https?:\/\//, '') }}</p>
    <dl>
      <div><dt>slot</dt><dd>{{ card.slot ?? '–' }}</dd></div>
      <div><dt>weight</dt><dd>{{ card.weight }}</dd></div>
      <div><dt>latency</dt><dd>{{ latency }}</dd></div>
      <div><dt>served</dt><dd>{{ served }}</dd></div>
    </dl>
    <div class="share" title="Each page stays with one gateway. Over many pages, the shares follow weight / latency.">
      <p>
        <span><b data-test="share">{{ Math.round(100 * card.share) }} %</b> of pages</span>
        <span v-if="card.ejectedMs" class="bad" data-test="ejected">requests fail: ejected for {{ Math.ceil(card.ejectedMs / 1000) }} s</span>
        <span v-else-if="card.share > 0 && card.latencyFactor < 1" class="bad">high latency: weight × {{ card.latencyFactor.toFixed(2) }}</span>
      </p>
      <div class="bar" aria-hidden="true"><div :style="{ width: `${100 * card.share}%` }" /></div>
    </div>
  </article>
</template>
