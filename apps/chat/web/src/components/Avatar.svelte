<script lang="ts">
  import type { Appearance } from '../lib/chat/rooms.ts';
  import { iconTextOf } from '../lib/chat/titles.ts';

  type Props = { name: string; kind?: 'person' | 'room'; size?: '' | 's' | 'l'; appearance?: Appearance | undefined };
  let { name, kind = 'person', size = '', appearance }: Props = $props();
  const HUES = 11;
  /** The avatar's hue. It depends only on the name, so it is the same on every device. */
  let hue = $derived(
    (([...name].reduce((sum, character) => (sum * 59 + (character.codePointAt(0) ?? 0)) % 3_600, 7) % HUES) * 360) / HUES,
  );
  let sign = $derived(iconTextOf(name, appearance?.sign));
</script>

<span
  class={['face', size, { room: kind === 'room', sign: appearance?.sign && !/[\p{L}\p{N}]/u.test(sign) }]}
  style:--h={appearance?.hue ?? hue}
  aria-hidden="true"
>
  {sign}
</span>
