/**
 * Avoids showing a message twice when it is still pending locally but already appears in the room.
 */

export type PendingMessage = {
  content: string;
  isUnanswered: boolean;
  /** The index of the room's newest entry when the message was sent, or `null` if unknown. */
  after: number | null;
};

export type Own = { index: number; content: string };

/**
 * Returns the pending messages that do not yet appear among the user's own messages in the room.
 * Each room message matches at most one pending message, in order. A pending message that has a
 * result is always kept, because the user must see that result.
 */
export function notShownYet<T extends PendingMessage>(pending: readonly T[], own: readonly Own[]): T[] {
  const left = [...own];
  return pending.filter(({ content, isUnanswered, after }) => {
    const at = left.findIndex((message) => after !== null && message.index > after && message.content === content);
    if (at < 0) {
      return true;
    }
    left.splice(at, 1);
    return !isUnanswered;
  });
}
