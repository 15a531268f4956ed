<script setup lang="ts">
import { onMounted, onScopeDispose, ref, useTemplateRef, watch } from 'vue'
import type { Card } from './cards'
import { updateOutages, type Outage } from './outages'
import { drawStrip, secondsIn } from './strip'
import type { Traffic } from './traffic'

const { traffic, cards } = defineProps<{ traffic: Traffic; cards: Card[]; inUse: string | undefined; leader: string | undefined }>()
const canvas = useTemplateRef('canvas')
const seconds = ref(30)
const RATES = [0, 5, 20, 50]
const { shown: counts, perSecond } = traffic

let outages: Outage[] = []
watch(() => cards, () => (outages = updateOutages(outages, cards, performance.now())), { immediate: true })

// Who asked for less motion gets a strip that moves once a second; nobody needs more than 20 pictures of it.
const still = matchMedia('(prefers-reduced-motion: reduce)')
let timer: ReturnType<typeof setTimeout>
function draw(): void {
  timer = setTimeout(draw, still.matches ? 1000 : 50)
  if (!canvas.value || document.hidden) return
  seconds.value = secondsIn(canvas.value.clientWidth)
  drawStrip(canvas.value, traffic.served, cards, outages)
}
onMounted(draw)
onScopeDispose(() => clearTimeout(timer))
</script>

<template>
  <section class="panel" aria-label="Requests">
    <slot />
    <div class="strip">
      <ul aria-hidden="true">
        <li v-for="card in cards" :key="card.url" :style="{ '--colour': card.colour }">
          {{ card.name }}
          <small v-if="card.name === leader"><b>leader</b></small>
          <small v-if="card.name === inUse">in use</small>
        </li>
      </ul>
      <canvas ref="canvas" role="img" :aria-label="`who served each request of the last ${seconds} s`" :style="{ '--lanes': cards.length }" />
    </div>
    <p class="axis quiet"><span>{{ seconds }} s ago</span><span>each mark is a request<span class="wide">, as long as it took</span></span><span>now</span></p>
    <div class="totals">
      <dl class="counts">
        <div><dt>succeeded</dt><dd>{{ counts.done - counts.failed }}</dd></div>
        <div :class="{ bad: counts.failed }"><dt>failed</dt><dd data-test="failed">{{ counts.failed }}</dd></div>
        <div><dt>over 2.5 s</dt><dd>{{ counts.slow }}</dd></div>
        <div><dt>slowest</dt><dd>{{ Math.round(counts.slowest) }} ms</dd></div>
      </dl>
      <label class="rate">
        <select
          :value="perSecond" aria-label="requests per second"
          @change="traffic.setRate(Number(($event.target as HTMLSelectElement).value))"
        >
          <option v-for="rate in RATES" :key="rate" :value="rate">{{ rate }}</option>
          <option v-if="!RATES.includes(perSecond)" :value="perSecond">{{ perSecond }}</option>
        </select>
        requests per second
      </label>
    </div>
  </section>
</template>
