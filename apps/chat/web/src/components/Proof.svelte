<script lang="ts">
  import { untrack } from 'svelte';
  import { fullTime } from '../lib/text/times.ts';
  import { describeSignatures } from '../lib/status/guarantees.ts';
  import { getChat } from '../state/context.ts';
  import type { Room } from '../state/room.svelte.ts';
  import Dialog from './Dialog.svelte';
  import MessageText from './MessageText.svelte';
  import ReadBy from './read-marks/ReadBy.svelte';
  import Signatures from './Signatures.svelte';

  const chat = getChat();

  let { room, index }: { room: Room; index: number } = $props();
  let item = $derived(room.entries.item(index));
  // G93: an edit erases the original text, so the proof is that of the edit.
  let proven = $derived((item?.kind === 'message' ? item.lastEdit : undefined) ?? index);
  let line = $derived(room.entries.at(proven));
  let check = $derived(line?.check);
  let isOwn = $derived(item?.key === chat.me);
  let author = $derived(item === undefined ? '' : chat.people.shown(item.key, item.author));

  // Request the receipt again: even if no replica had it earlier, one may have it now.
  $effect(() => {
    const one = line;
    untrack(() => one !== undefined && void room.receipt(one.entry.index));
  });
</script>

<Dialog title={item === undefined ? 'Sent' : `Sent ${fullTime(item.timeUs)}`}>
  {#if item?.kind === 'message'}
    <figure>
      <blockquote class="bubble">
        {#if item.text === ''}{item.file?.name ?? 'Deleted'}{:else}<MessageText text={item.text} />{/if}
      </blockquote>
      {#if !isOwn || item.isEdited}<figcaption class="t12 dim">
          By <bdi>{author}</bdi>{item.isEdited ? '. This is the text of the latest edit.' : ''}
        </figcaption>{/if}
    </figure>
    <ReadBy room={room.name} {item} />
  {/if}
  {#if check?.kind === 'checked'}
    <Signatures
      verdict={check.verdict}
      receipt={check.receipt}
      person={line?.entry.key ?? ''}
      line={{ room: room.name, index: proven }}
      about={describeSignatures(
        check.verdict.committee,
        check.verdict.committers.length,
        isOwn ? 'your message' : 'this message',
      )}
      secret={line?.entry.secret}
      hint={line?.entry.secret === undefined
        ? 'The proof shows who wrote it, and when. Everybody in this room can save it.'
        : 'The proof shows who wrote what, and when. Anybody who gets the saved file can read this one message, but no others.'}
    >
      {#snippet more()}
        <dt>Position</dt>
        <dd>message {proven} in this room, entry {line?.entry.position} in its block (a batch of messages)</dd>
      {/snippet}
    </Signatures>
  {:else if check?.kind === 'absent' && check.isEarlier}
    <p>
      Different machines ran the chat when this message was sent. A proof saved back then is still valid, and can be checked with
      the list of machines (the committee file) from that time.
    </p>
  {:else if check?.kind === 'forgotten'}
    <p>
      Your browser has checked that the machines signed this message. They no longer keep proofs this old, but a proof that was
      saved earlier is still valid.
    </p>
  {:else if check?.kind === 'absent'}
    <p>
      Your browser has checked that the machines signed this message. {item?.kind === 'message' && item.isDeleted
        ? 'A deleted message has no proof to save.'
        : 'The proof could not be downloaded. Try again in a moment.'}
    </p>
  {:else}
    <p>Loading the signatures …</p>
  {/if}
</Dialog>
