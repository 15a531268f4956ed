<script setup lang="ts">
// A button with the attribute `disabled` would lose the keyboard's focus.
// An order can end before the second click of a double click, or while Enter is held. That would then kill the next gateway in use.
defineProps<{ enabled: boolean }>()
defineEmits<{ press: [] }>()
</script>

<template>
  <button
    :aria-disabled="!enabled" @click="enabled && $event.detail < 2 && $emit('press')"
    @keydown.enter="$event.repeat && $event.preventDefault()"
  ><slot /></button>
</template>
