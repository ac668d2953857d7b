<script lang="ts">
  import { escapeName } from '../lib/escape.ts';

  let { name, kind = 'person', size = '' }: { name: string; kind?: 'person' | 'room'; size?: '' | 's' | 'l' } = $props();
  const HUES = 11;
  /** The same for the same name, everywhere. */
  let hue = $derived(
    (([...name].reduce((sum, character) => (sum * 59 + (character.codePointAt(0) ?? 0)) % 3_600, 7) % HUES) * 360) / HUES,
  );
  let letter = $derived([...escapeName(name)].find((character) => /[\p{L}\p{N}\p{Emoji}]/u.test(character)) ?? '·');
</script>

<span class={['face', size, { room: kind === 'room' }]} style:--h={hue} aria-hidden="true">{letter.toLocaleUpperCase()}</span>
