<script lang="ts">
  import { onMount } from 'svelte';
  import { deviceName, deviceTypeOf } from '../../lib/devices/labels.ts';
  import { escapeName } from '../../lib/text/escape.ts';
  import { isLocal } from 'outvote-client/browser';
  import { linkAddress } from '../../lib/chat/link-address.ts';
  import { midSentence } from '../../lib/committee/machine-names.ts';
  import { getChat } from '../../state/context.ts';
  import { LinkOffer } from '../../state/devices/link-offer.svelte.ts';
  import { view } from '../../state/view.svelte.ts';
  import Dialog from '../Dialog.svelte';
  import Qr from '../Qr.svelte';
  import CodeDisplay from './CodeDisplay.svelte';

  /** `moveTo` is set if the new device is this browser, at another machine's address. */
  let { moveTo }: { moveTo?: { url: string; name: string } } = $props();
  let hasMoved = $state(false);

  const chat = getChat();
  const offering = new LinkOffer(chat);
  let { asking, code, errorText } = $derived(offering);
  const url = linkAddress(chat.description);
  const address = url.replace(/^https:\/\//, '');

  onMount(() => {
    void offering.begin();
    return () => offering.end();
  });

  const back = () => (view.dialog = { kind: moveTo === undefined ? 'profile' : 'move' });

  async function confirm() {
    const isAdded = await offering.confirm();
    hasMoved = isAdded && moveTo !== undefined;
    if (isAdded && view.dialog?.kind === 'add-device') {
      back();
    }
  }

  let title = $derived.by(() => {
    if (moveTo !== undefined) {
      return `${hasMoved ? 'Moved' : 'Move'} to ${midSentence(moveTo.name)}`;
    }
    return asking === null ? 'Link a new device' : `Is this your new ${deviceTypeOf(asking.label)}?`;
  });
</script>

<Dialog {title} step={hasMoved ? 'moved' : (asking?.device ?? '')}>
  {#if moveTo !== undefined && hasMoved}
    <p>
      From now on, open the chat at <a class="link" href={moveTo.url} target="_blank" rel="noreferrer">{moveTo.url}</a>, and
      update your bookmark. Keep this tab open until your encrypted rooms appear there.
    </p>
  {:else if asking !== null}
    {#if moveTo !== undefined}
      <p>Check that the new tab shows this number:</p>
    {:else}
      <p>
        <bdi>{deviceName(asking)}</bdi> wants to sign in as <bdi>{escapeName(chat.name ?? '')}</bdi>. Check that it shows this
        number:
      </p>
    {/if}
    <CodeDisplay signs={asking.digits} kind="digits" />
    {#if errorText !== ''}<p role="alert">{escapeName(errorText)}</p>{/if}
    <div class="ends">
      <button class="btn" disabled={offering.isBusy} onclick={back}>No</button>
      <button class="btn main" disabled={offering.isBusy} onclick={confirm}>Yes, the same number</button>
    </div>
  {:else if errorText !== ''}
    <p role="alert">{escapeName(errorText)}</p>
    <div class="ends">
      {#if code === ''}<button class="btn" onclick={back}>Back</button>{:else}
        <button class="btn main" onclick={() => offering.begin()}>Show a new code</button>
      {/if}
    </div>
  {:else if offering.isAnswered}
    <p role="status">
      {moveTo === undefined
        ? 'A device has entered the code. Keep the chat open on both devices until they show a number.'
        : 'Switch to the new tab and back, until both tabs show a number.'}
    </p>
  {:else if moveTo !== undefined}
    <p>Open the new address in a new tab. Then return to this tab, and compare the numbers that the two tabs show.</p>
    <div class="ends">
      {#if code === ''}
        <button class="btn main" disabled>Please wait …</button>
      {:else}
        <a class="btn main" href="{moveTo.url}/#device={code}" target="_blank" rel="noreferrer">Open the new address</a>
      {/if}
    </div>
  {:else}
    <div class="invite">
      {#if isLocal(url)}
        <p class="grow">
          Open this chat on the other device, at an address that it can reach. Press “Link this device” there, and type this code.
        </p>
      {:else}
        <div class="grow">
          <p><b>A phone:</b> point its camera here.</p>
          <p class="terms"><b>A laptop:</b> open {address} there, press “Link this device”, and type this code.</p>
        </div>
        <Qr url={code === '' ? '' : `${url}/#device=${code}`} label="QR code for the new phone" />
      {/if}
    </div>
    <CodeDisplay signs={code} />
    <p class="t13 dim">The code is valid for ten minutes and links one device.</p>
  {/if}
</Dialog>
