<script lang="ts">
  import { deviceName, deviceTypeOf } from '../../lib/devices/labels.ts';
  import { addedBy, suspects } from '../../lib/devices/plans.ts';
  import { escapeName } from '../../lib/text/escape.ts';
  import { fullTime } from '../../lib/text/times.ts';
  import { getChat } from '../../state/context.ts';
  import { revokeDevices } from '../../state/devices/changes.ts';
  import { view } from '../../state/view.svelte.ts';
  import CancelButton from '../CancelButton.svelte';
  import Dialog from '../Dialog.svelte';

  const chat = getChat();

  let { key }: { key: string } = $props();
  let { lists } = $derived(chat.devices);
  let lost = $derived(lists?.ever.get(key));
  let noun = $derived(deviceTypeOf(lost?.label ?? ''));
  let added = $derived(lists === null ? [] : addedBy(lists, key).filter((one) => one.key !== chat.device));
  /**
   * The user's choice to remove or keep each device in `added`. Recently added devices are
   * removed by default.
   */
  let choices = $state<Record<string, boolean>>({});
  let suspected = $derived(lists === null ? [] : suspects(lists, key, chat.device, chat.source.nowUs).map((one) => one.key));
  let isBusy = $state(false);
  let errorText = $state('');

  const isRemoved = (one: string) => choices[one] ?? suspected.includes(one);

  async function remove() {
    const shown = chat.devices.listed.map((one) => one.key);
    isBusy = true;
    errorText = await revokeDevices(chat, key, added.map((one) => one.key).filter(isRemoved), shown);
    isBusy = false;
    if (errorText === '' && view.dialog?.kind === 'remove-device') {
      view.dialog = { kind: 'profile' };
    }
  }
</script>

<Dialog title="Lost your {noun}?">
  <p>
    Remove <bdi>{lost === undefined || lost.label === '' ? 'it' : deviceName(lost)}</bdi>, and it can no longer read or write as
    <bdi>{escapeName(chat.name ?? '')}</bdi>. What it has already received may stay on it.
  </p>
  {#if added.length > 0}
    <fieldset>
      <legend>These were added from that device. Remove them, too?</legend>
      <ul class="rows">
        {#each added as one (one.key)}
          <li class="whole">
            <label class="act">
              <input
                type="checkbox"
                checked={isRemoved(one.key)}
                onchange={({ currentTarget }) => (choices[one.key] = currentTarget.checked)}
              />
              <span class="grow"><bdi>{deviceName(one)}</bdi><span class="dim">Added {fullTime(one.sinceUs)}</span></span>
            </label>
          </li>
        {/each}
      </ul>
    </fieldset>
  {/if}
  {#if errorText !== ''}<p role="alert">{escapeName(errorText)}</p>{/if}
  <div class="ends">
    <CancelButton {isBusy} onclick={() => view.dismiss()} />
    <button class="btn main" disabled={isBusy} onclick={remove}>Remove {noun}</button>
  </div>
</Dialog>
