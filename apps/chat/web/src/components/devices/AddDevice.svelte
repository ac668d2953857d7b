<script lang="ts">
  import { onMount } from 'svelte';
  import { deviceName, deviceTypeOf } from '../../lib/devices/labels.ts';
  import { escapeName } from '../../lib/escape.ts';
  import { isLocal } from '../../lib/base-url.ts';
  import { linkAddress } from '../../lib/link-address.ts';
  import { getChat } from '../../state/context.ts';
  import { LinkOffer } from '../../state/devices/link-offer.svelte.ts';
  import { view } from '../../state/view.svelte.ts';
  import Dialog from '../Dialog.svelte';
  import Qr from '../Qr.svelte';
  import CodeDisplay from './CodeDisplay.svelte';

  const chat = getChat();
  const offering = new LinkOffer(chat);
  let { asking, code, errorText } = $derived(offering);
  const url = linkAddress(chat.description);
  const address = url.replace(/^https:\/\//, '');

  onMount(() => {
    void offering.begin();
    return () => offering.end();
  });

  const back = () => (view.dialog = { kind: 'profile' });

  async function confirm() {
    if ((await offering.confirm()) && view.dialog?.kind === 'add-device') {
      back();
    }
  }
</script>

<Dialog
  title={asking === null ? 'Link a new device' : `Is this your new ${deviceTypeOf(asking.label)}?`}
  step={asking?.device ?? ''}
>
  {#if asking !== null}
    <p>
      <bdi>{deviceName(asking)}</bdi> wants to sign in as <bdi>{escapeName(chat.name ?? '')}</bdi>. Check that it shows this
      number:
    </p>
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
    <p role="status">A device has entered the code. Keep the chat open on both devices until they show a number.</p>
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
