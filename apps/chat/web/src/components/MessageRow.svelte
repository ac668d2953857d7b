<script lang="ts">
  import type { Row } from '../lib/chat/albums.ts';
  import { isPlain } from '../lib/chat/markup.ts';
  import { provisionalIndex } from '../lib/chat/order.ts';
  import { systemMessageOf } from '../lib/chat/system-messages.ts';
  import type { Item, MessageItem } from '../lib/chat/timeline.ts';
  import { escapeName } from '../lib/text/escape.ts';
  import { placeOf } from '../lib/browser/rows.ts';
  import { clock, dayName, dayOf, fullTime, machineTime, originalTime } from '../lib/text/times.ts';
  import { blocked } from '../state/blocked.svelte.ts';
  import { getChat } from '../state/context.ts';
  import { lazy } from '../state/lazy.svelte.ts';
  import { now } from '../state/now.svelte.ts';
  import type { Room } from '../state/room.svelte.ts';
  import { isStanding, type WaitingRow } from '../state/unconfirmed/waiting-row.ts';
  import { view } from '../state/view.svelte.ts';
  import Attachment from './Attachment.svelte';
  import Avatar from './Avatar.svelte';
  import Icon from './Icon.svelte';
  import MessageText from './MessageText.svelte';
  import PersonName from './PersonName.svelte';
  import Quoted from './Quoted.svelte';
  import Reactions from './Reactions.svelte';

  const chat = getChat();

  type Props = {
    room: Room;
    item: Row | (WaitingRow & { album?: never });
    /** All confirmed rows of the room. */
    items: readonly Row[];
    /** Whether the "New" divider appears above this row. */
    isFirstNew: boolean;
    /** Whether this row is hovered or has the keyboard focus. */
    isActive: boolean;
    /** Whether this is the user's latest message, which shows its delivery status below it. */
    isLatestOwn: boolean;
    ongo: (index: number) => void;
  };
  let { room, item, items, isFirstNew, isActive, isLatestOwn, ongo }: Props = $props();
  /** Consecutive messages by an author within this interval share an avatar, name and timestamp. */
  const JOINED_US = 5 * 60 * 1_000_000;

  /**
   * Whether this row starts a new day, and whether it is grouped with the rows before and after it.
   */
  let place = $derived.by(() => {
    if ('waiting' in item) {
      return { isNewDay: false, isJoined: false, hasMore: false };
    }
    const at = placeOf(items, item.index);
    const before = items[at - 1];
    const after = items[at + 1];
    const isNewDay = before === undefined ? !room.hasEarlier : dayOf(before.timeUs) !== dayOf(item.timeUs);
    return { isNewDay, isJoined: !isFirstNew && !isNewDay && belongs(before, item), hasMore: belongs(item, after) };
  });
  /** An imported message is shown under the nickname that its author had in the original chat. */
  let nick = $derived(item.kind === 'message' ? item.nick : undefined);
  let waiting = $derived('waiting' in item ? item.waiting : null);
  let isOwn = $derived(item.key === chat.me && nick === undefined);
  /** An album has buttons on its photos, because the row's would act only on the first. */
  let hasActions = $derived(
    isActive && item.album === undefined && (!('waiting' in item) || (isStanding(item) && item.file === null)),
  );
  let isOtherDay = $derived(waiting !== null && dayOf(item.timeUs) !== now.today);
  let founding = $derived(chat.committee.past[0]);
  let isRevealed = $state(false);
  let isBlocked = $derived(blocked.has(item.key) && !isRevealed);
  let name = $derived(chat.people.nameOf(item.key) || item.author || 'Somebody');
  let shown = $derived(chat.people.shown(item.key, item.author) || 'Somebody');

  function belongs(earlier: Item | undefined, next: Item | undefined): boolean {
    const isSameAuthor =
      earlier?.kind === 'message' && next?.kind === 'message' && earlier.key === next.key && earlier.nick === next.nick;
    const [from, to] = [earlier, next].map(
      (item) => (item?.kind === 'message' ? item.originalTimeUs : null) ?? item?.timeUs ?? 0,
    ) as [number, number];
    // Directly above a picture, "Deleted by" would look like its caption, so do not group the two.
    const isMisread = isSameAuthor && earlier.isDeleted && next.file !== null;
    return isSameAuthor && !isMisread && to - from < JOINED_US && dayOf(from) === dayOf(to);
  }

  const quoteOf = ({ reply, quoted }: MessageItem) => reply ?? (quoted === undefined ? null : provisionalIndex(quoted));
  const called = (key: string, claimedName: string) => chat.people.shown(key, claimedName);
  const meet = () => (view.dialog = { kind: 'person', room: room.name, key: item.key });
  const ariaLabel = () => `${nick === undefined ? '' : `${escapeName(nick)}, via `}${shown}, ${clock(item.timeUs)}:`;

  /**
   * Returns true for a plain text message. Most messages are plain, and take a cheaper rendering
   * path.
   */
  function isBare(message: MessageItem): boolean {
    const { text, file, poll, reported, isDeleted, isUnknown, isEdited } = message;
    return (
      !isDeleted &&
      !isUnknown &&
      !isEdited &&
      quoteOf(message) === null &&
      file === null &&
      poll === undefined &&
      reported === null &&
      isPlain(text)
    );
  }
</script>

{#if item.index === items[0]?.index && !room.hasEarlier && (chat.encryption.known(room.name)?.floor ?? 0) > 0}
  <div class="history-start">Messages from before you joined are hidden.</div>
{/if}
{#if place.isNewDay || isFirstNew}
  {#if place.isNewDay}<div class="day">{dayName(item.timeUs, now.today)}</div>{/if}
  {#if isFirstNew}<div class="new">New</div>{/if}
{/if}
{#if item.kind === 'change'}
  <div class="note">
    {systemMessageOf({ ...item, name: called(item.person, item.name), author: called(item.key, item.author) })}
  </div>
{:else if item.kind === 'renaming'}
  <div class="note">{systemMessageOf({ ...item, author: shown })}</div>
{:else if isBlocked}
  <div class="note">
    Hidden: you blocked <bdi>{shown}</bdi>.
    <button class="link" tabindex={isActive ? 0 : -1} onclick={() => (isRevealed = true)}>Show</button>
  </div>
{:else}
  {#snippet more(message: MessageItem)}
    {const quote = $derived(quoteOf(message))}
    {#if quote !== null}
      <button class="quote cut" tabindex={isActive ? 0 : -1} onclick={() => ongo(quote)}>
        <Quoted {room} index={quote} />
      </button>
    {/if}
    {#if message.isDeleted && waiting !== null}
      <p class="gone">Withdrawn by its author</p>
    {:else if message.isDeleted}
      <p class="gone">
        {message.deletedBy === null
          ? 'Deleted'
          : message.deletedBy === chat.name
            ? 'You deleted this'
            : `Deleted by ${escapeName(message.deletedBy)}`}
      </p>
    {:else if message.isUnknown && room.entries.at(message.index)?.entry.locked !== undefined}
      <p class="gone">Waiting for this message. It appears when somebody who has read it is online.</p>
    {:else if message.isUnknown}
      <p class="gone">This message needs a newer version of the app.</p>
    {:else if message.poll !== undefined && !chat.isUpgrading && lazy.parts !== null}
      {#if waiting === null}
        <lazy.parts.PollCard {room} item={message} poll={message.poll} isStop={isActive} />
      {:else}
        <lazy.parts.WaitingPoll poll={message.poll} />
      {/if}
    {:else}
      {#if item.album !== undefined && lazy.parts !== null}
        <lazy.parts.Album {room} photos={item.album} isStop={isActive} />
      {:else if message.file !== null}<Attachment
          {room}
          author={message.key}
          file={message.file}
          isStop={isActive}
          onopen={(kind) => waiting === null && (view.dialog = { kind, room: room.name, index: message.index })}
        />{/if}
      {#if message.reported !== null}
        {const { room: where, index } = $derived(message.reported)}
        <button class="link t13" tabindex={isActive ? 0 : -1} onclick={() => chat.goTo(where, index)}>
          See the reported message
        </button>
      {/if}
      {#if message.text !== ''}
        <MessageText text={message.text} isStop={isActive}>
          {#if message.isEdited}<span class="edited">edited</span>{/if}
        </MessageText>
      {/if}
    {/if}
  {/snippet}
  {#snippet body(message: MessageItem)}
    {#if isBare(message)}<p class="text" dir="auto"><span class="words">{message.text}</span></p>{:else}{@render more(
        message,
      )}{/if}
    {#if message.writtenUs !== undefined}<p class="t12 dim">Written {fullTime(message.writtenUs, now.today)}</p>{/if}
  {/snippet}
  {#snippet actions(message: MessageItem)}
    {#if lazy.parts !== null}<lazy.parts.MessageActions {room} item={message} />{/if}
  {/snippet}
  {#snippet marks(message: MessageItem)}
    {#if message.reactions.length > 0}<Reactions {room} item={message} isStop={isActive} />{/if}
  {/snippet}
  <div
    class={[
      'm',
      {
        mine: isOwn,
        on: place.isJoined,
        more: place.hasMore,
        active: isActive,
        withdrawn: waiting?.state === 'rejected' || waiting?.own?.isWithdrawn,
      },
    ]}
    data-check={waiting === null ? 'checked' : undefined}
  >
    {#if isOwn}
      <div class="bubble">
        <span class="sr">You, {clock(item.timeUs)}: </span>{@render body(item)}{#if hasActions}{@render actions(item)}{/if}
      </div>
      {@render marks(item)}
      {#if 'waiting' in item}
        <div class="state" role="status">
          {#if lazy.parts !== null}<lazy.parts.WaitingStatus {room} row={item} />{:else if waiting?.own?.isOver}Not sent.{/if}
        </div>
      {:else if isLatestOwn && !item.isDeleted}
        <div class="state">
          <button
            class="t12 ok"
            tabindex={isActive ? 0 : -1}
            onclick={() => (view.dialog = { kind: 'proof', room: room.name, index: item.index })}
          >
            <Icon name="check" small />Sent
          </button>
          <time datetime={machineTime(item.timeUs)}>{clock(item.timeUs)}</time>
        </div>
      {/if}
    {:else if place.isJoined}
      <div class="body"><span class="sr">{ariaLabel()}</span>{@render body(item)}{@render marks(item)}</div>
    {:else}
      <button class="who" tabindex="-1" aria-hidden="true" onclick={meet}>
        <Avatar name={nick ?? name} person={nick === undefined ? item.key : undefined} />
      </button>
      <div class="body">
        <div class="by">
          <button class="who" tabindex={isActive ? 0 : -1} onclick={meet}>
            {#if nick === undefined}<b><PersonName key={item.key} claimed={item.author} /></b>{:else}<bdi>{escapeName(nick)}</bdi>
              <span class="t12 dim">imported by <b><bdi>{shown}</bdi></b></span>{/if}
          </button><time datetime={machineTime(item.timeUs)}>
            {item.originalTimeUs !== null
              ? originalTime(item.originalTimeUs)
              : isOtherDay
                ? fullTime(item.timeUs)
                : clock(item.timeUs)}
          </time>
          {#if waiting?.state === 'waiting'}<span class="t12 dim">Unconfirmed</span>{/if}
        </div>
        {#if waiting === null || item.isDeleted}{@render body(item)}{@render marks(item)}{:else}<div class="claimed">
            {@render body(item)}
          </div>{/if}
        {#if 'waiting' in item && waiting?.state === 'rejected' && lazy.parts !== null}
          <p class="t12 dim" role="status"><lazy.parts.WaitingStatus {room} row={item} /></p>
        {/if}
      </div>
    {/if}
    {#if hasActions && !isOwn}{@render actions(item)}{/if}
  </div>
{/if}
{#if waiting === null && founding?.committee.n === 1 && lazy.parts !== null}<lazy.parts.FounderNotice
    {room}
    {item}
    {items}
    {founding}
  />{/if}
