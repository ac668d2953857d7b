<script lang="ts">
  import { forgetful } from '../lib/home-screen.ts';
  import { getChat } from '../state/context.ts';
  import Icon from './Icon.svelte';

  /** What would cost the visitor a name, said before one is taken. */
  const { key } = getChat();
  const browser = forgetful(navigator);
</script>

{#if key.isStandIn}
  <p class="hint">
    You were here before, but this browser cannot read your key now. The key is kept: close the browser, and come back. A new name
    serves only until your old key can be read again.
  </p>
{:else if !key.isLasting}
  <p class="hint">
    This window keeps nothing: with it your name is gone. To keep it, open the page in an ordinary window, and allow cookies for
    it.
  </p>
{:else if browser !== null}
  <p class="hint">
    {browser.who} forgets your name if you stay away for a week. Your {browser.isDock ? 'Dock' : 'home screen'} keeps it: press
    <span role="img" aria-label="Share"><Icon name="share" small /></span>, then “Add to {browser.isDock
      ? 'Dock'
      : 'Home Screen'}”.
  </p>
{/if}
