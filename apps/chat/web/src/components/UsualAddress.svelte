<script lang="ts">
  import { copy } from '../lib/browser/copy.ts';
  import { getChat } from '../state/context.ts';
  import { otherAddresses } from '../state/machines.ts';
  import Dialog from './Dialog.svelte';
  import Icon from './Icon.svelte';

  const chat = getChat();

  /**
   * A browser stores keys per address, so a member is a stranger at another friend's address. This
   * takes the opened link there. It lists only signed addresses, because the link may be secret.
   */
  let isOpen = $state(false);
  let isCopied = $state(false);
  let others = $derived(otherAddresses(chat));
  let isInvited = $derived(chat.invitationFlow.invitation !== null);
</script>

{#if isInvited || others.length > 0}
  <p class="usual t13">
    <span class="dim">Already a member?</span>
    <button
      class="link"
      onclick={() => {
        isOpen = true;
        isCopied = false;
      }}
    >
      Open at my usual address
    </button>
  </p>
{/if}
{#if isOpen}
  <div class="addresses">
    <Dialog title="Where do you usually chat?" onclose={() => (isOpen = false)}>
      <p>Your browser knows you only at the address where you joined. This is {location.host}.</p>
      {#if others.length > 0}
        <ul class="rows" aria-label="Addresses">
          {#each others as { id, url, name } (id)}
            <li class="whole">
              <a class="act" href="{url}/{location.hash}">
                <Icon name="laptop" /><span class="grow">{name}<span class="dim">{url}</span></span><Icon name="next" small />
              </a>
            </li>
          {/each}
        </ul>
      {/if}
      {#if isInvited}
        <p class="t13">
          {others.length > 0 ? 'If you use another address or the installed app, open' : 'Open'} the chat as usual, and paste the invitation
          into its search box.
          <button class="link" onclick={async () => (isCopied = await copy(location.href))}>
            {isCopied ? 'Copied' : 'Copy the invitation'}
          </button>
        </p>
      {/if}
    </Dialog>
  </div>
{/if}

<style>
  .usual {
    margin: calc(-1 * var(--s4)) 0 var(--s2);
  }
  .usual .link {
    padding: var(--s3) 0;
  }
  .addresses {
    text-align: start;
  }
</style>
