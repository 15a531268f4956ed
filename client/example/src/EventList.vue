<script setup lang="ts">
import type { Line } from './events'

defineProps<{ lines: readonly Line[]; withNames: (text: string) => string }>()
const time = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium' })
</script>

<template>
  <section class="panel" aria-label="Events">
    <h2>Events</h2>
    <p v-if="!lines.length" class="quiet">Nothing has happened yet.</p>
    <ol class="events" tabindex="0" aria-live="polite">
      <li v-for="line in lines" :key="line.id" :class="line.tone">
        <time :datetime="line.at.toISOString()">{{ time.format(line.at) }}</time>
        <span>{{ withNames(line.text) }}<small v-if="line.times > 1"> × {{ line.times }}</small></span>
      </li>
    </ol>
  </section>
</template>
