/**
 * Returns the note below a room's last entry from the time in which one machine ran the chat. That
 * entry is in `block`. There is no note if an earlier cluster, which ended at `blocksBefore`,
 * committed it.
 */
export function founderNotice(name: string, block: number, blocksBefore: number): string | null {
  if (blocksBefore === 0) {
    return `Up to here, ${name} ran this chat alone. No other machine witnessed the messages above, so its owner could have changed them.`;
  }
  return block > blocksBefore
    ? `From the chat’s move to new machines up to here, ${name} was its only machine. Its owner could have changed the messages from that time.`
    : null;
}
