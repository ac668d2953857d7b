<script lang="ts">
  import Icon, { type IconName } from './Icon.svelte';

  /** A row that can be pressed. One that `asks` does nothing before a further step. */
  type Props = { icon: IconName; words: string; about?: string; asks?: boolean; disabled?: boolean; onclick: () => unknown };
  let { icon, words, about = '', asks = false, disabled = false, onclick }: Props = $props();
</script>

<li class="whole">
  <button class="act" {disabled} {onclick}>
    <Icon name={icon} />
    <span class="grow">
      {words}{#if about !== ''}<span class="dim">{about}</span>{/if}
    </span>
    {#if asks}<Icon name="next" small />{/if}
  </button>
</li>
