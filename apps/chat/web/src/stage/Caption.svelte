<script lang="ts">
  /** A caption that describes what happened and why. */
  let { what, reason }: { what: string; reason: string } = $props();
  const unbroken = (text: string) => text.replace(/\b(machines?) (\d)/gi, '$1\u00a0$2');
</script>

<b>{unbroken(what)}</b>
<p>{unbroken(reason)}</p>
