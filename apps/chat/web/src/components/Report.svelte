<script lang="ts">
  import type { MessageItem } from '../lib/chat/timeline.ts';
  import { list } from '../lib/text/english.ts';
  import { report, reportRecipients } from '../state/moderation.ts';
  import { getChat } from '../state/context.ts';
  import { heldChange } from '../state/held-change.svelte.ts';
  import type { Room } from '../state/room.svelte.ts';
  import { view } from '../state/view.svelte.ts';
  import BlockChoice from './BlockChoice.svelte';
  import Choice from './Choice.svelte';
  import CancelButton from './CancelButton.svelte';
  import Dialog from './Dialog.svelte';
  import Thumbnail from './media/Thumbnail.svelte';
  import Excerpt from './Excerpt.svelte';

  const chat = getChat();

  let { room, item }: { room: Room; item: MessageItem } = $props();
  const MAX_NAMED = 3;
  let reason = $state('');
  let isBusy = $state(false);
  /** The recipients of the report, or `null` until it has been sent. */
  let notified = $state.raw<readonly string[] | null>(null);
  let isDone = $derived(notified !== null && notified.length > 0);
  let info = $derived(chat.rooms.info(room.name));
  let name = $derived(chat.people.shown(item.key, item.author));
  let recipients = $derived(reportRecipients(chat, room, item));
  let isAuthorInCharge = $derived(info?.moderators.includes(item.key) === true);
  let title = $derived.by(() => {
    if (recipients.length === 0) {
      return isAuthorInCharge ? `A report would only reach ${name}` : 'Nobody can receive a report';
    }
    return isDone ? 'Reported' : `Report to ${named(recipients)}`;
  });

  $effect(() => recipients.slice(0, MAX_NAMED).forEach((key) => chat.people.noteName(key, '')));

  function named(keys: readonly string[]): string {
    const names = keys.map((key) => chat.people.shown(key));
    return keys.length > MAX_NAMED || names.includes('') ? 'the room’s moderators' : list(names);
  }

  async function send(event: SubmitEvent) {
    event.preventDefault();
    isBusy = true;
    if (!(await heldChange.untilConnected(chat))) {
      return;
    }
    notified = await report(chat, room, item, reason);
    isBusy = false;
  }
</script>

<Dialog {title} step={String(isDone)}>
  <p class="quote cut">
    <Thumbnail {room} {item} /><b><bdi>{name}</bdi></b>
    <Excerpt text={item.text || item.file?.name || 'Deleted'} />
  </p>
  {#if recipients.length === 0}
    <p>Nobody {isAuthorInCharge ? `but ${name}` : ''} moderates this room. You can do this instead:</p>
    <ul class="rows">
      <BlockChoice key={item.key} {name} />
      {#if info?.role}
        <Choice icon="leave" label="Leave the room" onclick={() => (view.dialog = { kind: 'leave', room: room.name })} />
      {/if}
    </ul>
  {:else if isDone}
    <p role="status">Your report went to {named(notified ?? [])}. {name} is not notified.</p>
    <ul class="rows"><BlockChoice key={item.key} {name} /></ul>
  {:else}
    <form onsubmit={send} style:display="contents">
      <div>
        <label class="name" for="why">What is wrong? You may leave this empty.</label>
        <textarea class="field" id="why" rows="2" bind:value={reason} maxlength="500" data-first></textarea>
      </div>
      <p class="t13 dim" role="status">
        {notified === null
          ? `The recipients of the report see your name. ${name} is not notified.`
          : 'That did not work. Try again in a moment.'}
      </p>
      <div class="ends">
        <CancelButton {isBusy} onclick={() => view.dismiss()} />
        <button class="btn main" disabled={isBusy}>Send report</button>
      </div>
    </form>
  {/if}
</Dialog>
