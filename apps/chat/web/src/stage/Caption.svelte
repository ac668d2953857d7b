<script lang="ts">
  /** A caption that describes what happened and why. */
  let { what, why }: { what: string; why: string } = $props();
  const unbroken = (text: string) => text.replace(/\b(machines?) (\d)/gi, '$1\u00a0$2');
</script>

<b>{unbroken(what)}</b>
<p>{unbroken(why)}</p>
