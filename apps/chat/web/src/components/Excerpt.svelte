<script lang="ts">
  import { directionOf, withIsolatedMentions } from '../lib/text/direction.ts';

  /** A message's text without markup, in its own direction. */
  let { text }: { text: string } = $props();
</script>

<bdi dir={directionOf(text)}>{withIsolatedMentions(text)}</bdi>
