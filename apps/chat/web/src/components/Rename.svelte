<script lang="ts">
  import { untrack } from 'svelte';
  import { plainTitle, iconTextOf } from '../lib/chat/titles.ts';
  import { emojiName } from '../lib/text/emoji.ts';
  import { escapeName, typedName } from '../lib/text/escape.ts';
  import { submitOperation } from '../state/actions.ts';
  import { getChat } from '../state/context.ts';
  import { heldChange } from '../state/held-change.svelte.ts';
  import { nameEncryptedRoom } from '../state/encryption/inviting.ts';
  import { view } from '../state/view.svelte.ts';
  import CancelButton from './CancelButton.svelte';
  import Dialog from './Dialog.svelte';
  import EmojiPicker from './EmojiPicker.svelte';
  import Avatar from './Avatar.svelte';
  import Icon from './Icon.svelte';

  const chat = getChat();

  let { room }: { room: string } = $props();
  const SIGNS = ['🧗', '🏔️', '📚', '🍕'];
  const HUES = { Green: 152, Blue: 212, Violet: 280, Pink: 340, Orange: 24, Yellow: 46 };
  const MAX_SIGN_BYTES = 32;
  const [before, plain] = untrack(() => [chat.rooms.appearances.of(room), plainTitle(room)] as const);

  let typed = $state(before?.title || plain);
  let sign = $state(before?.sign ?? '');
  let hue = $state(before?.hue ?? null);
  /** The suggested emoji. A chosen emoji that is not among them replaces the last suggestion. */
  let signs = $state(offered(before?.sign ?? ''));
  let isPicking = $state(false);
  let errorText = $state('');
  let isBusy = $state(false);
  let title = $derived(typedName(typed) || plain);

  function offered(own: string): string[] {
    return own === '' || SIGNS.includes(own) ? SIGNS : [...SIGNS.slice(0, -1), own];
  }

  function pick(symbol: string) {
    isPicking = false;
    errorText =
      new TextEncoder().encode(symbol).length > MAX_SIGN_BYTES
        ? 'This emoji cannot be used as a room picture. Pick another one.'
        : '';
    if (errorText === '') {
      sign = symbol;
      signs = offered(symbol);
    }
  }

  async function save(event: SubmitEvent) {
    event.preventDefault();
    const isRoomEncrypted = chat.encryption.mustBeEncrypted(room);
    const appearance = { title: title === plain && !isRoomEncrypted ? '' : title, sign, hue };
    const isSame = appearance.title === (before?.title ?? '') && sign === (before?.sign ?? '') && hue === (before?.hue ?? null);
    isBusy = true;
    if (!(await heldChange.untilConnected(chat))) {
      return;
    }
    errorText = isSame
      ? ''
      : await (isRoomEncrypted
          ? nameEncryptedRoom(chat, room, appearance)
          : submitOperation(chat, { kind: 'rename-room', room, ...appearance }));
    isBusy = false;
    if (errorText === '' && view.dialog?.kind === 'rename') {
      view.dismiss();
    }
  }
</script>

<Dialog title="Name and picture" step={String(isPicking)}>
  {#if isPicking}
    <EmojiPicker onpick={pick} />
    <div class="ends"><button class="btn" onclick={() => (isPicking = false)}>Cancel</button></div>
  {:else}
    <form onsubmit={save} style:display="contents">
      <div class="person">
        <Avatar name={title} kind="room" size="l" appearance={{ title, sign, hue }} />
        <input
          class="field grow"
          aria-label="Name"
          bind:value={typed}
          placeholder={plain}
          maxlength="64"
          autocomplete="off"
          data-first
        />
      </div>
      <fieldset>
        <legend>Letter or emoji</legend>
        <div class="choose">
          {#each ['', ...signs] as value (value)}
            <label>
              <input
                class="sr"
                type="radio"
                name="sign"
                aria-label={value === '' ? 'First letter' : emojiName(value)}
                {value}
                bind:group={sign}
              />{iconTextOf(title, value)}
            </label>
          {/each}
          <button type="button" class="icon" aria-label="Other emoji" onclick={() => (isPicking = true)}>
            <Icon name="smile" />
          </button>
        </div>
      </fieldset>
      <fieldset>
        <legend>Colour</legend>
        <div class="choose">
          {#each Object.entries(HUES) as [word, value] (value)}
            <label>
              <input class="sr" type="radio" name="hue" aria-label={word} {value} bind:group={hue} /><span
                class="face s"
                style:--h={value}
              ></span>
            </label>
          {/each}
        </div>
      </fieldset>
      {#if errorText !== ''}<p role="alert">{escapeName(errorText)}</p>{/if}
      <div class="ends">
        <CancelButton {isBusy} onclick={() => view.dismiss()} />
        <button class="btn main" disabled={isBusy}>Save</button>
      </div>
    </form>
  {/if}
</Dialog>
