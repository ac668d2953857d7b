<script lang="ts">
  import { fromHex } from '../lib/bytes.ts';
  import type { Operation, Role } from '../lib/chat/operations.ts';
  import type { Person } from '../lib/chat/rooms.ts';
  import { directWith } from '../state/actions.ts';
  import { getChat } from '../state/context.ts';
  import { Links } from '../state/links.svelte.ts';
  import { view } from '../state/view.svelte.ts';

  const chat = getChat();

  type Props = {
    room: string;
    person: Person;
    role: Role;
    own: Role;
    isPublic: boolean;
    onchange: (operation: Operation) => void;
  };
  let { room, person, role, own, isPublic, onchange }: Props = $props();
  const HOUR_US = 3_600 * 1_000_000;
  const RANKS: readonly Role[] = ['member', 'moderator', 'owner'];

  let key = $derived(fromHex(person.key) ?? new Uint8Array());
  /** A moderator acts on members, an owner on all but owners. */
  let isAbove = $derived(RANKS.indexOf(own) > RANKS.indexOf(role));
  let isNew = $derived(chat.version > 1);
  let isMuted = $derived(person.mutedUntilUs / 1_000 > Date.now());
  let isBanned = $derived(person.bannedUntilUs / 1_000 > Date.now());
  const inHours = (hours: number) => Date.now() * 1_000 + hours * HOUR_US;

  /** What cannot be undone by the same press is asked for once. */
  let asked = $state<{ words: string; question: string; about: string; isOut?: boolean; act: () => void } | null>(null);
  let name = $derived(chat.people.shown(person.key, person.name));

  async function write() {
    const direct = await directWith(chat, person.key);
    view.dismiss();
    chat.open(direct ?? room);
  }

  const restrict = (what: 'mute' | 'ban', hours: number) =>
    onchange({ kind: 'restrict', room, person: key, what, untilUs: hours === 0 ? 0 : inHours(hours) });
  const make = (to: Role) => onchange({ kind: 'set-role', room, person: key, role: to });
</script>

{#if asked !== null}
  <div class="grow asked" role="group" aria-label={asked.words}>
    <p><b>{asked.question}</b></p>
    <p class="t13 dim">
      {asked.about}
      <!-- They may know them. -->
      {#if asked.isOut}{#await new Links(room, chat).isOpen() then isOpen}{#if isOpen}All invitation links to this room end, too:
            make a new one.{/if}{/await}{/if}
    </p>
    <div class="ends">
      <button class="btn small" onclick={() => (asked = null)}>Cancel</button>
      <button class="btn small" {@attach (button) => button.focus()} onclick={() => (asked?.act(), (asked = null))}>
        {asked.words}
      </button>
    </div>
  </div>
{:else}
  <div class="menu grow" role="group" aria-label="What to do with {person.name}">
    {#if isNew}<button onclick={write}>Write to them<span>In a room for the two of you</span></button>{/if}
    {#if isNew && own === 'owner' && role !== 'owner'}
      {#if role === 'member'}<button onclick={() => make('moderator')}>
          Make a moderator<span>Can mute and remove</span>
        </button>{:else}<button onclick={() => make('member')}>Make a member<span>Like others</span></button>{/if}
      <button
        onclick={() =>
          (asked = {
            words: 'Make an owner',
            question: `Make ${name} an owner?`,
            about: 'They can do all that you can, and you cannot undo it.',
            act: () => make('owner'),
          })}
      >
        Make an owner<span>Can do all that you can</span>
      </button>
    {/if}
    {#if isAbove && isBanned}
      <button onclick={() => restrict('ban', 0)}>Let them come back<span>They are banned now</span></button>
    {:else if isAbove}
      {#if isNew && isMuted}
        <button onclick={() => restrict('mute', 0)}>Let them write<span>They are muted now</span></button>
      {:else if isNew}
        <button onclick={() => restrict('mute', 1)}>Mute for an hour<span>They read, and do not write</span></button>
      {/if}
      {#if isNew}<button
          onclick={() =>
            (asked = {
              words: 'Ban for a week',
              question: `Ban ${name} for a week?`,
              about: 'They are put out, and cannot come back before.',
              isOut: true,
              act: () => restrict('ban', 7 * 24),
            })}
        >
          Ban for a week<span>They cannot come back before</span>
        </button>{/if}
      {#if isNew || !isPublic}<button
          onclick={() =>
            (asked = {
              words: 'Remove',
              question: `Remove ${name}?`,
              about: isPublic ? 'They can join again.' : 'They read and write here again once somebody invites them.',
              isOut: true,
              act: () => onchange({ kind: 'remove', room, member: key }),
            })}
        >
          Remove<span>{isPublic ? 'They can join again' : 'Until they are invited again'}</span>
        </button>{/if}
    {/if}
    {#if !isNew && !isAbove}<span class="t13 dim">There is nothing that you could do.</span>{/if}
  </div>
{/if}

<style>
  .asked {
    display: grid;
    gap: var(--s1);
    padding: var(--s2);
  }
  .ends {
    display: flex;
    justify-content: flex-end;
    gap: var(--s2);
    margin-top: var(--s1);
  }
</style>
