<script setup lang="ts">
import { FAULTS, POWER_OFF, RESTORE } from './actions'
import type { Control } from './control'
import type { Election } from './election'
import OrderButton from './OrderButton.vue'
import RoleBadge from './RoleBadge.vue'

defineProps<{ control: Control; election: Election; inUse: string | undefined }>()
</script>

<template>
  <details class="panel faults">
    <summary>More faults <span class="quiet">· power off the leader to see an election</span></summary>
    <div v-for="node in control.nodes" :key="node" role="group" :aria-label="node">
      <p><b>{{ node }}</b> <RoleBadge :role="election.roleOf(node)" /> <span v-if="node === inUse" class="quiet">in use</span></p>
      <OrderButton
        v-for="action in [...FAULTS, RESTORE]" :key="action.what" :title="action.title"
        :class="{ mend: action === RESTORE, applied: control.has(node, action) }"
        :enabled="control.can(action, [node])" @press="control.order(action, [node])"
      >{{ action.label }}</OrderButton>
    </div>
    <div role="group" aria-label="all">
      <p><b>all</b></p>
      <OrderButton title="restarts the hosts one by one; needs hosts without faults" :enabled="control.canRestart" @press="control.rollingRestart()">Rolling restart</OrderButton>
      <OrderButton :enabled="control.can(POWER_OFF, control.nodes)" @press="control.order(POWER_OFF, control.nodes)">All off</OrderButton>
      <OrderButton class="mend" :enabled="control.can(RESTORE, control.nodes)" @press="control.order(RESTORE, control.nodes)">Restore all</OrderButton>
    </div>
  </details>
</template>
