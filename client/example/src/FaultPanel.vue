<script setup lang="ts">
import { ACTIONS, busy, MEND, order, rollingRestart } from './control'

defineProps<{ nodes: string[]; inUse: string | undefined; isWhole: () => boolean }>()
</script>

<template>
  <details class="panel faults">
    <summary>More faults</summary>
    <div v-for="node in nodes" :key="node" role="group" :aria-label="node">
      <p><b>{{ node }}</b> <span v-if="node === inUse" class="quiet">in use</span></p>
      <button v-for="{ what, label, title } in ACTIONS" :key="what" :title :disabled="busy" @click="order([node], what)">{{ label }}</button>
      <button class="mend" :title="MEND.title" :disabled="busy" @click="order([node], MEND.what)">{{ MEND.label }}</button>
    </div>
    <div role="group" aria-label="all">
      <p><b>all</b></p>
      <button :disabled="busy" @click="rollingRestart(nodes, isWhole)">Rolling restart</button>
      <button :disabled="busy" @click="order(nodes, 'off')">All off</button>
      <button class="mend" :disabled="busy" @click="order(nodes, MEND.what)">Restore all</button>
    </div>
  </details>
</template>
