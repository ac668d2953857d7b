<script lang="ts">
  import type { PinCheck } from 'outvote-client/core';
  import type { Json } from 'outvote-client/encoding';
  import { successionIn } from '../lib/committee/successor.ts';
  import IdentityWarning from './IdentityWarning.svelte';
  import SuccessorConsent from './SuccessorConsent.svelte';

  let { change, cluster, onaccept }: { change: PinCheck & { kind: 'changed' }; cluster: Json; onaccept: () => void } = $props();
  let succession = $derived(successionIn(cluster, change.pinned, change.shown));
</script>

{#if succession === null}
  <IdentityWarning {change} {onaccept} />
{:else}
  <SuccessorConsent {change} {succession} {onaccept} />
{/if}
