<script lang="ts">
  import { getChat } from '../state/context.ts';

  const chat = getChat();

  /**
   * G85: a user's unique name, after their display name if they have one. Where space is short, the
   * display name is cut first. `claimed` is the name that an entry or a list gives for the user.
   */
  let { key, claimed = '' }: { key: string; claimed?: string } = $props();
  let unique = $derived(chat.people.uniqueName(key, claimed));
  let leading = $derived(unique === '' ? '' : chat.people.leadingName(key, claimed));
</script>

{#if leading === ''}<bdi>{unique || 'Somebody'}</bdi>{:else}<span class="named" dir="ltr">
    <bdi class="cut">{leading}</bdi>
    <span class="unique">(@<bdi>{unique}</bdi>)</span>
  </span>{/if}
