<script lang="ts">
  import { withAlbums } from '../lib/chat/albums.ts';
  import { isEditable } from '../lib/chat/editable.ts';
  import type { MessageItem } from '../lib/chat/timeline.ts';
  import { clusterNowMs } from '../lib/status/cluster-clock.ts';
  import { copy } from '../lib/browser/copy.ts';
  import { FAVOURITES } from '../lib/text/emoji.ts';
  import { react } from '../state/actions.ts';
  import { remove, reportRecipients } from '../state/moderation.ts';
  import { getChat } from '../state/context.ts';
  import { saveFile, saving } from '../state/media/download.svelte.ts';
  import type { Room } from '../state/room.svelte.ts';
  import { view } from '../state/view.svelte.ts';
  import Dialog from './Dialog.svelte';
  import Icon from './Icon.svelte';
  import Thumbnail from './media/Thumbnail.svelte';
  import Excerpt from './Excerpt.svelte';

  const chat = getChat();

  /** The menu of all actions on a message, for touch and keyboard users. */
  let { room, item }: { room: Room; item: MessageItem } = $props();
  let isOwn = $derived(item.key === chat.me);
  let role = $derived(chat.rooms.info(room.name)?.role);
  let isAsking = $state(false);
  let isInCharge = $derived(role === 'owner' || role === 'moderator');
  /** Deleting needs all of the message's edits, and reporting needs the current moderators. */
  let isCurrent = $derived(!item.isDeleted && room.savedMs === null);
  /** A user who is the room's only moderator has nobody to report a message to. */
  let mayReport = $derived(
    isCurrent &&
      !isOwn &&
      chat.rooms.info(room.name)?.direct === null &&
      (!isInCharge || reportRecipients(chat, room, item).length > 0),
  );
  let name = $derived(chat.people.shown(item.key, item.author));
  /** Names what Delete removes, which in an album is one photo. */
  let subject = $derived.by(() => {
    const isIt = ({ index }: { index: number }) => index === item.index;
    const album = withAlbums(room.items, room.firstNew).find((row) => row.album?.some(isIt))?.album;
    const photo = album && `photo ${album.findIndex(isIt) + 1} of ${album.length}`;
    return photo === undefined ? 'this message' : item.text === '' ? photo : `${photo} and the caption`;
  });

  /** Runs the action before closing the dialog, because closing it clears the `item` prop. */
  function then(action: () => unknown) {
    action();
    view.dismiss();
  }
</script>

<Dialog title={isOwn ? 'Your message' : `Message from ${name}`} kind="actions">
  <p class="quote cut">
    <Thumbnail {room} {item} /><b><bdi>{name}</bdi></b>
    <Excerpt text={item.text || item.file?.name || 'Deleted'} />
  </p>
  {#if !item.isDeleted}
    <div class="faces">
      {#each FAVOURITES as { symbol, word } (symbol)}
        <button aria-label={word} onclick={() => then(() => react(chat, room, item, symbol))}>
          <span aria-hidden="true">{symbol}</span>
        </button>
      {/each}
      <button aria-label="Other reaction" onclick={() => (view.dialog = { kind: 'react', room: room.name, index: item.index })}>
        <Icon name="smile" />
      </button>
    </div>
  {/if}
  <ul class="rows">
    {#if !item.isDeleted}<li>
        <button class="grow" onclick={() => then(() => room.composer.answer(item.index))}><Icon name="reply" />Reply</button>
      </li>{/if}
    {#if item.text !== ''}<li>
        <button class="grow" onclick={() => then(() => copy(item.text))}><Icon name="copy" />Copy</button>
      </li>{/if}
    {#if !item.isDeleted && item.file?.blob?.waveform.length && !saving.get(item.file.file)?.isRunning}
      {const file = $derived(item.file)}
      <li>
        <button class="grow" onclick={() => then(() => saveFile(chat, room.name, file))}><Icon name="save" />Download</button>
      </li>
    {/if}
    <li>
      <button class="grow" onclick={() => (view.dialog = { kind: 'proof', room: room.name, index: item.index })}>
        <Icon name="info" />Info
      </button>
    </li>
    {#if isOwn && isEditable(item, clusterNowMs() * 1_000)}
      <li>
        <button class="grow" onclick={() => then(() => room.composer.change(item.index, item.text))}>
          <Icon name="pen" />Edit
        </button>
      </li>
    {/if}
    {#if isCurrent && (isOwn || isInCharge)}
      <li>
        {#if isAsking}
          <span class="grow">Delete {subject} for everyone? You cannot undo this.</span><button
            class="btn small"
            onclick={() => then(() => remove(chat, room, item))}
          >
            Delete
          </button>
        {:else}
          <button class="grow" onclick={() => (isAsking = true)}><Icon name="bin" />Delete</button>
        {/if}
      </li>
    {/if}
    {#if mayReport}
      <li>
        <button class="grow" onclick={() => (view.dialog = { kind: 'report', room: room.name, index: item.index })}>
          <Icon name="flag" />Report
        </button>
      </li>
    {/if}
  </ul>
</Dialog>
