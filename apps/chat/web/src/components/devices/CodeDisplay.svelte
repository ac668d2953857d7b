<script lang="ts">
  /** Displays a code or number in groups. Screen readers read it one character at a time. */
  let { signs, kind = '' }: { signs: string; kind?: '' | 'digits' | 'long' } = $props();
  let groups = $derived(signs.match(kind === 'digits' ? /.{1,3}/g : /.{1,4}/g) ?? ['\u00a0']);
</script>

<p class={['signs', kind]} role="img" aria-label={[...signs].join(' ') || 'Loading the code'}>
  {#each groups as group, at (at)}<span>{group}</span>{/each}
</p>
