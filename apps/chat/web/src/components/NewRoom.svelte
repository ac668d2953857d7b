<script lang="ts">
  import type { Access } from '../lib/chat/operations.ts';
  import { escapeName, typedName } from '../lib/text/escape.ts';
  import { submitOperation } from '../state/actions.ts';
  import { getChat } from '../state/context.ts';
  import { heldChange } from '../state/held-change.svelte.ts';
  import { createEncryptedRoom } from '../state/encryption/inviting.ts';
  import { view } from '../state/view.svelte.ts';
  import CancelButton from './CancelButton.svelte';
  import Dialog from './Dialog.svelte';

  const chat = getChat();

  let name = $state('');
  let access = $state<Access>('invite-only');
  let errorText = $state('');
  let isBusy = $state(false);

  async function create(event: SubmitEvent) {
    event.preventDefault();
    let room = typedName(name);
    if (room === '' || isBusy) {
      return;
    }
    isBusy = true;
    errorText = '';
    if (!(await heldChange.untilConnected(chat))) {
      return;
    }
    if (access === 'invite-only') {
      ({ room, errorText } = await createEncryptedRoom(chat, { title: room, sign: '', hue: null }));
    } else {
      errorText = await submitOperation(chat, { kind: 'create-room', room, access });
    }
    isBusy = false;
    if (errorText === '' && view.dialog?.kind === 'new-room') {
      view.dismiss();
      await chat.rooms.learn(room);
      chat.open(room);
    }
  }
</script>

<Dialog title="New room">
  <form onsubmit={create} style:display="contents">
    <div>
      <label class="name" for="room-name">Name</label>
      <input class="field" id="room-name" bind:value={name} maxlength="64" autocomplete="off" required data-first />
    </div>
    <fieldset class="pick">
      <legend>Who can join?</legend>
      <label>
        <input type="radio" name="access" value="invite-only" bind:group={access} /><span>
          <b>Only people I invite</b><small> A private, end-to-end encrypted room. Nobody else can read or find it. </small>
        </span>
      </label>
      {#if chat.isLobbyMember}
        <label>
          <input type="radio" name="access" value="public" bind:group={access} /><span>
            <b>Everybody in the lobby</b><small>
              A public room, which is not encrypted. The lobby’s members can find and read it.
            </small>
          </span>
        </label>
      {/if}
    </fieldset>
    {#if errorText !== ''}<p role="alert">{escapeName(errorText)}</p>{/if}
    <div class="ends">
      <CancelButton {isBusy} onclick={() => view.dismiss()} />
      <button class="btn main" disabled={isBusy}>Create room</button>
    </div>
  </form>
</Dialog>
