<script lang="ts">
  import { getChat } from '../state/context.ts';
  import Avatar from './Avatar.svelte';
  import PersonName from './PersonName.svelte';

  const chat = getChat();

  /** A compact list of users, such as a choice's voters or a message's readers. */
  let { people }: { people: readonly string[] } = $props();
</script>

{#if people.length > 0}
  <ol class="people-list">
    {#each people as key (key)}
      <li><Avatar name={chat.people.nameOf(key)} person={key} size="s" /><span class="grow cut"><PersonName {key} /></span></li>
    {/each}
  </ol>
{/if}
