<script setup lang="ts">
import { busy, order } from './control'

/** `nodes` are those that the page's server controls. Outside of deploy/demo there are none. */
defineProps<{ nodes: string[]; inUse: string | undefined; anyDown: boolean }>()
</script>

<template>
  <div class="prompt">
    <p>{{ nodes.length ? 'Kill' : 'Stop' }} the gateway in use, and watch this page's requests move to another one.</p>
    <template v-if="nodes.length">
      <button v-if="anyDown" class="mend" :disabled="busy" @click="order(nodes, 'mend')">Restore all</button>
      <button class="primary" :disabled="busy || !inUse" @click="inUse && order([inUse], 'kill')">Kill the gateway in use</button>
    </template>
  </div>
</template>
