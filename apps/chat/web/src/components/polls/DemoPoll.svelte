<script lang="ts">
  import { getChat } from '../../state/context.ts';
  import { DEMO_POLL, postDemoPoll } from '../../state/polls/demo-poll.ts';
  import type { Room } from '../../state/room.svelte.ts';
  import PollChoices from './PollChoices.svelte';

  const chat = getChat();

  /** The poll in the demo's empty lobby. It exists only in this browser until somebody votes. */
  let { room }: { room: Room } = $props();
</script>

<div class="poll offered">
  <PollChoices poll={DEMO_POLL} standings={null} onchoose={(choice) => postDemoPoll(chat, room, choice)} />
  <p class="t12">Your vote posts this poll in the lobby. Votes are not secret.</p>
</div>
