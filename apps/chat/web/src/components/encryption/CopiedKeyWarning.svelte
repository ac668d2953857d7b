<script lang="ts">
  import { getChat } from '../../state/context.ts';
  import { view } from '../../state/view.svelte.ts';

  /**
   * K11: warns that someone has used this device's key for an action that this device has no record
   * of.
   */
  const { ownKey } = getChat().encryption;
</script>

{#if ownKey.keyWarning === 'asked'}
  <span>Was this device restored from a backup?</span>
  <button class="link wide" onclick={() => ownKey.answer(null)}>Yes</button>
  <button class="link wide" onclick={() => ownKey.answer('copied')}>No</button>
{:else}
  <span class="desk">
    Somebody has copied this device’s key, and can use your account. Link another device, and remove this one.
  </span>
  <span class="phone">Its key was copied. Replace this device.</span>
  <button class="link" onclick={() => (ownKey.answer(null), (view.dialog = { kind: 'profile' }))}>Your devices</button>
{/if}
