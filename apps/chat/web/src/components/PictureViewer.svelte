<script lang="ts">
  import { untrack } from 'svelte';
  import type { File } from '../lib/chat/content.ts';
  import type { MessageItem } from '../lib/chat/timeline.ts';
  import { escapeName } from '../lib/text/escape.ts';
  import { fileName, isPicture, loadsByItself } from '../lib/media/files.ts';
  import { closeScale, fitted, moved, type Point, WHOLE } from '../lib/pictures/zoom.ts';
  import { saveBytes } from '../lib/browser/save.ts';
  import { clock, dayName } from '../lib/text/times.ts';
  import { blocked } from '../state/blocked.svelte.ts';
  import { getChat } from '../state/context.ts';
  import { Download } from '../state/media/download.svelte.ts';
  import type { Room } from '../state/room.svelte.ts';
  import { view } from '../state/view.svelte.ts';
  import Icon from './Icon.svelte';
  import Progress from './media/Progress.svelte';

  const chat = getChat();
  const owner = view.dialog;

  /** The picture viewer. Pinch or double-tap to zoom, and swipe down to close. */
  let { room, index: first }: { room: Room; index: number } = $props();
  /**
   * A swipe of `PULL` pixels closes the viewer or moves to the next picture. A movement of less
   * than `STILL` pixels counts as a tap.
   */
  const PULL = 80;
  const STILL = 10;
  const DOUBLE_MS = 350;
  const KEY_FACTOR = 1.5;
  const KEY_STEP = 80;
  const MIDDLE = { x: 0, y: 0 };

  type Picture = MessageItem & { file: File };
  let pictures = $derived(
    room.items.filter(
      (item): item is Picture =>
        item.kind === 'message' &&
        isPicture(item.file?.media ?? '') &&
        item.file?.width !== 0 &&
        (item.index === first || !blocked.has(item.key)),
    ),
  );
  let index = $derived(first);
  let item = $derived(pictures.find((one) => one.index === index));
  /** Unlike `item`, this stays the same when the message is edited or gets a reaction. */
  let fileId = $derived(item?.file.file);
  /** The URLs of the picture that the room shows, and of the original if that is larger. */
  let source = $state('');
  let originalUrl = $state('');
  let hasFailed = $state(false);
  let download = $state.raw<Download | null>(null);
  let original: Promise<Blob | null> | null = null;
  let dialog = $state<HTMLDialogElement | null>(null);
  let space = $state({ width: 1, height: 1 });
  /**
   * The picture's size as the browser decoded it. The size stated in the message may be wrong, or
   * may ignore the picture's rotation.
   */
  let natural = $state({ width: 1, height: 1 });
  let shown = $derived(fitted(natural, space));
  let zoom = $state.raw(WHOLE);
  /** How far the user has dragged the picture while it is not zoomed. */
  let pull = $state.raw(MIDDLE);
  let errorText = $state('');
  const fingers = new Map<number, Point>();
  let press = { from: MIDDLE, isPinch: false };
  let tappedAtMs = -Infinity;

  $effect(() => {
    dialog?.showModal();
    dialog?.focus();
  });
  // Close the viewer if the picture's message was deleted.
  $effect(() => {
    if (item === undefined) {
      view.dismiss();
    }
  });

  $effect(() => {
    void fileId;
    return untrack(() => item && load(item));
  });

  /** Shows the preview, and replaces it with the original. Returns a function that cancels both. */
  function load({ key, file }: Picture): () => void {
    let isCurrent = true;
    source = '';
    hasFailed = false;
    download = null;
    original = null;
    if (loadsByItself(file)) {
      chat.attachments.picture(room.name, key, file).then(
        (url) => isCurrent && (source = url),
        () => isCurrent && (hasFailed = true),
      );
    }
    if (file.blob?.previewSize || !loadsByItself(file)) {
      download = new Download(chat, room.name, file);
      loadOriginal(download);
    }
    return () => {
      isCurrent = false;
      download?.cancel();
      URL.revokeObjectURL(originalUrl);
      originalUrl = '';
    };
  }

  function loadOriginal(from: Download) {
    original = from.run();
    void original.then((blob) => blob !== null && (originalUrl = URL.createObjectURL(blob)));
  }

  const distance = (a: Point, b: Point) => Math.hypot(a.x - b.x, a.y - b.y);
  const move = (factor: number, from: Point, to = from) => (zoom = moved(zoom, factor, from, to, shown, space));

  function pointOf({ clientX, clientY, currentTarget }: MouseEvent): Point {
    const { x, y, width, height } = (currentTarget as Element).getBoundingClientRect();
    return { x: clientX - x - width / 2, y: clientY - y - height / 2 };
  }

  function turn(by: number) {
    const next = pictures[pictures.findIndex((one) => one.index === index) + by];
    if (next !== undefined) {
      index = next.index;
      zoom = WHOLE;
      errorText = '';
    }
  }

  function down(event: PointerEvent) {
    if (event.button === 0) {
      (event.currentTarget as Element).setPointerCapture(event.pointerId);
      fingers.set(event.pointerId, pointOf(event));
      press = { from: pointOf(event), isPinch: fingers.size > 1 };
      pull = MIDDLE;
    }
  }

  function drag(event: PointerEvent) {
    const from = fingers.get(event.pointerId);
    const to = pointOf(event);
    const other = [...fingers].find(([id]) => id !== event.pointerId)?.[1];
    if (from === undefined) {
      return;
    }
    fingers.set(event.pointerId, to);
    if (other !== undefined) {
      move(distance(to, other) / (distance(from, other) || 1), other);
    } else if (zoom.scale > 1) {
      move(1, from, to);
    } else if (!press.isPinch) {
      const x = to.x - press.from.x;
      const y = to.y - press.from.y;
      pull = Math.abs(x) > Math.abs(y) ? { x, y: 0 } : { x: 0, y: Math.max(0, y) };
    }
  }

  function up(event: PointerEvent) {
    const { x, y } = pull;
    pull = MIDDLE;
    if (!fingers.delete(event.pointerId) || press.isPinch || event.type === 'pointercancel') {
      return;
    }
    if (y > PULL) {
      view.dismiss();
    } else if (Math.abs(x) > PULL) {
      turn(-Math.sign(x));
    } else if (distance(press.from, pointOf(event)) < STILL) {
      const isDouble = event.timeStamp - tappedAtMs < DOUBLE_MS;
      tappedAtMs = isDouble ? -Infinity : event.timeStamp;
      if (isDouble) {
        move(zoom.scale > 1 ? 0 : closeScale(shown, space), press.from);
      }
    }
  }

  /** Handles wheel events. Browsers report a touchpad pinch as a wheel event with Ctrl held. */
  function wheel(event: WheelEvent) {
    event.preventDefault();
    if (event.ctrlKey || zoom.scale === 1) {
      move(1.01 ** -Math.max(-40, Math.min(40, event.deltaY)), pointOf(event));
    } else {
      move(1, { x: event.deltaX, y: event.deltaY }, MIDDLE);
    }
  }

  async function save({ key, file }: Picture) {
    try {
      const content = await (original ?? chat.attachments.bytes(room.name, key, file));
      // The viewer already explains why an original is missing.
      if (content !== null) {
        saveBytes([content], fileName(file.name, file.media), file.media);
      }
    } catch {
      errorText = 'Not saved: the picture could not be loaded. Try again later.';
    }
  }

  /** Starts a reply before closing the dialog, because closing it clears the `room` prop. */
  function answer() {
    room.composer.answer(index);
    view.dismiss();
  }

  function keyed(event: KeyboardEvent) {
    const sideways = (by: number) => (zoom.scale > 1 ? move(1, { x: by * KEY_STEP, y: 0 }, MIDDLE) : turn(by));
    const actions: Record<string, () => unknown> = {
      '+': () => move(KEY_FACTOR, MIDDLE),
      '=': () => move(KEY_FACTOR, MIDDLE),
      '-': () => move(1 / KEY_FACTOR, MIDDLE),
      '0': () => (zoom = WHOLE),
      arrowleft: () => sideways(-1),
      arrowright: () => sideways(1),
      arrowup: () => move(1, MIDDLE, { x: 0, y: KEY_STEP }),
      arrowdown: () => move(1, { x: 0, y: KEY_STEP }, MIDDLE),
      s: () => item && save(item),
    };
    const action = event.ctrlKey || event.metaKey || event.altKey ? undefined : actions[event.key.toLowerCase()];
    if (action !== undefined) {
      event.preventDefault();
      action();
    }
  }

  function loaded({ currentTarget }: Event) {
    const { naturalWidth: width, naturalHeight: height } = currentTarget as HTMLImageElement;
    natural = { width, height };
  }
</script>

<dialog
  class="viewer"
  aria-labelledby="photo-title"
  tabindex="-1"
  bind:this={dialog}
  onclose={() => view.closed(owner)}
  onkeydown={keyed}
>
  {#if item !== undefined}
    <div class="bar">
      <button class="icon" aria-label="Back to the room" onclick={() => view.dismiss()}><Icon name="back" /></button>
      <div class="grow">
        <h2 id="photo-title" class="cut"><bdi>{chat.people.shown(item.key, item.author)}</bdi></h2>
        <p class="t12 dim" role="status">{errorText || `${dayName(item.timeUs)} at ${clock(item.timeUs)}`}</p>
      </div>
      <button class="icon" aria-label="Reply" onclick={answer}><Icon name="reply" /></button>
      <button class="icon" aria-label="Save the picture" onclick={() => save(item)}><Icon name="save" /></button>
      <button class="icon" aria-label="More" onclick={() => (view.dialog = { kind: 'actions', room: room.name, index })}>
        <Icon name="more" />
      </button>
    </div>
    <div
      class={['space', { close: zoom.scale > 1 }]}
      role="none"
      bind:clientWidth={space.width}
      bind:clientHeight={space.height}
      onpointerdown={down}
      onpointermove={drag}
      onpointerup={up}
      onpointercancel={up}
      onwheel={wheel}
    >
      {#if originalUrl !== '' || source !== ''}
        <img
          src={originalUrl || source}
          alt={escapeName(item.file.name) || 'Picture'}
          draggable="false"
          style:width="{shown.width * zoom.scale}px"
          style:translate="calc({zoom.x + pull.x}px - 50%) calc({zoom.y + pull.y}px - 50%)"
          onload={loaded}
        />
      {:else if hasFailed && download === null}
        <p class="dim">This picture could not be loaded. Try again later.</p>
      {/if}
    </div>
    {#if download?.isRunning}
      <div class="loading"><Progress label="Loading the original" done={download.receivedBytes} size={item.file.size} /></div>
    {:else if download?.errorText}
      {const failed = $derived(download)}
      <p class="loading t13" role="alert">
        The original could not be loaded: {escapeName(failed.errorText)}.
        <button class="link" onclick={() => loadOriginal(failed)}>Try again</button>
      </p>
    {/if}
  {/if}
</dialog>

<style>
  .space {
    flex: 1;
    position: relative;
    display: grid;
    place-items: center;
    overflow: hidden;
    touch-action: none;
    user-select: none;
    cursor: zoom-in;
  }
  .space.close {
    cursor: grab;
  }
  .loading {
    position: absolute;
    inset: auto 0 var(--s6);
    width: min(280px, 100% - var(--s8));
    margin: auto;
    padding: var(--s3);
    border-radius: var(--r-m);
    background: var(--raise);
    box-shadow: var(--shadow);
  }
  img {
    position: absolute;
    left: 50%;
    top: 50%;
    background: var(--picture);
  }
</style>
