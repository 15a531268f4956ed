<script setup lang="ts">
import type { Role } from './election'

defineProps<{ role: Role | undefined }>()
const TITLES = { leader: "this host's agent sets the weights; glbpd's log calls it the AVG", standby: "this host's agent will be the next leader" }
</script>

<template>
  <span v-if="role" class="role" :class="role" :title="TITLES[role]">{{ role }}</span>
</template>
