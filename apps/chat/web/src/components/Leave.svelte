<script lang="ts">
  import { untrack } from 'svelte';
  import { ownerCandidates } from '../lib/chat/moderation.ts';
  import type { Person } from '../lib/chat/rooms.ts';
  import { clusterNowMs } from '../lib/status/cluster-clock.ts';
  import { escapeName } from '../lib/text/escape.ts';
  import { leave } from '../state/moderation.ts';
  import { blocked } from '../state/blocked.svelte.ts';
  import { getChat } from '../state/context.ts';
  import { heldChange } from '../state/held-change.svelte.ts';
  import { Members } from '../state/members.svelte.ts';
  import { titleByName } from '../state/titles.ts';
  import { view } from '../state/view.svelte.ts';
  import CancelButton from './CancelButton.svelte';
  import Dialog from './Dialog.svelte';
  import Avatar from './Avatar.svelte';
  import PersonName from './PersonName.svelte';

  const chat = getChat();

  let { room }: { room: string } = $props();
  const members = untrack(() => new Members(chat, room));
  let picked = $state('');
  let errorText = $state('');
  let isBusy = $state(false);
  let info = $derived(chat.rooms.info(room));
  /** Returns a reason not to make this person the room's owner, or `''` if there is none. */
  const successorWarning = ({ key, mutedUntilUs }: Person) =>
    blocked.has(key) ? 'you blocked them' : mutedUntilUs > clusterNowMs() * 1_000 ? 'muted' : '';
  let candidates = $derived(ownerCandidates(members.all, chat.me, (person) => successorWarning(person) !== ''));
  let successor = $derived((candidates.find(({ key }) => key === picked) ?? candidates[0])?.key);
  let after = $derived.by(() => {
    if (info?.access === 'public') {
      return 'You can join again.';
    }
    return info?.members === 1
      ? 'You lose access to all messages in this room. You are its last member, so nobody can invite you back.'
      : 'You lose access to all messages in this room. To come back, you need an invitation.';
  });

  async function submit(event: SubmitEvent) {
    event.preventDefault();
    isBusy = true;
    if (!(await heldChange.untilConnected(chat))) {
      return;
    }
    errorText = await leave(chat, room, successor);
    isBusy = false;
  }
</script>

<Dialog title="Leave {titleByName(chat, room)}?">
  <form onsubmit={submit} style:display="contents">
    {#if candidates.length > 0}
      <fieldset>
        <legend>Choose the room’s new owner</legend>
        <div class="rows long">
          {#each candidates as person (person.key)}
            {const { key, name } = $derived(person)}
            <div class="whole">
              <label class="act">
                <Avatar {name} person={key} size="s" /><span class="grow cut"><PersonName {key} claimed={name} /></span>
                {#if successorWarning(person) !== ''}<span class="t13 dim">{successorWarning(person)}</span>{/if}
                <input type="radio" name="heir" checked={key === successor} onchange={() => (picked = key)} />
              </label>
            </div>
          {/each}
        </div>
      </fieldset>
    {/if}
    <p class={{ 't13 dim': candidates.length > 0 }}>{after}</p>
    {#if errorText !== ''}<p role="alert">{escapeName(errorText)}</p>{/if}
    <div class="ends">
      <CancelButton {isBusy} onclick={() => view.dismiss()} />
      <button class="btn main" disabled={isBusy || (info?.role === 'owner' && !members.isKnown)}>Leave</button>
    </div>
  </form>
</Dialog>
