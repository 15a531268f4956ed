<script setup lang="ts">
import type { Status } from 'glbp-client'
import { reasonOf } from './failures'
import { SLOW_MS, type Served } from './traffic'

defineProps<{
  status: Status
  failure: Served | undefined
  isSlow: boolean
  hints: readonly string[]
  gateways: number
  withNames: (text: string) => string
}>()
</script>

<template>
  <div v-if="status === 'degraded' || status === 'offline'" class="banner" role="alert" data-test="banner">
    <template v-if="status === 'offline'">
      <b>Offline.</b> The browser has no network. The page goes on when the network returns.
    </template>
    <template v-else>
      <b>Degraded.</b> {{ gateways ? 'No gateway is available.' : 'There is no pool yet.' }} The client keeps trying.
      <template v-if="failure?.refusal">{{ withNames(reasonOf(failure)) }}.</template>
      <ul v-if="hints.length"><li v-for="hint in hints" :key="hint">{{ withNames(hint) }}</li></ul>
    </template>
  </div>
  <div v-else-if="failure" class="banner" role="alert" data-test="failure">
    <b>Requests fail:</b> {{ withNames(reasonOf(failure)) }}.
    <template v-if="failure.refusal?.status === 500">Its health checks still pass, so it stays in the pool.</template>
  </div>
  <div v-else-if="isSlow" class="banner" role="alert" data-test="slow">
    <b>Requests are slow:</b> some have been waiting for over {{ SLOW_MS / 1000 }} s.
  </div>
</template>
