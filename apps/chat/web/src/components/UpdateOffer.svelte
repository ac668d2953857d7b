<script lang="ts">
  /** Offers to switch to the version that the service worker has stored. */
  const reload = () => location.reload();
</script>

<span>A new version is ready.</span>
<button class="link wide" onclick={reload}>Reload</button>
