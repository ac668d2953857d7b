<script lang="ts">
  import { untrack } from 'svelte';
  import { deviceName } from '../../lib/devices/labels.ts';
  import { OVERRIDE_KEPT_US } from '../../lib/devices/list-rules.ts';
  import { escapeName } from '../../lib/text/escape.ts';
  import { fullDate, fullTime } from '../../lib/text/times.ts';
  import { list } from '../../lib/text/english.ts';
  import { getChat } from '../../state/context.ts';
  import { endCode, secondAgainst, stopCode } from '../../state/devices/changes.ts';
  import { view } from '../../state/view.svelte.ts';
  import Dialog from '../Dialog.svelte';

  const chat = getChat();
  const { devices } = chat;

  /** `number` identifies the device list that the recovery code signed. */
  let props: { number: number } = $props();
  const number = untrack(() => props.number);
  const use = devices.codeUses.find((one) => one.list === number);
  let { lists } = $derived(devices);
  const person = list((use?.added ?? []).flatMap((key) => devices.lists?.ever.get(key) ?? []).map(deviceName));
  let isStopped = $state(false);
  let isBusy = $state(false);
  let typed = $state('');
  let errorText = $state('');
  let code = $derived(lists?.ever.get(use?.code ?? ''));
  let works = $derived(lists?.hasVote(code?.key ?? '', chat.source.nowUs) === true);
  let second = $derived(lists === null ? undefined : secondAgainst(chat, lists, code?.key ?? ''));

  function own() {
    devices.answer(number);
    view.dismiss();
  }

  async function end(event: SubmitEvent) {
    event.preventDefault();
    isBusy = true;
    errorText = await endCode(chat, use?.code ?? '', typed);
    isBusy = false;
  }

  async function stop() {
    isBusy = true;
    errorText = use === undefined ? '' : await stopCode(chat, use);
    isBusy = false;
    isStopped = errorText === '';
    if (isStopped) {
      devices.answer(number);
    }
  }
</script>

<Dialog
  title={isStopped ? `${person || 'The code'} is removed` : 'Your recovery code was used'}
  step={String(isStopped)}
  onclose={() => devices.putOff(number)}
>
  {#if !isStopped}
    <p>
      The code was used to {#if person === ''}change your linked devices{:else}sign in <bdi>{person}</bdi> as
        <bdi>{escapeName(chat.name ?? '')}</bdi>{/if},
      {fullTime(use?.timeUs ?? 0)}. Not you?
    </p>
    {#if errorText !== ''}<p role="alert">{escapeName(errorText)}</p>{/if}
    <div class="ends">
      <button class="btn" disabled={isBusy} onclick={own}>It was me</button>
      <button class="btn main" disabled={isBusy} onclick={stop}>Not me, remove it</button>
    </div>
  {:else if !works}
    <p>The code no longer works. The person who used it may keep the messages that they have already read.</p>
    <div class="ends">
      <button class="btn main" onclick={() => (devices.putOff(number), (view.dialog = { kind: 'recovery' }))}>
        Make a new code
      </button>
    </div>
  {:else}
    {#if second !== undefined}
      <p>
        But the code still works. Press “Not me” on your other device, too (<bdi>{deviceName(second)}</bdi>), to disable it
        immediately. Otherwise it works for another 90 days.
      </p>
    {:else}
      <p>
        But the code works until {fullDate((code?.revocation?.timeUs ?? 0) + OVERRIDE_KEPT_US)}, and anyone who has it could take
        over your account. If that happens, ask the owners of your rooms to remove the account and to invite you under a new name.
      </p>
    {/if}
    <form onsubmit={end}>
      <label class="name" for="used-code">Do you have the code, too? Type it to disable it immediately.</label>
      <div class="linkbox">
        <input
          class="field"
          id="used-code"
          bind:value={typed}
          autocomplete="off"
          autocapitalize="none"
          spellcheck="false"
          required
        />
        <button class="btn main" disabled={isBusy}>Disable code</button>
      </div>
    </form>
    {#if errorText !== ''}<p role="alert">{escapeName(errorText)}</p>{/if}
  {/if}
</Dialog>
