<script setup lang="ts">
import type { Control } from './control'

const { control } = defineProps<{ control: Control }>()
const { running, complaint, isServerLost } = control
</script>

<template>
  <p class="order" role="status">{{ running && `Running: ${running} …` }}</p>
  <p v-if="isServerLost" class="banner" role="alert" data-test="complaint">
    <b>The demo does not respond,</b> so the buttons are disabled. If you have quit it, run <code>deploy/demo</code> again.
  </p>
  <p v-else-if="complaint" class="banner" role="alert" data-test="complaint">{{ complaint }}</p>
</template>
