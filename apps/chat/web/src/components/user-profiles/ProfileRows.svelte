<script lang="ts">
  import { escapeName } from '../../lib/text/escape.ts';
  import { getChat } from '../../state/context.ts';
  import type { UserProfiles } from '../../state/user-profiles/user-profiles.svelte.ts';
  import { view } from '../../state/view.svelte.ts';
  import Choice from '../Choice.svelte';
  import Icon from '../Icon.svelte';

  const chat = getChat();

  /** The rows of "Your profile" that change what other users see. */
  let { profiles }: { profiles: UserProfiles } = $props();
  /** The position of the switch while its change waits. */
  let wanted = $state.raw<{ isOn: boolean } | null>(null);
  let errorText = $state('');
  let isLoading = $derived(profiles.revision === null);

  async function toggle(isOn: boolean) {
    const own = { isOn };
    wanted = own;
    errorText = await profiles.change({ sharesReading: isOn });
    if (wanted === own) {
      wanted = null;
    }
  }
</script>

<ul class="rows">
  <Choice
    icon="pen"
    label="Name and picture"
    asks
    disabled={isLoading}
    onclick={() => (view.dialog = { kind: 'edit-profile' })}
  />
  <li class="whole">
    <label class="act">
      <Icon name="check" />
      <span class="grow">
        Read marks and typing<span class="dim">
          Others see what you have read and when you type. If you switch this off, you do not see theirs either.
        </span>
      </span>
      <input
        type="checkbox"
        role="switch"
        disabled={isLoading}
        checked={wanted?.isOn ?? profiles.sharesReading(chat.me)}
        onchange={({ currentTarget }) => toggle(currentTarget.checked)}
      />
    </label>
  </li>
</ul>
{#if errorText !== ''}<p role="alert">{escapeName(errorText)}</p>{/if}
