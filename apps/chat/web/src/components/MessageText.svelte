<script lang="ts">
  import { invitationHere } from '../lib/chat/invitation.ts';
  import { shownLink, targetOf } from '../lib/chat/links.ts';
  import { blocks } from '../lib/chat/markup.ts';
  import { AT } from '../lib/chat/mentions.ts';
  import { beginning } from '../lib/chat/text.ts';
  import { copy } from '../lib/browser/copy.ts';
  import { splitAtMentions } from '../lib/text/direction.ts';
  import { getChat } from '../state/context.ts';
  import Icon from './Icon.svelte';

  const chat = getChat();

  let { text, isStop = true, children }: { text: string; isStop?: boolean; children?: import('svelte').Snippet } = $props();
  let isWhole = $state(false);
  let first = $derived(beginning(text));
  let names = $derived(new Set(AT.test(text) ? chat.people.all.map(({ name }) => name) : []));
  let parts = $derived(blocks(text, names, isWhole ? text.length : first.length));
  let copied = $state(-1);
  let tabindex = $derived(isStop ? 0 : -1);

  async function copyCode(code: string, at: number) {
    copied = (await copy(code)) ? at : -1;
    setTimeout(() => (copied = -1), 2_000);
  }
</script>

<!-- Whitespace in this markup would be visible in the message. -->
{#each parts as block, at (at)}
  {#if block.kind === 'code'}
    <div class="code">
      <!-- Focusable, so that keyboard users can scroll long lines. -->
      <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
      <pre tabindex="0" role="group" aria-label="Code" class="words">{block.text}</pre>
      <button
        class="icon"
        {tabindex}
        aria-label={copied === at ? 'Copied' : 'Copy the code'}
        onclick={() => copyCode(block.text, at)}
      >
        <Icon name={copied === at ? 'check' : 'copy'} small />
      </button>
    </div>
  {:else}
    <p class="text" dir="auto">
      <span class="words">
        {#each block.pieces as piece, place (place)}{#if piece.kind === 'link'}{const here = $derived(
              invitationHere(piece.text, chat.committee.cluster),
            )}<a
              class="link"
              href={here ?? targetOf(piece.text)}
              {tabindex}
              dir="ltr"
              target={here === null ? '_blank' : undefined}
              rel="noopener noreferrer nofollow"
            >
              {shownLink(piece.text)}
            </a>{:else if piece.kind === 'code'}<code dir="auto">{piece.text}</code>{:else if piece.kind === 'mention'}<bdi
              class="at"
            >
              {piece.text}
            </bdi>{:else}{#each splitAtMentions(piece.text) as part, n (n)}{#if n % 2 === 1}<bdi>
                  {part}
                </bdi>{:else}{part}{/if}{/each}{/if}{/each}
      </span>{#if at === parts.length - 1}{@render children?.()}{/if}
    </p>
  {/if}
{/each}
{#if parts.at(-1)?.kind !== 'paragraph'}{@render children?.()}{/if}
{#if first !== text}
  <button class="link t13" {tabindex} aria-expanded={isWhole} onclick={() => (isWhole = !isWhole)}>
    {isWhole ? 'Show less' : 'Show all'}
  </button>
{/if}
