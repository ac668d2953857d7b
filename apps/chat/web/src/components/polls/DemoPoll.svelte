<script lang="ts">
  import type { Poll } from '../../lib/chat/content.ts';
  import { provenEntry } from '../../lib/chat/entries.ts';
  import { getChat } from '../../state/context.ts';
  import { sendPoll } from '../../state/polls/sending.ts';
  import { votingOf } from '../../state/polls/voting.svelte.ts';
  import type { Room } from '../../state/room.svelte.ts';
  import PollChoices from './PollChoices.svelte';

  const chat = getChat();

  /** The poll in the demo's empty lobby. It exists only in this browser until somebody votes. */
  let { room }: { room: Room } = $props();
  const POLL: Poll = {
    question: 'How do you get to the lake on Saturday?',
    choices: [
      { label: 'In Ada’s car', places: 2 },
      { label: 'By train', places: 0 },
      { label: 'By bike', places: 0 },
    ],
    deadlineUs: 0,
  };

  async function choose(choice: number) {
    // The waiting poll replaces this component, so its prop is read first.
    const lobby = room;
    const end = await sendPoll(chat, lobby, POLL).end;
    const entry = end.kind === 'agreed' ? provenEntry(end.verdict) : null;
    if (entry !== null) {
      votingOf(chat, lobby, entry.index).vote(choice);
    }
  }
</script>

<div class="poll offered">
  <PollChoices poll={POLL} standings={null} onchoose={choose} />
  <p class="t12">Your vote posts this poll in the lobby. Votes are not secret.</p>
</div>
