<script lang="ts">
  import { untrack } from 'svelte';
  import { wellFormed } from 'outvote-client/encoding';
  import { sentence } from '../../lib/text/english.ts';
  import { escapeName, typedName } from '../../lib/text/escape.ts';
  import { displayNameProblem } from '../../lib/user-profiles/display-name.ts';
  import { prepareProfilePicture } from '../../lib/user-profiles/picture.ts';
  import { getChat } from '../../state/context.ts';
  import { heldChange } from '../../state/held-change.svelte.ts';
  import { pictureUrl } from '../../state/user-profiles/pictures.ts';
  import type { UserProfiles } from '../../state/user-profiles/user-profiles.svelte.ts';
  import { view } from '../../state/view.svelte.ts';
  import Avatar from '../Avatar.svelte';
  import CancelButton from '../CancelButton.svelte';
  import Dialog from '../Dialog.svelte';

  const chat = getChat();

  let { profiles }: { profiles: UserProfiles } = $props();
  const owner = view.dialog;
  const nameBefore = untrack(() => profiles.own?.displayName ?? '');
  let typed = $state(nameBefore);
  /** The new picture. It is empty if the picture is to be removed, and `null` if it stays. */
  let picture = $state.raw<Uint8Array | null>(null);
  let preview = $state('');
  let picker = $state<HTMLInputElement | null>(null);
  let errorText = $state('');
  let isBusy = $state(false);
  let hasPicture = $derived(picture === null ? profiles.own?.picture != null : picture.length > 0);

  $effect(() => {
    const url = picture?.length ? pictureUrl(picture) : '';
    preview = url;
    return () => URL.revokeObjectURL(url);
  });

  async function choose({ currentTarget: input }: { currentTarget: HTMLInputElement }) {
    const file = input.files?.[0];
    if (file === undefined) {
      return;
    }
    isBusy = true;
    errorText = '';
    try {
      picture = await prepareProfilePicture(file);
    } catch (error) {
      errorText = sentence((error as Error).message);
    }
    // Reset the file input, so that the user can pick the same file again.
    input.value = '';
    isBusy = false;
  }

  async function save(event: SubmitEvent) {
    event.preventDefault();
    const displayName = typedName(wellFormed(typed)).normalize();
    const change = { ...(displayName !== nameBefore && { displayName }), ...(picture !== null && { picture }) };
    // The user may close the dialog while the change waits, which clears the prop.
    const target = profiles;
    isBusy = true;
    if (!(await heldChange.untilConnected(chat))) {
      return;
    }
    errorText = change.displayName ? displayNameProblem(displayName) : '';
    if (errorText === '' && Object.keys(change).length > 0) {
      errorText = await target.change(change);
    }
    isBusy = false;
    if (errorText === '' && view.dialog === owner) {
      view.dialog = { kind: 'profile' };
    }
  }
</script>

<Dialog title="Your name and picture">
  <form onsubmit={save} style:display="contents">
    <div class="person">
      {#if preview !== ''}
        <span class="face l"><img src={preview} alt="Your new profile" /></span>
      {:else}
        <Avatar name={chat.name ?? ''} person={hasPicture ? chat.me : undefined} size="l" />
      {/if}
      <div class="choose">
        <input class="sr" type="file" accept="image/*" tabindex="-1" aria-hidden="true" bind:this={picker} onchange={choose} />
        <button type="button" class="btn small" onclick={() => picker?.click()}>Choose a picture</button>
        {#if hasPicture}<button
            type="button"
            class="btn small"
            aria-label="Remove the picture"
            onclick={() => (picture = new Uint8Array())}
          >
            Remove
          </button>{/if}
      </div>
    </div>
    <div>
      <label class="name" for="display-name">Display name</label>
      <input
        class="field"
        id="display-name"
        dir="auto"
        bind:value={typed}
        autocomplete="off"
        aria-describedby="display-name-hint"
        data-first
      />
      <p class="t13 dim hint" id="display-name-hint">
        Your unique name, @<bdi>{escapeName(chat.name ?? '')}</bdi>, is always shown with it. Leave the field empty to show only
        that.
      </p>
    </div>
    <p class="t13 dim">
      Your name and picture are not encrypted. Every user of this chat can see them, and so can whoever runs its machines. The
      picture is sent without its metadata, such as where it was taken.
    </p>
    {#if errorText !== ''}<p role="alert">{escapeName(errorText)}</p>{/if}
    <div class="ends">
      <CancelButton {isBusy} onclick={() => (view.dialog = { kind: 'profile' })} />
      <button class="btn main" disabled={isBusy}>Save</button>
    </div>
  </form>
</Dialog>
