<script lang="ts">
  /** A square is the line that stands, a triangle something else, a star a leader. */
  let { shape }: { shape: 'line' | 'other' | 'leader' } = $props();
  const PATHS = {
    line: 'M2 .5h6A1.5 1.5 0 0 1 9.5 2v6A1.5 1.5 0 0 1 8 9.500H2A1.5 1.5 0 0 1 .5 8V2A1.5 1.5 0 0 1 2 .5Z',
    other: 'M5 .3 10 9.500H0z',
    leader: 'm5 0 1.5 3.2 3.5.5-2.5 2.5.6 3.600L5 8.100 1.900 9.800l.6-3.600L0 3.700l3.500-.5z',
  } as const;
</script>

<svg class="g" viewBox="0 0 10 10" aria-hidden="true"><path d={PATHS[shape]} /></svg>

<style>
  .g {
    width: 9px;
    height: 9px;
    fill: currentColor;
    display: inline-block;
    flex: none;
  }
</style>
