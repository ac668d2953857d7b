<script lang="ts">
  import { copy } from '../lib/browser/copy.ts';
  import { escapeName } from '../lib/text/escape.ts';
  import { ordinal } from '../lib/text/english.ts';
  import { getChat } from '../state/context.ts';
  import type { Room } from '../state/room.svelte.ts';
  import type { OutgoingRequest } from '../state/outgoing-request.ts';
  import { view } from '../state/view.svelte.ts';
  import Attachment from './Attachment.svelte';
  import Icon from './Icon.svelte';
  import MessageText from './MessageText.svelte';

  const chat = getChat();

  /**
   * A message of the user's that the replicas have not committed yet. It appears immediately, and
   * shows a status only if sending is slow.
   */
  let { room, one }: { room: Room; one: OutgoingRequest } = $props();
  let text = $derived(one.decoded.kind === 'text' || one.decoded.kind === 'file' ? one.decoded.text : '');
  let trust = $derived(chat.cluster.shown?.trust);
  let isOffline = $derived(trust?.label === 'Offline');
  let isCopied = $state(false);

  const REASONS: Record<string, string> = {
    'not-a-member': 'you are no longer in this room',
    'no-such-room': 'there is no such room any more',
    muted: 'a moderator has muted or banned you in this room',
    banned: 'a moderator has muted or banned you in this room',
  };
  let reason = $derived(
    one.state.kind === 'rejected'
      ? (REASONS[one.state.code] ?? one.state.reason)
      : one.state.kind === 'unsent'
        ? one.state.reason
        : '',
  );

  function dismiss() {
    chat.sender.dismiss(one);
  }

  /** Moves the text back into the composer, in front of any newer draft. */
  function edit() {
    room.composer.putBack(text);
    dismiss();
  }
</script>

<li class="m mine" data-state={one.state.kind}>
  <div class="bubble">
    <span class="sr">You: </span>
    {#if one.decoded.kind === 'file'}<Attachment {room} author={chat.me} file={one.decoded} />{/if}
    {#if text !== ''}<MessageText {text} />{/if}
  </div>
  <div class="state" role="status">
    {#if one.isOver}
      Not sent: {escapeName(reason)}.
      {#if room.isClosed}
        <button class="link" onclick={async () => (isCopied = await copy(text))}>{isCopied ? 'Copied' : 'Copy'}</button>
      {:else}
        <button class="link" onclick={edit}>Edit</button>
      {/if}
      <button class="link" onclick={dismiss}>Remove</button>
      {#if one.state.kind === 'rejected' && one.nonce !== null}
        {@const { nonce } = one}
        <button class="link" onclick={() => (view.dialog = { kind: 'refusal', nonce })}>Proof</button>
      {/if}
    {:else if chat.cluster.shown?.isServerDown === true}
      <Icon name="clock" small />Will be sent when the machine is back
    {:else if isOffline}
      <Icon name="clock" small />Will be sent when you are back online
    {:else if trust?.isEnough === false}
      <Icon name="clock" small />Waiting for a {ordinal(chat.committee.quorum)} machine. No need to send it again.
      <button class="link" onclick={dismiss}>Cancel</button>
    {:else if one.state.kind === 'unproven'}
      <Icon name="clock" small />Not confirmed yet. Checking with the other machines.
      <button class="link" onclick={dismiss}>Cancel</button>
    {:else if one.state.kind === 'pending'}
      <Icon name="clock" small />Still sending. No need to send it again. <button class="link" onclick={dismiss}>Cancel</button>
    {/if}
  </div>
</li>
