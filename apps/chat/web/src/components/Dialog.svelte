<script lang="ts">
  import type { Snippet } from 'svelte';
  import { lazy } from '../state/lazy.svelte.ts';
  import { view } from '../state/view.svelte.ts';
  import Icon from './Icon.svelte';

  /** Changing `step` signals that the dialog has new content, and resets the keyboard focus. */
  type Props = { title: string; kind?: string; step?: string; onclose?: () => void; children: Snippet };
  let { title, kind = '', step, onclose, children }: Props = $props();
  let dialog = $state<HTMLDialogElement | null>(null);
  /**
   * Whether the click started outside the dialog. A drag that starts inside, such as a text
   * selection, must not close it.
   */
  let isOutside = false;
  /** The fields that the user has typed in. A stray tap outside must not discard their text. */
  const edited = new Set<HTMLInputElement | HTMLTextAreaElement>();
  const owner = view.dialog;
  /** A dialog that interrupts typing focuses no button: the next space or Enter would press it. */
  const interruptsTyping = owner === null && view.isTyping;

  $effect(() => {
    void step;
    if (dialog?.open === false) {
      dialog.showModal();
    }
    // By default the browser would focus the first button, which is the close button.
    ((interruptsTyping ? null : dialog?.querySelector<HTMLElement>('[data-first]')) ?? dialog)?.focus();
  });

  function noteInput({ target }: Event) {
    const isText = target instanceof HTMLTextAreaElement || (target instanceof HTMLInputElement && target.type === 'text');
    if (isText && kind !== 'quick') {
      edited.add(target);
    }
  }

  function clicked({ target }: MouseEvent) {
    if (isOutside && target === dialog && ![...edited].some(({ isConnected, value }) => isConnected && value !== '')) {
      dialog?.close();
    }
  }

  function closed() {
    view.closed(owner);
    onclose?.();
  }
</script>

<!-- Clicking outside closes the dialog, unless it has typed text. Keyboard users press Escape. -->
<dialog
  bind:this={dialog}
  class={kind}
  aria-labelledby={kind === 'quick' ? undefined : 'dialog-title'}
  aria-label={kind === 'quick' ? title : undefined}
  tabindex="-1"
  onclose={closed}
  onpointerdown={(event) => (isOutside = event.target === dialog)}
  oninput={noteInput}
  onclick={clicked}
>
  {#if kind === 'quick'}
    {@render children()}
  {:else}
    <div class="head">
      <h2 id="dialog-title">{title}</h2>
      <button type="button" class="icon" aria-label="Close" onclick={() => dialog?.close()}><Icon name="x" /></button>
    </div>
    <div class="in">
      {@render children()}
      {#if lazy.parts !== null}<lazy.parts.WaitingInDialog />{/if}
    </div>
  {/if}
</dialog>
