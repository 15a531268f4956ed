<script setup lang="ts">
// A button with the attribute `disabled` would lose the keyboard's focus.
defineProps<{ enabled: boolean }>()
defineEmits<{ press: [] }>()
</script>

<template>
  <button :aria-disabled="!enabled" @click="enabled && $emit('press')"><slot /></button>
</template>
