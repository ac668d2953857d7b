<script lang="ts">
  import { encode } from 'uqr';

  /** A QR code. It reserves its space in the layout while the URL is still being created. */
  let { url, label }: { url: string; label: string } = $props();
  let code = $derived(encode(url, { border: 0 }));
  let path = $derived(code.data.flatMap((row, y) => row.flatMap((isDark, x) => (isDark ? [`M${x} ${y}h1v1h-1z`] : []))).join(''));
</script>

<div class="qr">
  {#if url !== ''}<svg viewBox="0 0 {code.size} {code.size}" role="img" aria-label={label}><path d={path} /></svg>{/if}
</div>
