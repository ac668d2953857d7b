<script lang="ts">
  import { escapeName } from '../../lib/text/escape.ts';
  import { previewUrl } from '../../lib/media/files.ts';
  import { summaryOf } from '../../lib/media/duration.ts';
  import type { BlobUpload } from '../../state/blobs.svelte.ts';
  import { getChat } from '../../state/context.ts';
  import type { Room } from '../../state/room.svelte.ts';
  import Icon from '../Icon.svelte';
  import MessageText from '../MessageText.svelte';
  import Quoted from '../Quoted.svelte';
  import Progress from './Progress.svelte';

  const chat = getChat();

  /** A file that the user has sent, until its message is in the room. It survives a reload. */
  let { room, upload }: { room: Room; upload: BlobUpload } = $props();
  let isVoice = $derived(upload.waveform.length > 0);
  /** No replica stores a waiting file, so only an open app can send it. */
  let status = $derived.by(() => {
    const { isOffline, lacksQuorum, whenConnected } = chat.unconfirmed;
    if (chat.isUpgrading) {
      return 'Will be sent after the upgrade. Only on this device.';
    } else if (isOffline) {
      return `Will be sent ${whenConnected}. Only on this device.`;
    } else if (lacksQuorum) {
      return 'Only on this device until the machines are back. Keep the app open.';
    }
    return upload.state === 'waiting' ? 'Waiting to upload' : upload.state === 'uploading' ? 'Uploading' : 'Sending';
  });

  /** Moves the caption back into the composer, so that it is not lost with the file. */
  function cancel() {
    room.composer.putBack(upload.text);
    upload.cancel();
  }
</script>

<li class="m mine" data-state={upload.state}>
  <div class="bubble">
    <span class="sr">You: </span>
    {#if upload.reply !== null}<p class="quote cut"><Quoted {room} index={upload.reply} /></p>{/if}
    <div class="file">
      {#if upload.preview.length > 0}
        <span class="pic"><img src={previewUrl(upload.preview)} alt="" /></span>
      {:else}
        <Icon name={isVoice ? 'microphone' : 'file'} />
      {/if}
      <div class="grow">
        <div class="cut"><bdi>{isVoice ? 'Voice message' : escapeName(upload.name)}</bdi></div>
        {#if upload.state === 'uploading' || (upload.state === 'waiting' && upload.sentBytes > 0)}
          <Progress label="Uploaded" done={upload.sentBytes} size={upload.size} />
        {:else}
          <span class="t12 dim">{summaryOf(upload.size, upload.durationMs)}</span>
        {/if}
      </div>
    </div>
    {#if upload.text !== ''}<MessageText text={upload.text} />{/if}
  </div>
  <div class="state" role="status">
    {#if upload.state === 'failed'}
      Not sent: {escapeName(upload.errorText)}.
      <button class="link" onclick={() => upload.retry()}>Try again</button>
      <button class="link" onclick={cancel}>Remove</button>
    {:else}
      <Icon name="clock" small />
      {status}
      <button class="link" onclick={cancel}>Cancel</button>
    {/if}
  </div>
</li>

<style>
  .link + .link {
    margin-inline-start: var(--s3);
  }
  .file {
    display: flex;
    align-items: center;
    gap: var(--s3);
    width: 248px;
    max-width: 100%;
    margin: var(--s1) 0;
  }
  .pic {
    flex: none;
    width: 72px;
    height: 54px;
    margin: 0;
  }
</style>
