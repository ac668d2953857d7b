/**
 * Rewords the replicas' rejection messages for users. The original messages are replicated data, so
 * they can never change, and many of them are written for programmers.
 */

import { until } from '../chat/restrictions.ts';

const OUTDATED = 'this version of the app cannot do that. Reload the page';
const OUT_OF_ORDER = 'the request got out of order. Try again';
const CHANGED = 'somebody else made a change at the same moment. Try again';

/**
 * Each row has an error code, a regular expression for the original message, and the text to show,
 * in which `$1` is the expression's group, and `$until` that group as the end of a mute or a ban.
 * The first row that matches is used.
 */
const TRANSLATIONS: readonly (readonly [string, string, string])[] = [
  ['no-such-room', '', 'this room does not exist, or you have no access to it'],
  ['room-exists', '', 'a room with this name already exists'],
  ['name-taken', '', 'this name is taken. Choose another one'],
  ['already-registered', '', 'this device already has an account'],
  ['not-registered', 'this key', 'this device is not signed in. Reload the page'],
  ['not-registered', '', 'this person was not found'],
  ['bad-name', '', 'this name is too long or contains invisible characters. Choose another one'],
  ['not-a-member', 'lobby.s members', 'public rooms are for the lobby’s members. Ask one of its moderators for an invitation'],
  ['not-a-member', 'for its members', 'you are not a member of this room'],
  ['not-a-member', 'no member of', 'this person is not a member of this room'],
  ['not-the-owner', '', 'only this room’s owner can do that'],
  ['not-allowed', '^only an owner', 'only this room’s owners can do that'],
  ['not-allowed', '^only a moderator', 'only this room’s owners and moderators can do that'],
  ['muted', '.* until (.*UTC)', 'you are muted in this room$until'],
  ['banned', 'room "lobby" until (.*UTC)', 'a ban from the lobby closes all public rooms$until'],
  ['banned', '.* until (.*UTC)', 'a ban from this room applies$until'],
  ['last-owner', '', 'make somebody else an owner first'],
  ['not-gone', '', 'this room has an owner who was active in the last 30 days. Ask them instead'],
  ['room-is-sealed', '', 'a direct message is for two people. Create a room instead'],
  ['no-such-message', '', 'this message was deleted, or you cannot change it'],
  ['no-such-file', '', 'this file was deleted, or is not uploaded yet'],
  ['text-empty', '', 'the message is empty'],
  ['text-too-long', '', 'the message is too long. Send it in parts'],
  ['too-many', 'one day', 'you have reached today’s limit. Try again tomorrow'],
  ['too-many', 'the file', 'the file is empty or too large'],
  ['too-many', 'direct rooms for one', 'you can have direct messages with at most 2,000 people'],
  ['too-many', 'direct rooms', 'this person has too many direct messages. Ask them to write first'],
  ['too-many', 'sealed rooms', 'you can be in at most 256 encrypted rooms. Leave one first'],
  ['too-many', 'seal', 'this room has too many members or devices for encryption. Create another room'],
  ['invitation-needed', '', 'this chat is by invitation. Ask a member for a link'],
  ['revoked', 'run out', 'this invitation has expired: ask the sender for a new one'],
  ['revoked', '(is used up|was withdrawn)', 'this invitation $1: ask the sender for a new one'],
  ['revoked', 'not known', 'this invitation is not valid in this chat: ask the sender for a new one'],
  ['revoked', 'mistyped', 'this code is mistyped, used or expired. Get a new one from your other device'],
  ['revoked', 'device was removed', 'this device was removed. Link it again, or use your recovery code'],
  ['not-allowed', 'seven days', 'this needs a recovery code or two devices that were added at least seven days ago'],
  ['not-allowed', '90 days', 'this device or recovery code was removed permanently'],
  ['not-allowed', 'past', 'you cannot read or share these earlier messages'],
  ['key-taken', '', 'this key is already in use. Try again'],
  ['question-outdated', '', 'the request has expired. Check your device’s clock, and try again'],
  ['text-not-sealed', '', 'this room is now end-to-end encrypted. Reload the page and try again'],
  ['bad-operation', 'not sealed', 'this room is not encrypted yet. Its owner can turn on encryption'],
  ['bad-operation', 'matching program|list of devices', OUTDATED],
  ['signature-missing', '', OUTDATED],
  ['key-outdated', '', CHANGED],
  ['roster-changed', '', CHANGED],
  ['list-changed', '', CHANGED],
  ['ask-again', '', CHANGED],
  ['too-far', '', OUT_OF_ORDER],
  ['nonce-reused', '', OUT_OF_ORDER],
  ['state-damaged', '', 'a machine is repairing its data. Try again'],
];

/**
 * Rewords the rejection of a concealed operation, in which replicas replace each name with "…". The
 * ID of an encrypted room means nothing to the user, so it is left out too.
 */
function withoutPlaceholders(refusal: string): string {
  return refusal
    .replace(/room "(?:[0-9a-f]{32}|@[0-9a-f]{64})"/g, 'room "…"')
    .replace(/the (room|name) "…"/g, 'this $1')
    .replace('the key …', 'this person')
    .replace('a room "…"', 'such a room')
    .replace('no room "…"', 'no such room');
}

/** Converts a time such as "2027-01-11 21:00 UTC" to the form that the other screens show. */
function localEnd(utc: string): string {
  const endMs = Date.parse(utc.replace(' UTC', 'Z').replace(' ', 'T'));
  // Replicas cut off the seconds, which an indefinite ban needs in order to be recognised.
  return Number.isNaN(endMs) ? ` until ${utc}` : until((endMs + 59_999) * 1_000);
}

/** Returns the reason for a rejection in lower case and without a full stop. */
export function describeRejection({ code, message }: { code: string; message: string }): string {
  for (const [known, pattern, text] of TRANSLATIONS) {
    const match = known === code ? new RegExp(pattern).exec(message) : null;
    if (match !== null) {
      const group = match[1] ?? '';
      return text.replace('$1', group).replace('$until', () => localEnd(group));
    }
  }
  return withoutPlaceholders(message);
}
