/** G93: replaces the text in a message's content. This mirrors `with_text` in the chat's core. */

import { bytesOf, concat, Writer } from 'outvote-client/encoding';
import { MAX_CONTENT_BYTES } from '../encryption/message.ts';
import { decodeContent, encodeContent, MESSAGE_ID_BYTES } from './content.ts';

/**
 * Returns a text or a file with another text or caption, and all its other fields. If that would be
 * too long, the text is left empty, and readers get it from the edit.
 */
export function withText(hex: string, text: string): Uint8Array {
  const content = decodeContent(hex);
  if (content.kind !== 'text' && content.kind !== 'file') {
    throw new Error('only a text or a file can be edited');
  }
  // U16: with the salt, the ID in a later message would confirm a guess of the erased text.
  const names = content.kind === 'text' && content.names && { ...content.names, salt: '00'.repeat(MESSAGE_ID_BYTES) };
  const encodeWith = (replacement: string) => {
    const bytes = encodeContent({ ...content, text: replacement, ...(names && { names }) });
    if (content.nick === undefined) {
      return bytes;
    }
    // The web app imports no messages, so `encodeContent` omits a nickname and the field before it.
    const isFieldMissing = content.kind === 'text' ? content.reported === undefined : !content.blob && !content.key;
    return concat(bytes, bytesOf(isFieldMissing ? '00' : ''), new Writer().u8(1).string(content.nick).bytes());
  };
  const whole = encodeWith(text);
  return whole.length <= MAX_CONTENT_BYTES ? whole : encodeWith('');
}
