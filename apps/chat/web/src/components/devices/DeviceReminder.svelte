<script lang="ts">
  import { deviceName } from '../../lib/devices/labels.ts';
  import { dayName } from '../../lib/text/times.ts';
  import { getChat } from '../../state/context.ts';
  import { view } from '../../state/view.svelte.ts';

  /** A reminder of an unused device, shown while the status line reports no problem. */
  const { devices } = getChat();
  let { inactiveDevice } = $derived(devices);
</script>

{#if inactiveDevice !== undefined}
  {const { key } = $derived(inactiveDevice)}
  <span class="cut">
    <bdi>{deviceName(inactiveDevice)}</bdi> has not been used since {dayName(devices.usedUs(inactiveDevice))}.
  </span>
  <button class="link" onclick={() => (view.dialog = { kind: 'remove-device', key })}>Remove it</button>
  <button class="link wide" onclick={() => devices.keepInactiveDevice(key)}>Keep</button>
{/if}
