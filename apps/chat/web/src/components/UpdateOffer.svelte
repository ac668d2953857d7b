<span>A new version is ready.</span>
<button class="link wide" onclick={() => location.reload()}>Reload</button>
