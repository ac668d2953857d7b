<script lang="ts">
  import type { Poll } from '../../lib/chat/content.ts';
  import { tally, type Voter } from '../../lib/polls/tally.ts';
  import { plural } from '../../lib/text/english.ts';
  import { getChat } from '../../state/context.ts';
  import { votingOf } from '../../state/polls/voting.svelte.ts';
  import type { Room } from '../../state/room.svelte.ts';
  import Dialog from '../Dialog.svelte';
  import PeopleList from '../PeopleList.svelte';

  const chat = getChat();

  /** Lists everybody who has voted, in the agreed order (G82). */
  let { room, index, poll }: { room: Room; index: number; poll: Poll | undefined } = $props();
  let votes = $derived(votingOf(chat, room, index).ballots.votes);
  const keysOf = (voters: readonly Voter[]) => voters.map(({ key }) => key);
</script>

<Dialog title="Votes">
  <p class="text question" dir="auto">{poll?.question ?? 'This poll was deleted.'}</p>
  {#each votes === null || poll === undefined ? [] : tally(poll, index, votes) as { placed, waiting }, at (at)}
    <section>
      <h3 class="t13 text"><bdi>{poll?.choices[at]?.label}</bdi>: {plural(placed.length + waiting.length, 'vote')}</h3>
      <PeopleList people={keysOf(placed)} />
      {#if waiting.length > 0}
        <h4 class="t13 dim">Waiting list</h4>
        <PeopleList people={keysOf(waiting)} />
      {/if}
    </section>
  {:else}
    {#if poll !== undefined}<p>The votes have not been loaded yet.</p>{/if}
  {/each}
</Dialog>
