<script lang="ts">
  import { untrack } from 'svelte';
  import type { Poll } from '../../lib/chat/content.ts';
  import type { MessageItem } from '../../lib/chat/timeline.ts';
  import { doubtsOf, tally } from '../../lib/polls/tally.ts';
  import { clusterNowMs } from '../../lib/status/cluster-clock.ts';
  import { escapeName } from '../../lib/text/escape.ts';
  import { deadline, fullTime } from '../../lib/text/times.ts';
  import { getChat } from '../../state/context.ts';
  import { now } from '../../state/now.svelte.ts';
  import { castDemoVote } from '../../state/polls/demo-poll.ts';
  import { TOO_LATE, votingOf } from '../../state/polls/voting.svelte.ts';
  import type { Room } from '../../state/room.svelte.ts';
  import { view } from '../../state/view.svelte.ts';
  import MessageText from '../MessageText.svelte';
  import PollChoices from './PollChoices.svelte';

  const chat = getChat();

  /** A confirmed poll with its count. */
  let { room, item, poll, isStop }: { room: Room; item: MessageItem; poll: Poll; isStop: boolean } = $props();
  /** A deadline that is further away than this is left to the next tick of `now`. */
  const TIMER_MS = 60_000;
  const voting = untrack(() => votingOf(chat, room, item.index));
  const { ballots } = voting;
  let isPast = $state(false);
  let standings = $derived(ballots.votes && tally(poll, item.index, ballots.votes));
  let voters = $derived(standings?.map(({ placed, waiting }) => [...placed, ...waiting]) ?? []);
  let counted = $derived(voters.findIndex((all) => all.some(({ key }) => key === chat.me)));
  let chosen = $derived(voting.pending === null ? (counted < 0 ? null : counted) : voting.pending.choice);
  let isClosed = $derived(isPast || ballots.isFinal);
  let lastVote = $derived(item.lastVote);
  /** G82: a change of the room's members can free a place. */
  let lastChange = $derived(
    poll.choices.some(({ places }) => places > 0) && room.entries.recent.findLast(({ kind }) => kind === 'change')?.index,
  );
  /** True if the count can change without a new vote. */
  let isUnsettled = $derived(voting.isBehind || ballots.lockedCount > 0 || (isPast && !ballots.isFinal));
  let doubts = $derived(doubtsOf(ballots.votes ?? []));
  let tabindex = $derived(isStop ? 0 : -1);

  let status = $derived.by(() => {
    const queue = (standings?.[counted]?.waiting.findIndex(({ key }) => key === chat.me) ?? -1) + 1;
    if (voting.errorText !== '') {
      return escapeName(voting.errorText);
    } else if (voting.pending !== null) {
      return 'Your vote counts once it is confirmed.';
    } else if (voting.isBehind) {
      return 'The votes cannot be verified right now, so some may be missing.';
    } else if (queue > 0) {
      return `You are number ${queue} on the waiting list.`;
    }
    return poll.choices[counted]?.places ? 'You have a place.' : '';
  });

  // An idle chat makes no blocks, so the replicas' clocks decide when the poll has ended. The
  // result is final only later, because a block from before the deadline can still be committed.
  $effect(() => {
    void now.ms;
    const leftMs = poll.deadlineUs === 0 ? Infinity : poll.deadlineUs / 1_000 - clusterNowMs();
    isPast = leftMs <= 0;
    const timer = leftMs > 0 && leftMs < TIMER_MS ? setTimeout(() => (isPast = true), leftMs) : undefined;
    return () => clearTimeout(timer);
  });
  // G81: an entry with the poll's vote tag is only the cue to ask. The count comes from the query.
  $effect(() => {
    void [lastVote, lastChange, chat.cluster.connectionCount, isUnsettled && [item, now.ms]];
    untrack(() => void voting.refresh());
  });
  $effect(() => {
    const { waiting } = chat.sender;
    untrack(() => voting.adopt(waiting));
  });
  $effect(() => untrack(() => castDemoVote(chat, room, poll, voting)));
  $effect(() => {
    const all = voters.flat();
    untrack(() => all.forEach(({ key, author }) => chat.people.noteName(key, author)));
  });

  function choose(choice: number | null) {
    if (isClosed) {
      voting.errorText = TOO_LATE;
    } else if (choice !== chosen) {
      voting.vote(choice);
    }
  }
</script>

{#if voting.isMissing}
  <MessageText text={item.text} {isStop} />
{:else}
  <div class="poll">
    <PollChoices
      {poll}
      {standings}
      {chosen}
      isPending={voting.pending !== null}
      isDisabled={isClosed}
      {isStop}
      onchoose={choose}
    />
    <p class="t12 dim">
      {#if isClosed}Ended {fullTime(poll.deadlineUs, now.today)}.{:else if poll.deadlineUs !== 0}Ends {deadline(
          poll.deadlineUs,
        )}.{/if}
      {#if ballots.isFinal}The result is final.{/if}
      Votes are not secret.
    </p>
    {#if doubts.length > 0}
      <p class="t12">
        {#if ballots.lockedCount > 0}The count is incomplete.{/if}
        {#each doubts as { key, author, reason } (key)}
          <span>
            A vote by <bdi>{chat.people.shown(key, author)}</bdi>
            {reason === 'not verified' ? 'is not verified' : reason}.
          </span>
        {/each}
      </p>
    {/if}
    <p class="t12 outcome" role="status">{status}</p>
    <div class="links">
      <button class="link" {tabindex} onclick={() => (view.dialog = { kind: 'votes', room: room.name, index: item.index })}>
        Show the votes
      </button>
      {#if !isClosed && chosen !== null}
        <button class="link" {tabindex} onclick={() => choose(null)}>Retract my vote</button>
      {:else if isClosed && !chat.encryption.isRoomEncrypted(room.name)}
        <button class="link" {tabindex} disabled={voting.isSaving} onclick={() => voting.saveResult()}>Save the result</button>
      {/if}
    </div>
  </div>
{/if}
