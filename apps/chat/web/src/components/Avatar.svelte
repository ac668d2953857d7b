<script lang="ts">
  import type { Appearance } from '../lib/chat/rooms.ts';
  import { iconTextOf } from '../lib/chat/titles.ts';
  import { getChat } from '../state/context.ts';

  const chat = getChat();

  type Props = {
    name: string;
    /** The user whose profile picture is shown, if they have one. */
    person?: string | undefined;
    kind?: 'person' | 'room';
    size?: '' | 'xs' | 's' | 'l';
    appearance?: Appearance | undefined;
  };
  let { name, person, kind = 'person', size = '', appearance }: Props = $props();
  const HUES = 11;
  /** The avatar's hue. It depends only on the name, so it is the same on every device. */
  let hue = $derived(
    (([...name].reduce((sum, character) => (sum * 59 + (character.codePointAt(0) ?? 0)) % 3_600, 7) % HUES) * 360) / HUES,
  );
  let sign = $derived(iconTextOf(name, appearance?.sign));
  let picture = $derived(person === undefined ? undefined : chat.userProfiles?.pictureOf(person));
</script>

<!-- The smallest avatar draws its letter with CSS, so that copying messages leaves it out. -->
<span
  class={['face', size, { room: kind === 'room', sign: appearance?.sign && !/[\p{L}\p{N}]/u.test(sign) }]}
  style:--h={appearance?.hue ?? hue}
  data-sign={size === 'xs' && picture === undefined ? sign : undefined}
  aria-hidden="true"
>
  {#if picture !== undefined}<img src={picture} alt="" />{:else if size !== 'xs'}{sign}{/if}
</span>
