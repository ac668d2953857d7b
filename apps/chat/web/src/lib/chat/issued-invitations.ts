/** Invitation links as replicas list them. */

export type IssuedInvitation = {
  key: string;
  /** The label that the creator gave the link. It may be empty. */
  label: string;
  /** The key of the link's creator. */
  by: string;
  isOpen: boolean;
  isUsedUp: boolean;
  uses: number;
  untilUs: number;
  guests: readonly { name: string; timeUs: number }[];
};

const OVER = new Map([
  ['used-up', 'is used up'],
  ['expired', 'has expired'],
  ['withdrawn', 'was withdrawn'],
  ['unknown', 'is not valid in this chat'],
]);

/**
 * Returns a message that explains why an invitation in this state no longer works, or `''` if it
 * still works.
 */
export function invitationError(state: string): string {
  const what = OVER.get(state);
  return what === undefined ? '' : `This invitation ${what}: ask the sender for a new one.`;
}
