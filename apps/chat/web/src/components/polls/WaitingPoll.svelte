<script lang="ts">
  import type { Poll } from '../../lib/chat/content.ts';
  import PollChoices from './PollChoices.svelte';

  /** An unconfirmed poll. It has no index yet, so no vote can name it. */
  let { poll }: { poll: Poll } = $props();
</script>

<div class="poll">
  <PollChoices {poll} standings={null} isDisabled isStop={false} onchoose={() => undefined} />
  <p class="t12 dim">Voting starts when the poll is confirmed.</p>
</div>
