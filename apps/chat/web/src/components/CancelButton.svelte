<script lang="ts">
  import { heldChange } from '../state/held-change.svelte.ts';

  /**
   * A dialog's Cancel button. `isBusy` is true from the moment at which the user confirms a change.
   * Once that change has been signed, nothing can take it back, and the button is disabled.
   */
  let { isBusy, onclick }: { isBusy: boolean; onclick: () => void } = $props();
</script>

<button type="button" class="btn" disabled={isBusy && !heldChange.isWaiting} {onclick}>Cancel</button>
