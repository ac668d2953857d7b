<script lang="ts">
  import { escapeName } from '../../lib/text/escape.ts';
  import { formatSize } from '../../lib/media/files.ts';
  import { deleteShare, MAX_SHARED_BYTES, MAX_SHARED_FILES, type Share } from '../../lib/chat/share-draft.ts';
  import { getChat } from '../../state/context.ts';
  import { shownTitle } from '../../state/titles.ts';
  import { Upload } from '../../state/upload.svelte.ts';
  import { view } from '../../state/view.svelte.ts';
  import Avatar from '../Avatar.svelte';
  import Dialog from '../Dialog.svelte';
  import Icon from '../Icon.svelte';

  const chat = getChat();

  /**
   * Shows what another app has shared, and moves it to the composer of the room that the user
   * chooses. No room is preselected, because any website can open this dialog.
   */
  let { share, ondone }: { share: Share; ondone: () => void } = $props();
  let picked = $state('');
  let rooms = $derived(chat.rooms.list.filter(({ role }) => role !== null || chat.version === 1));
  let { files } = $derived(share);

  function close() {
    void deleteShare();
    ondone();
  }

  function submit(event: SubmitEvent) {
    event.preventDefault();
    const { composer } = chat.rooms.room(picked);
    composer.putBack(share.text);
    composer.attached = [...composer.attached, ...files.map((file) => new Upload(chat, file))];
    view.isTyping = false;
    chat.open(picked);
    close();
  }
</script>

<Dialog title={share.isTooLarge ? 'Nothing was shared' : 'Share in a room'} onclose={close}>
  {#if share.isTooLarge}
    <p>
      You can share up to {MAX_SHARED_FILES} files with {MAX_SHARED_BYTES / 2 ** 20} MiB in total, and as much text as fits in one message.
      Share fewer items at a time.
    </p>
  {:else}
    <form onsubmit={submit} style:display="contents">
      {#if share.text !== ''}<p class="quote" dir="auto">{share.text}</p>{/if}
      {#if files.length > 0}
        <ul class="rows" aria-label="Shared files">
          {#each files as file (file)}
            <li>
              <Icon name="file" /><span class="grow cut"><bdi>{escapeName(file.name)}</bdi></span>
              <span class="dim">{formatSize(file.size)}</span>
            </li>
          {/each}
        </ul>
      {/if}
      <fieldset>
        <legend>Choose a room</legend>
        <div class="rows long">
          {#each rooms as room (room.name)}
            {const title = $derived(shownTitle(chat, room))}
            <div class="whole">
              <label class="act">
                <Avatar
                  name={title}
                  person={room.direct?.key}
                  size="s"
                  kind={room.direct === null ? 'room' : 'person'}
                  appearance={chat.rooms.appearances.of(room.name)}
                />
                <span class="grow cut"><bdi>{title}</bdi></span>
                {#if chat.encryption.mustBeEncrypted(room.name)}
                  <span class="t12 dim">Encrypted</span>
                {:else if room.access === 'public'}
                  <span class="t12 dim">Public</span>
                {/if}
                <input type="radio" name="room" value={room.name} bind:group={picked} />
              </label>
            </div>
          {/each}
        </div>
      </fieldset>
      <p class="t13 dim">If you did not share this, discard it. Nothing is posted until you press Send in the room.</p>
      <div class="ends">
        <button type="button" class="btn" onclick={close}>Discard</button>
        <button class="btn main" disabled={picked === ''}>Continue</button>
      </div>
    </form>
  {/if}
</Dialog>

<style>
  .quote {
    display: -webkit-box;
    -webkit-box-orient: vertical;
    -webkit-line-clamp: 6;
    line-clamp: 6;
    overflow: hidden;
    overflow-wrap: anywhere;
    white-space: pre-wrap;
  }
</style>
