/**
 * Rewords the replicas' rejection messages for users. The original messages are replicated data, so
 * they can never change, and many of them are written for programmers.
 */

const OUTDATED = 'this version of the app cannot do that. Reload the page';
const CHANGED = 'somebody else made a change at the same moment. Try again';

/**
 * Each row has an error code, a part of the original message, and the text to show. The part tells
 * apart the rejections that share a code. The first row that matches is used.
 */
const TRANSLATIONS: readonly (readonly [string, string, string])[] = [
  ['no-such-room', '', 'this room does not exist, or you have no access to it'],
  ['room-exists', '', 'a room with this name already exists'],
  ['already-registered', '', 'this device already has an account'],
  ['not-registered', 'this key', 'this device is not signed in. Reload the page'],
  ['not-registered', '', 'this person was not found'],
  ['bad-name', '', 'this name is too long or contains invisible characters. Choose another one'],
  ['not-a-member', 'for its members', 'you are not a member of this room'],
  ['not-a-member', 'no member of', 'this person is not a member of this room'],
  ['last-owner', '', 'make somebody else an owner first'],
  ['not-gone', '', 'this room has an owner who was active in the last 30 days. Ask them instead'],
  ['room-is-sealed', '', 'a direct message is for two people. Create a room instead'],
  ['text-too-long', '', 'the message is too long. Send it in parts'],
  ['too-many', 'one day', 'you have reached today’s limit. Try again tomorrow'],
  ['too-many', 'sealed rooms', 'you can be in at most 256 encrypted rooms. Leave one first'],
  ['too-many', 'seal', 'this room has too many members or devices for encryption. Create another room'],
  ['invitation-needed', '', 'this chat is by invitation. Ask a member for a link'],
  ['revoked', 'run out', 'this invitation has expired: ask the sender for a new one'],
  ['revoked', 'device was removed', 'this device was removed. Link it again, or use your recovery code'],
  ['not-allowed', 'seven days', 'this needs a recovery code or two devices that were added at least seven days ago'],
  ['not-allowed', '90 days', 'this device or recovery code was removed permanently'],
  ['not-allowed', 'past', 'you cannot read or share these earlier messages'],
  ['question-outdated', '', 'the request has expired. Check your device’s clock, and try again'],
  ['text-not-sealed', '', 'this room is now end-to-end encrypted. Reload the page and try again'],
  ['bad-operation', 'not sealed', 'this room is not encrypted yet. Its owner can turn on encryption'],
  ['bad-operation', 'matching program', OUTDATED],
  ['signature-missing', '', OUTDATED],
  ['key-outdated', '', CHANGED],
  ['roster-changed', '', CHANGED],
  ['list-changed', '', CHANGED],
  ['ask-again', '', CHANGED],
];

/** Rewords the rejection of a concealed operation, in which replicas replace each name with "…". */
function withoutPlaceholders(refusal: string): string {
  return refusal
    .replace(/the (room|name) "…"/g, 'this $1')
    .replace('the key …', 'this person')
    .replace('a room "…"', 'such a room')
    .replace('no room "…"', 'no such room');
}

/** Returns the reason for a rejection in lower case and without a full stop. */
export function describeRejection({ code, message }: { code: string; message: string }): string {
  return TRANSLATIONS.find((row) => row[0] === code && message.includes(row[1]))?.[2] ?? withoutPlaceholders(message);
}
