<script lang="ts">
  import { machineTime, clock, dayOf, fullTime } from '../../lib/text/times.ts';
  import { blocked } from '../../state/blocked.svelte.ts';
  import { getChat } from '../../state/context.ts';
  import { now } from '../../state/now.svelte.ts';
  import type { Room } from '../../state/room.svelte.ts';
  import type { UnconfirmedMessage } from '../../state/unconfirmed/inbox.ts';
  import Avatar from '../Avatar.svelte';
  import MessageText from '../MessageText.svelte';

  const chat = getChat();

  /**
   * U13: a message from another device that its author has signed, but the replicas have not
   * confirmed.
   */
  let { room, one }: { room: Room; one: UnconfirmedMessage } = $props();
  let quoted = $derived(one.text.reply === null ? undefined : room.entries.item(one.text.reply));
  let isToday = $derived(dayOf(one.writtenUs) === now.today);
</script>

<li class={['m unconfirmed', { withdrawn: one.state === 'rejected' }]} data-unconfirmed={one.state}>
  <span class="who" aria-hidden="true"><Avatar name={chat.people.nameOf(one.key) || 'Somebody'} /></span>
  <div class="body">
    <div class="by">
      <b><bdi>{chat.people.shown(one.key) || 'Somebody'}</bdi></b>
      <time datetime={machineTime(one.writtenUs)}>{isToday ? clock(one.writtenUs) : fullTime(one.writtenUs)}</time>
      {#if one.state === 'waiting'}<span class="t12 dim">Unconfirmed</span>{/if}
    </div>
    {#if one.state === 'deleted'}
      <p class="gone">Withdrawn by its author</p>
    {:else}
      <div class="claimed">
        {#if one.text.reply !== null}
          <div class="quote cut">
            {#if quoted?.kind !== 'message' || quoted.isDeleted || blocked.has(quoted.key)}An earlier message{:else}
              <b><bdi>{chat.people.shown(quoted.key, quoted.author)}</bdi></b>
              {(quoted.text || quoted.file?.name || '').slice(0, 160)}
            {/if}
          </div>
        {/if}
        <MessageText text={one.text.text} />
      </div>
    {/if}
    {#if one.state === 'rejected'}
      <p class="t12 dim" role="status">
        Withdrawn: the machines did not accept this message.
        <button class="link" onclick={() => chat.unconfirmed.inbox?.dismiss(one)}>Remove</button>
      </p>
    {/if}
  </div>
</li>
