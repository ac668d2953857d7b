<script lang="ts">
  import { findDate, startOfDayUs } from '../lib/chat/find-date.ts';
  import { getChat } from '../state/context.ts';

  const chat = getChat();

  /**
   * Jumps to the beginning of a room or to a date. `onjump` closes whatever covers the messages.
   */
  let { room, onjump }: { room: string; onjump: () => void } = $props();
  let day = $state('');
  let status = $state<'idle' | 'busy' | 'failed'>('idle');
  let isMounted = true;
  $effect(() => () => (isMounted = false));

  function jump(index: number) {
    const name = room;
    onjump();
    chat.goTo(name, index);
  }

  async function submit(event: SubmitEvent) {
    event.preventDefault();
    const { floor = 0, nextIndex = 0 } = chat.rooms.info(room) ?? {};
    status = 'busy';
    const index = await findDate(chat.source, room, { from: floor, end: nextIndex }, day).catch(() => null);
    status = index === null ? 'failed' : 'idle';
    if (index !== null && isMounted) {
      // If the day has no confirmed message yet, it may begin among the unconfirmed ones.
      const isAtEnd = index > (chat.rooms.room(room).entries.recent.findLast(({ kind }) => kind === 'message')?.index ?? -1);
      const waiting = isAtEnd ? chat.unconfirmed.unsettledIn(room).waiting : [];
      jump((waiting.find(({ timeUs }) => timeUs >= startOfDayUs(day)) ?? waiting.at(-1))?.index ?? index);
    }
  }
</script>

<form class="t13" onsubmit={submit}>
  <label>Go to a date <input class="field" type="date" max="9999-12-31" required bind:value={day} /></label>
  <button class="btn small" disabled={status === 'busy'}>{status === 'busy' ? 'Looking …' : 'Go'}</button>
  <button type="button" class="link" onclick={() => jump(0)}>Go to the first message</button>
  {#if status === 'failed'}<p role="alert">The messages could not be loaded. Check your connection and try again.</p>{/if}
</form>

<style>
  form,
  label {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: var(--s2);
  }
  form label input.field {
    flex: none;
    width: 9.5rem;
    height: 36px;
    min-height: 36px;
    padding: 0 var(--s2);
    outline: revert;
  }
  .link {
    padding: 6px 0;
  }
</style>
