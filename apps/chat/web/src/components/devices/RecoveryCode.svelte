<script lang="ts">
  import { saveBytes } from '../../lib/browser/save.ts';
  import { newRecoveryCode } from '../../lib/devices/codes.ts';
  import { escapeName } from '../../lib/text/escape.ts';
  import { baseUrl } from 'outvote-client/browser';
  import { getChat } from '../../state/context.ts';
  import { listCode } from '../../state/devices/changes.ts';
  import { view } from '../../state/view.svelte.ts';
  import Dialog from '../Dialog.svelte';
  import CodeDisplay from './CodeDisplay.svelte';

  const chat = getChat();
  const { devices } = chat;

  /**
   * The recovery code is generated in the browser and never stored. It is shown only once it works,
   * because the user may copy it and close the dialog in any way.
   */
  const code = newRecoveryCode();
  const old = devices.listed.find(({ isCode }) => isCode);
  /**
   * G40: a recovery code can override a thief immediately only if it was created when its owner had
   * a single device.
   */
  let isTooNew = $derived(devices.others.length > 0);
  let isAsking = $state(old !== undefined);
  let isActive = $state(false);
  let errorText = $state('');

  async function activate() {
    isAsking = false;
    errorText = '';
    devices.setCodeUnsaved(true);
    errorText = await listCode(chat, code);
    isActive = errorText === '';
  }

  function saved(then: () => void) {
    devices.setCodeUnsaved(false);
    then();
  }

  function download() {
    const text = [
      `The recovery code of ${chat.name}:`,
      code.match(/.{4}/g)?.join(' '),
      `To restore the account, open ${baseUrl()} and press “Use a recovery code”.`,
    ];
    saveBytes(`${text.join('\n\n')}\n`, 'outvote-recovery-code.txt', 'text/plain;charset=utf-8');
  }

  if (old === undefined) {
    void activate();
  }
</script>

<Dialog title={isAsking ? 'Make a new recovery code?' : 'Your recovery code'} kind="recovery" step="{isAsking} {isActive}">
  {#if isAsking}
    <p>Your recovery code is not stored, so it cannot be shown again. You can make a new one.</p>
    {#if devices.lists?.hasVote(old?.key ?? '', chat.source.nowUs) === true}
      <p>The old code still works for 90 days, so that a thief cannot simply replace it. You are told if somebody uses it.</p>
    {/if}
    <div class="ends">
      <button class="btn" onclick={() => view.dismiss()}>Cancel</button>
      <button class="btn main" onclick={activate}>Make a new code</button>
    </div>
  {:else if errorText !== ''}
    <p role="alert">{escapeName(errorText)}</p>
    <div class="ends"><button class="btn main" onclick={activate}>Try again</button></div>
  {:else if !isActive}
    <p role="status">Please wait while the recovery code is given access to your rooms.</p>
  {:else}
    <CodeDisplay signs={code} kind="long" />
    <p>If you lose all your devices, this code restores your account, your rooms and your messages.</p>
    <p class="print">Open {baseUrl()}, and press “Use a recovery code”.</p>
    <p class="screen">
      Keep it away from this device: on paper, or in a password manager. Anyone who finds it can take over your account, so it is
      shown only now.
    </p>
    {#if isTooNew}
      <p class="screen">
        It protects you against a thief only after seven days, because you have more than one device. Until then, anyone who
        steals one of them can remove this code permanently.
      </p>
    {/if}
    <div class="ends save">
      <button class="btn" onclick={() => saved(download)}>Download</button>
      <button class="btn" onclick={() => saved(() => print())}>Print</button>
      <button class="btn main" onclick={() => saved(() => view.dismiss())}>I have saved it</button>
    </div>
  {/if}
</Dialog>

<style>
  .save {
    flex-wrap: wrap;
    white-space: nowrap;
  }
</style>
