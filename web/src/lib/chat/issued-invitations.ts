/** Invitation links as replicas list them. */

export type IssuedInvitation = {
  key: string;
  /** What its maker calls it, maybe nothing. */
  label: string;
  /** The key of its maker. */
  by: string;
  isOpen: boolean;
  isUsedUp: boolean;
  uses: number;
  untilUs: number;
  came: readonly { name: string; timeUs: number }[];
};

const OVER = new Map([
  ['used-up', 'is used up'],
  ['expired', 'has run out'],
  ['withdrawn', 'was withdrawn'],
  ['unknown', 'is not known here'],
]);

/** Why an invitation lets nobody in, by what replicas say of it; `''` if it does. */
export function whyOver(state: string): string {
  const what = OVER.get(state);
  return what === undefined ? '' : `This invitation ${what}: ask whoever sent it for a new one.`;
}
