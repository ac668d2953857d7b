<script lang="ts">
  import { untrack } from 'svelte';
  import { utf8 } from 'outvote-client/encoding';
  import { mentionsIn } from '../lib/chat/markup.ts';
  import { AT, partialMention } from '../lib/chat/mentions.ts';
  import type { Person } from '../lib/chat/rooms.ts';
  import { isEditable } from '../lib/chat/editable.ts';
  import { isTouchDevice, leadTo } from '../lib/browser/fields.ts';
  import { prefersPastedText, formatSize } from '../lib/media/files.ts';
  import { clusterNowMs } from '../lib/status/cluster-clock.ts';
  import { directionOf } from '../lib/text/direction.ts';
  import { hasWordStartingWith, startingWith } from '../lib/text/search.ts';
  import { sendDraft, sendFiles } from '../state/actions.ts';
  import { getChat } from '../state/context.ts';
  import { lazy } from '../state/lazy.svelte.ts';
  import type { Room } from '../state/room.svelte.ts';
  import { Upload } from '../state/upload.svelte.ts';
  import { view } from '../state/view.svelte.ts';
  import Icon from './Icon.svelte';
  import PersonName from './PersonName.svelte';
  import Quoted from './Quoted.svelte';

  const chat = getChat();

  type Props = { room: Room; title: string; canSend: boolean; onsend: () => void; onpage: (direction: -1 | 1) => void };
  let { room, title, canSend, onsend, onpage }: Props = $props();
  let { composer } = $derived(room);
  const MAX_BYTES = 16 * 1024;
  const MAX_NAMES = 6;
  let field = $state<HTMLTextAreaElement | null>(null);
  let picker = $state<HTMLInputElement | null>(null);
  let isChoosing = $state(false);
  let chosen = $state(0);
  /**
   * The text and the caret after the latest keystroke. Names are suggested only while both last.
   */
  let typed = $state.raw<{ text: string; caret: number } | null>(null);
  let sentTexts = $state(0);

  let bytes = $derived(utf8(composer.text).length);
  /** The attached files. They are sent with a new message, never with an edit. */
  let attached = $derived(composer.editing === null ? composer.attached : []);
  let files = $derived(attached.filter(({ isStuck }) => !isStuck));
  let edited = $derived(composer.editing === null ? undefined : room.entries.item(composer.editing));
  /** A file needs no text, so an empty edit removes its caption. */
  let hasFile = $derived(files.length > 0 || (edited?.kind === 'message' && edited.file !== null));
  let isReady = $derived(canSend && (composer.text.trim() !== '' || hasFile) && bytes <= MAX_BYTES);
  /** True while the user's newest message is on its way, so that it cannot be edited yet. */
  let isLatestWaiting = $derived(
    chat.unconfirmed
      .rowsOf(room)
      .some(({ key, isDeleted, waiting }) => key === chat.me && !isDeleted && !waiting.own?.isWithdrawn) ||
      chat.blobs.uploads.some((one) => one.room === room.name) ||
      composer.leaving.length > 0,
  );
  /** Whether Arrow Up has been pressed in vain, since that message was sent. */
  let isEditEarly = $state(false);
  $effect(() => {
    isEditEarly &&= isLatestWaiting && composer.text === '';
  });
  /** The partial name between an `@` and the caret, if the user may be typing a mention. */
  let asked = $derived(typed?.text === composer.text ? partialMention(typed.text.slice(0, typed.caret)) : undefined);
  let members = $state.raw<readonly Person[]>([]);
  let info = $derived(chat.rooms.info(room.name));
  let isPublic = $derived(info?.access !== 'invite-only');
  /** A mention can notify only somebody who may read the room. */
  let mentionable = $derived.by(() => {
    const readers = info?.direct ? [info.direct] : members.filter(({ bannedUntilUs }) => bannedUntilUs === 0);
    return isPublic ? chat.people.all : readers.map(({ key, name }) => ({ key, name: chat.people.corrected(key, name) }));
  });
  /** A name that was typed in full comes first, so that Enter never turns it into a longer one. */
  let names = $derived.by(() => {
    if (asked === undefined) {
      return [];
    }
    const byDisplayName = mentionable.filter(({ key }) => hasWordStartingWith(chat.people.displayNameOf(key), asked));
    const found = [...new Set([...startingWith(mentionable, asked), ...byDisplayName])];
    const offered = found.filter(({ key, name }) => key !== chat.me || name.toLowerCase() === asked?.toLowerCase());
    return offered.every(({ name }) => name === asked) ? [] : offered.slice(0, MAX_NAMES);
  });

  // Each mention gets a new finder, so that users who have just registered are suggested too.
  let isMentioning = $derived(asked !== undefined && isPublic);
  let findPeople = $derived(isMentioning ? lazy.parts?.peopleFinder(chat) : null);
  $effect(() => {
    void findPeople?.(asked ?? '');
  });

  // Load the room's members, because a mention may be pasted or name a member who never wrote.
  let hasAt = $derived(AT.test(composer.text));
  $effect(() => {
    if (hasAt) {
      chat.source.people(room.name).then(
        (all) => (members = all),
        () => undefined,
      );
    }
  });
  $effect(() => {
    const named = hasAt ? mentionsIn(composer.text, members) : [];
    members.filter(({ key }) => named.includes(key)).forEach(({ key, name }) => chat.people.noteName(key, name));
  });

  $effect(() => {
    composer.dropEditIf((index) => {
      const item = room.entries.item(index);
      return item?.kind === 'message' && item.isDeleted;
    });
  });

  // U28: typing ends when the text is sent or cleared.
  $effect(() => {
    if (composer.text === '') {
      chat.readMarks?.setTyping(null);
    }
  });

  export function focus() {
    field?.focus();
  }

  $effect(() => {
    const isAsked = composer.reply !== null || composer.editing !== null || chat.isNew;
    untrack(() => (isAsked ? field?.focus() : leadTo(field)));
    chat.isNew = false;
  });

  // The field grows with its text, up to eight lines. While a phone shows another screen, the
  // hidden field has no height, so it is measured again when it reappears.
  $effect(() => {
    void [composer.text, view.isAtList, view.panel];
    if (field !== null) {
      field.style.height = '';
      const height = Math.min(190, Math.max(field.clientHeight, field.scrollHeight));
      field.style.height = height === 0 ? '' : `${height}px`;
    }
  });

  function send(event?: Event) {
    event?.preventDefault();
    if (!isReady) {
      return;
    }
    isChoosing = false;
    onsend();
    if (files.length > 0) {
      void sendFiles(chat, room, files, composer.text);
    } else {
      sentTexts += Number(composer.editing === null);
      sendDraft(chat, room, composer.text.trim() === '' ? '' : composer.text);
    }
  }

  /** Replaces a range of the text, and leaves the caret after the new part. */
  function replace(start: number, end: number, part: string) {
    if (field !== null) {
      field.focus();
      // Assigning a whole new value would move the caret to the end.
      field.setRangeText(part, start, end, 'end');
      composer.text = field.value;
    }
    typed = null;
  }

  function take(name: string) {
    const caret = typed?.caret ?? 0;
    replace(caret - (asked?.length ?? 0), caret + Number(composer.text[caret] === ' '), `${name} `);
  }

  function insert(symbol: string) {
    replace(field?.selectionStart ?? 0, field?.selectionEnd ?? 0, symbol);
    isChoosing = false;
  }

  function changed({ currentTarget }: { currentTarget: HTMLTextAreaElement }) {
    typed = { text: currentTarget.value, caret: currentTarget.selectionEnd };
    chosen = 0;
    view.isTyping = true;
    chat.readMarks?.setTyping(canSend && composer.editing === null && typed.text !== '' ? room.name : null);
  }

  /** Closes the list of names if the caret has left the place where the user was typing. */
  function checkCaret() {
    if (field?.selectionEnd !== typed?.caret) {
      typed = null;
    }
  }

  function leave(event: KeyboardEvent) {
    if (event.key === 'Escape') {
      isChoosing = false;
      field?.focus();
    }
  }

  function editLatest() {
    const item = room.entries.recent.findLast((one) => one.kind === 'message' && one.key === chat.me && !one.isDeleted);
    isEditEarly = isLatestWaiting;
    if (!isLatestWaiting && item?.kind === 'message' && isEditable(item, clusterNowMs() * 1_000)) {
      composer.change(item.index, item.text);
    }
  }

  function keyed(event: KeyboardEvent) {
    // Safari marks the Enter that ends an IME composition (as in Chinese or Japanese) only by this
    // key code.
    const isComposing = event.isComposing || event.keyCode === 229;
    if (isComposing) {
      return;
    }
    checkCaret();
    const name = names[Math.min(chosen, names.length - 1)];
    const isComplete = event.key === 'Enter' && name?.name === asked;
    if (name !== undefined && !isComplete && ['Enter', 'Tab', 'ArrowUp', 'ArrowDown'].includes(event.key) && !event.shiftKey) {
      event.preventDefault();
      if (event.key === 'Enter' || event.key === 'Tab') {
        take(name.name);
      } else {
        chosen = (chosen + (event.key === 'ArrowDown' ? 1 : names.length - 1)) % names.length;
      }
    } else if (event.key === 'Enter' && !event.shiftKey && !isTouchDevice) {
      void send(event);
    } else if (event.key === 'ArrowUp' && composer.text === '' && composer.editing === null) {
      event.preventDefault();
      editLatest();
    } else if ((event.key === 'PageUp' || event.key === 'PageDown') && !event.shiftKey && !event.ctrlKey) {
      // A draft that is long enough to scroll keeps these keys.
      if (field !== null && field.scrollHeight <= field.clientHeight + 1) {
        event.preventDefault();
        onpage(event.key === 'PageUp' ? -1 : 1);
      }
    } else if (event.key === 'Escape' && name !== undefined) {
      typed = null;
    } else if (event.key === 'Escape' && isChoosing) {
      isChoosing = false;
    } else if (event.key === 'Escape' && (composer.reply !== null || composer.editing !== null)) {
      composer.cancel();
    }
  }

  function choose() {
    add(picker?.files);
    // Reset the file input, so that the user can pick the same file again.
    if (picker !== null) {
      picker.value = '';
    }
  }

  function add(chosen: FileList | undefined | null): boolean {
    if (chosen == null || chosen.length === 0) {
      return false;
    }
    // Even if the file is not accepted, stop the browser from opening it in place of the chat.
    if (!canSend) {
      return true;
    }
    view.isTyping = true;
    composer.attached = [...composer.attached, ...Array.from(chosen, (file) => new Upload(chat, file))];
    // Focus the text field, so that Enter sends the file.
    leadTo(field);
    return true;
  }

  function pasted(event: ClipboardEvent) {
    const { clipboardData: data } = event;
    const names = Array.from(data?.files ?? [], ({ name }) => name);
    if (!prefersPastedText(data?.getData('text/plain') ?? '', names) && add(data?.files)) {
      event.preventDefault();
    }
  }
</script>

<svelte:window
  ondragover={(event) => event.dataTransfer?.types.includes('Files') && event.preventDefault()}
  ondrop={(event) => add(event.dataTransfer?.files) && event.preventDefault()}
/>

<form class="composer" onsubmit={send}>
  {#if names.length > 0}
    <div class="pop names" id="names" role="listbox" aria-label="People">
      {#each names as { key, name }, at (key)}
        <!-- Keyboard users choose an option from the text field. -->
        <!-- svelte-ignore a11y_click_events_have_key_events -->
        <div role="option" id="name-{at}" tabindex="-1" aria-selected={at === chosen} onclick={() => take(name)}>
          <PersonName {key} claimed={name} />
        </div>
      {/each}
    </div>
  {/if}
  {#if composer.reply !== null || composer.editing !== null}
    <div class="tray">
      <div class={['grow quote', { cut: composer.editing === null }]}>
        {#if composer.reply === null}
          <b>Edit your message.</b> The new text replaces the old one for everybody.
        {:else}
          <Quoted {room} index={composer.reply} />
        {/if}
      </div>
      <button
        type="button"
        class="icon"
        aria-label={composer.editing === null ? 'Cancel reply' : 'Cancel editing'}
        onclick={() => composer.cancel()}
      >
        <Icon name="x" />
      </button>
    </div>
  {/if}
  {#if lazy.parts !== null}
    <lazy.parts.UploadOrder
      {room}
      {sentTexts}
      isWriting={composer.editing === null && composer.text !== '' && files.length === 0}
    />
    {#if attached.length > 0}<lazy.parts.AttachedFiles {room} {attached} />{/if}
  {/if}
  {#if isChoosing && lazy.parts !== null}<div class="tray" role="none" onkeydown={leave}>
      <lazy.parts.EmojiPicker onpick={insert} />
    </div>{/if}
  {#if isEditEarly}<div class="tray t13" role="status">You can edit your last message once it is confirmed.</div>{/if}
  {#if bytes > MAX_BYTES}<div class="tray t13" role="alert">
      This message is too long ({formatSize(bytes)}). Send it in parts.
    </div>{/if}
  {#if composer.editing === null}
    <input class="sr" type="file" multiple tabindex="-1" aria-hidden="true" bind:this={picker} onchange={choose} />
    <button type="button" class="icon" aria-label="Add a picture or a file" onclick={() => picker?.click()}>
      <Icon name="picture" />
    </button>
  {:else}
    <span></span>
  {/if}
  <textarea
    rows="1"
    dir={directionOf(composer.text)}
    aria-label="Message {title}"
    placeholder="Message {title}"
    aria-controls={names.length > 0 ? 'names' : undefined}
    aria-activedescendant={names.length > 0 ? `name-${chosen}` : undefined}
    bind:this={field}
    bind:value={composer.text}
    onkeydown={keyed}
    onkeyup={checkCaret}
    onclick={checkCaret}
    oninput={changed}
    onpaste={pasted}></textarea>
  <button
    type="button"
    class="icon desk"
    aria-label="Emoji"
    aria-expanded={isChoosing}
    onclick={() => (isChoosing = !isChoosing)}
  >
    <Icon name="smile" />
  </button>
  {#if composer.editing === null}
    <!-- On a phone, the text needs this button's space. -->
    <button
      type="button"
      class={['icon', { desk: composer.text !== '' }]}
      aria-label="Create a poll"
      disabled={!canSend}
      onclick={() => (view.dialog = { kind: 'new-poll', room: room.name, onsend })}
    >
      <Icon name="poll" />
    </button>
  {/if}
  {#if lazy.parts !== null}<lazy.parts.VoiceRecorder {room} {canSend} {onsend} />{/if}
  <!-- The text field keeps the focus, so that a phone's keyboard stays open. -->
  <button
    class={['send', { ready: isReady }]}
    aria-label="Send"
    disabled={!isReady}
    onmousedown={(event) => event.preventDefault()}
  >
    <Icon name="send" />
  </button>
</form>
