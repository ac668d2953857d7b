<script lang="ts">
  import type { Access } from '../lib/chat/operations.ts';
  import { escapeName, typedName } from '../lib/escape.ts';
  import { readAlong } from '../lib/words.ts';
  import { act } from '../state/actions.ts';
  import { getChat } from '../state/context.ts';
  import { view } from '../state/view.svelte.ts';
  import Dialog from './Dialog.svelte';

  const chat = getChat();

  let name = $state('');
  let access = $state<Access>('invite-only');
  let trouble = $state('');
  let isBusy = $state(false);

  async function create(event: SubmitEvent) {
    event.preventDefault();
    const room = typedName(name);
    if (room === '' || isBusy) {
      return;
    }
    [isBusy, trouble] = [true, ''];
    trouble = await act(chat, { kind: 'create-room', room, access });
    isBusy = false;
    if (trouble === '' && view.dialog?.kind === 'new-room') {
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
          <b>Only people I invite</b><small>Only they see it in their list of rooms.</small>
        </span>
      </label>
      <label>
        <input type="radio" name="access" value="public" bind:group={access} /><span>
          <b>Everybody here</b><small>It stands in the list of rooms for all.</small>
        </span>
      </label>
    </fieldset>
    <p class="t13 dim">{readAlong(chat.committee.n)}</p>
    {#if trouble !== ''}<p role="alert">{escapeName(trouble)}</p>{/if}
    <div class="ends">
      <button type="button" class="btn" onclick={() => view.dismiss()}>Cancel</button>
      <button class="btn main" disabled={isBusy}>Create room</button>
    </div>
  </form>
</Dialog>
