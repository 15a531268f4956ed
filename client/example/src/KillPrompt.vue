<script setup lang="ts">
import { KILL, RESTORE } from './actions'
import type { Control } from './control'
import OrderButton from './OrderButton.vue'

/** Outside of deploy/demo there is no `control`. */
defineProps<{ control: Control | undefined; inUse: string | undefined }>()
</script>

<template>
  <div class="prompt">
    <p>{{ control ? 'Kill' : 'Stop' }} the gateway in use, and watch this page's requests move to another one.</p>
    <template v-if="control">
      <!-- It stays once it has appeared, so that it keeps the keyboard's focus. -->
      <OrderButton
        v-if="control.hasSeenFault.value" class="mend"
        :enabled="control.can(RESTORE, control.nodes)" @press="control.order(RESTORE, control.nodes)"
      >Restore all</OrderButton>
      <OrderButton class="primary" :enabled="!!inUse && control.can(KILL, [inUse])" @press="control.order(KILL, [inUse!])">Kill the gateway in use</OrderButton>
    </template>
  </div>
</template>
