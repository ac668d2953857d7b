<script lang="ts">
  import Icon, { type IconName } from './Icon.svelte';

  /** A clickable row. With `asks`, an arrow shows that clicking only opens a further step. */
  type Props = { icon: IconName; label: string; about?: string; asks?: boolean; disabled?: boolean; onclick: () => unknown };
  let { icon, label, about = '', asks = false, disabled = false, onclick }: Props = $props();
</script>

<li class="whole">
  <button class="act" {disabled} {onclick}>
    <Icon name={icon} />
    <span class="grow">
      {label}{#if about !== ''}<span class="dim">{about}</span>{/if}
    </span>
    {#if asks}<Icon name="next" small />{/if}
  </button>
</li>
