<script lang="ts">
  /** The heading of a replica's box. A triangle marks a liar, and a star marks the leader. */
  let { name, role, isLiar }: { name: string; role: string; isLiar: boolean } = $props();
  const TRIANGLE = 'M5 .3 10 9.5H0z';
  const STAR = 'm5 0 1.5 3.2 3.5.5-2.5 2.5.6 3.6L5 8.1 1.9 9.8l.6-3.6L0 3.7l3.5-.5z';
</script>

<span class="heading">
  <b>{name}</b>
  <span>
    {#if isLiar || role === 'leader'}
      <svg class="g" viewBox="0 0 10 10" aria-hidden="true"><path d={isLiar ? TRIANGLE : STAR} /></svg>
    {/if}{role}
  </span>
</span>
