<script module lang="ts">
  const PATHS = {
    back: 'M12.5 4 6.5 10l6 6',
    x: 'm5 5 10 10M15 5 5 15',
    find: 'M9 14.5a5.5 5.5 0 1 0 0-11 5.5 5.5 0 0 0 0 11ZM13.2 13.2 17 17',
    plus: 'M10 4v12M4 10h12',
    reply: 'M8 5 3.5 9.5 8 14M3.5 9.5H12a4.5 4.5 0 0 1 4.5 4.5v1.5',
    smile: 'M10 17a7 7 0 1 0 0-14 7 7 0 0 0 0 14ZM7 11.8c.8 1.1 1.8 1.6 3 1.6s2.2-.5 3-1.6M7.6 8v.1M12.4 8v.1',
    more: 'M4.5 10h.01M10 10h.01M15.5 10h.01',
    picture:
      'M5 4h10a2 2 0 0 1 2 2v8a2 2 0 0 1-2 2H5a2 2 0 0 1-2-2V6a2 2 0 0 1 2-2ZM3.4 14.6l4-3.6 3 2.6 2.8-2.8 3.6 3.4M7.5 8v.1',
    send: 'M10 16V4.5M5 9.2l5-4.9 5 4.9',
    check: 'm4.5 10.5 3.8 3.8L15.5 6',
    clock: 'M10 17a7 7 0 1 0 0-14 7 7 0 0 0 0 14ZM10 6.2v4l2.6 1.6',
    copy: 'M8.5 7H15a1.5 1.5 0 0 1 1.5 1.5V15a1.5 1.5 0 0 1-1.5 1.5H8.5A1.5 1.5 0 0 1 7 15V8.5A1.5 1.5 0 0 1 8.5 7ZM4.8 13a1.3 1.3 0 0 1-1.3-1.3V5A1.5 1.5 0 0 1 5 3.5h6.7A1.3 1.3 0 0 1 13 4.8',
    laptop: 'M5 4.5h10a1 1 0 0 1 1 1V13H4V5.5a1 1 0 0 1 1-1ZM2 15.8h16',
    save: 'M10 3.5v9M6.5 9.5 10 13l3.5-3.5M4 16.5h12',
    leave: 'M8 4H5a1 1 0 0 0-1 1v10a1 1 0 0 0 1 1h3M12 6.5l3.5 3.5-3.5 3.5M15.5 10H8',
    proof: 'M10 17a7 7 0 1 0 0-14 7 7 0 0 0 0 14ZM6.9 10.3l2.2 2.2 4-4.6',
    next: 'm7.5 4 6 6-6 6',
    down: 'm5.5 8 4.5 4.5L14.5 8',
    pen: 'm4 16 .8-3.4 8.6-8.6a1.5 1.5 0 0 1 2.1 0l.5.5a1.5 1.5 0 0 1 0 2.1L7.4 15.2 4 16Z',
    bin: 'M4 6h12M8 6V4h4v2M5.5 6l.7 10h7.6l.7-10M8.5 9v4.5M11.5 9v4.5',
    file: 'M6 3.5h5.5L15 7v9a.5.5 0 0 1-.5.5h-8.5a.5.5 0 0 1-.5-.5V4a.5.5 0 0 1 .5-.5ZM11 3.5V7.5h4',
    flag: 'M5 17V3.5M5 4.5h9.5l-2 3.5 2 3.500H5',
    off: 'M3 8.5a10.5 10.5 0 0 1 14 0M5.7 11.4a6.5 6.5 0 0 1 8.6 0M10 15v.1M4 3.5l12.5 13',
  } as const;
  export type IconName = keyof typeof PATHS;
</script>

<script lang="ts">
  let { name, small = false }: { name: IconName; small?: boolean } = $props();
</script>

<svg class={['i', { s: small }]} viewBox="0 0 20 20" aria-hidden="true">
  <path d={PATHS[name]} stroke-width={name === 'more' ? 2.8 : undefined} />
</svg>
