<script lang="ts">
  import { OFFLINE } from '../lib/status/trust.ts';
  import { fullTime } from '../lib/text/times.ts';
  import { getChat } from '../state/context.ts';
  import { now } from '../state/now.svelte.ts';
  import Icon from './Icon.svelte';

  /** Says why the offline copy is shown, and how old it is. */
  let { savedMs }: { savedMs: number } = $props();
  const { cluster } = getChat();
  let reason = $derived.by(() => {
    const outage = cluster.shown?.outage;
    return outage === OFFLINE ? OFFLINE.label : (outage?.ariaLabel ?? 'Connecting');
  });
</script>

<Icon name="off" small /><span>{reason}. Last updated {fullTime(savedMs * 1_000, now.ms)}.</span>
