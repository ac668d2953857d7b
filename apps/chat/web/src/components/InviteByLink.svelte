<script lang="ts">
  import { untrack } from 'svelte';
  import type { IssuedInvitation } from '../lib/chat/issued-invitations.ts';
  import { LOBBY } from '../lib/chat/rooms.ts';
  import { escapeName } from '../lib/text/escape.ts';
  import { dayName, deadline, lastDay } from '../lib/text/times.ts';
  import { plural } from '../lib/text/english.ts';
  import { inDays, Links, usualTerms } from '../state/links.svelte.ts';
  import type { Chat } from '../state/chat.svelte.ts';
  import InviteByName from './InviteByName.svelte';
  import LinkBox from './LinkBox.svelte';

  let { room, chat }: { room: string; chat: Chat } = $props();
  const links = untrack(() => new Links(room, chat));
  const started = links.begin();
  const DAYS = [
    [1, 'A day'],
    [7, 'A week'],
    [30, 'A month'],
  ] as const;

  let terms = $derived(links.shown ?? usualTerms());
  /**
   * Whether the displayed link may have been shared. If so, it stays valid when the user creates
   * another link.
   */
  let isGiven = $derived(links.inUse.some(({ key }) => key === links.shown?.key));
  let isChanging = $state(false);
  let uses = $state(5);
  let days = $state<number>(7);
  let label = $state('');
  let hasHistory = $state(false);
  let isRoomEncrypted = $derived(chat.encryption.isRoomEncrypted(room));
  let members = $derived(chat.rooms.info(room)?.members);

  // Refresh the links when the member count changes, because someone may join while the dialog is
  // open.
  $effect(() => {
    void members;
    void started.then(() => links.refresh());
  });

  async function change(event: SubmitEvent) {
    event.preventDefault();
    await links.make({ uses, untilUs: inDays(days), label: label.trim(), hasHistory });
    isChanging = links.errorText !== '';
  }

  function titleOf({ label, by, guests: joined }: IssuedInvitation): string {
    const guests = joined.map(({ name }) => escapeName(name)).join(', ');
    return escapeName(label) || guests || (by === chat.me ? 'Your link' : `By ${chat.people.shown(by) || 'somebody else'}`);
  }

  function stateOf({ guests: joined, uses, untilUs, isOpen }: IssuedInvitation): string {
    const last = joined.at(-1)?.timeUs ?? 0;
    return `${joined.length} of ${plural(uses, 'person', 'people')} joined, ${isOpen ? `until ${lastDay(untilUs)}` : dayName(last).replace('Today', 'today')}`;
  }
</script>

{#if isChanging}
  <form onsubmit={change} style:display="contents">
    {#if isRoomEncrypted}
      <fieldset>
        <legend>What can they read?</legend>
        <div class="seg">
          <label><input class="sr" type="radio" name="history" value={false} bind:group={hasHistory} />New messages</label>
          <label><input class="sr" type="radio" name="history" value={true} bind:group={hasHistory} />Everything</label>
        </div>
      </fieldset>
    {/if}
    <div>
      <label class="name" for="uses">For how many people?</label>
      <input
        class="field"
        id="uses"
        type="number"
        min="1"
        max="100"
        bind:value={uses}
        required
        {@attach (field) => field.focus()}
      />
    </div>
    <fieldset>
      <legend>For how long?</legend>
      <div class="seg">
        {#each DAYS as [value, text] (value)}<label>
            <input class="sr" type="radio" name="days" {value} bind:group={days} />{text}
          </label>{/each}
      </div>
    </fieldset>
    <div>
      <label class="name" for="label">What is it for?</label>
      <input
        class="field"
        id="label"
        bind:value={label}
        placeholder={isRoomEncrypted ? 'A note for yourself' : 'A note for this room’s owners and moderators'}
        maxlength="64"
        autocomplete="off"
      />
    </div>
    {#if links.errorText !== ''}<p role="alert">{escapeName(links.errorText)}</p>{/if}
    <div class="ends">
      <button type="button" class="btn" onclick={() => (isChanging = false)}>Cancel</button>
      <button class="btn main">Make the link</button>
    </div>
  </form>
  <InviteByName {room} {hasHistory} label="Or invite somebody by name" />
{:else}
  <LinkBox url={links.shown?.url ?? ''} ongive={() => links.give()}>
    {#if isRoomEncrypted}
      <p>
        Anyone with this link can write in this room, and read {terms.hasHistory
          ? 'all messages that you can read'
          : 'new messages'}. It opens no other room.
      </p>
    {:else if room === LOBBY}
      <p>Anyone with this link can write in the lobby and in all public rooms, and read all their messages.</p>
    {:else}
      <p>Anyone with this link can write in this room, and read all its messages. It opens no other room.</p>
    {/if}
    <p class="t13 dim terms">
      For up to {plural(terms.uses, 'person', 'people')}, until {deadline(terms.untilUs)}.
      <button class="link" onclick={() => (isChanging = true)}>{isGiven ? 'Make another link' : 'Change'}</button>
    </p>
  </LinkBox>
  {#if links.errorText !== ''}<p role="alert">{escapeName(links.errorText)}</p>{/if}
  {#if links.inUse.length > 0}
    <div>
      <h3 class="t13">Links in use</h3>
      <ul class="rows">
        {#each links.inUse as invitation (invitation.key)}
          <li title={invitation.guests.map(({ name }) => escapeName(name)).join(', ')}>
            <div class="grow">
              <bdi>{titleOf(invitation)}</bdi>
              <div class="dim">{stateOf(invitation)}</div>
            </div>
            {#if invitation.isOpen}<button
                class="btn small"
                aria-label="Withdraw {titleOf(invitation)}"
                onclick={() => links.withdraw(invitation.key)}
              >
                Withdraw
              </button>{/if}
          </li>
        {/each}
      </ul>
    </div>
  {/if}
{/if}
