<script lang="ts">
  import { blocked } from '../state/blocked.svelte.ts';
  import { view } from '../state/view.svelte.ts';
  import Choice from './Choice.svelte';

  let { key, name }: { key: string; name: string } = $props();
  let isBlocked = $derived(blocked.has(key));

  function change() {
    blocked.set(key, !isBlocked);
    view.dismiss();
  }
</script>

<Choice
  icon="block"
  label="{isBlocked ? 'Unblock' : 'Block'} {name}"
  about="{isBlocked ? 'Shows' : 'Hides'} {name}’s messages. {name} is not notified."
  onclick={change}
/>
