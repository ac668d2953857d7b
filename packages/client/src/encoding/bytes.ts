/** Hexadecimal encoding and other helpers for byte arrays. */

// Responses can be a megabyte long, so encoding and decoding use lookup tables and avoid allocating
// a string per byte.
const DIGITS = utf8('0123456789abcdef');
const VALUES = new Int8Array(128).fill(-1);
DIGITS.forEach((digit, value) => (VALUES[digit] = value));
const ASCII = new TextDecoder();

export function toHex(bytes: Uint8Array): string {
  const digits = new Uint8Array(2 * bytes.length);
  bytes.forEach((byte, at) => {
    digits[2 * at] = DIGITS[byte >> 4] ?? 0;
    digits[2 * at + 1] = DIGITS[byte & 15] ?? 0;
  });
  return ASCII.decode(digits);
}

/**
 * Decodes hexadecimal text, or returns `null` if it is invalid. Upper-case digits are rejected, so
 * that each value has one encoding.
 */
export function fromHex(text: string): Uint8Array | null {
  if (text.length % 2 !== 0) {
    return null;
  }
  const bytes = new Uint8Array(text.length / 2);
  for (let at = 0; at < bytes.length; at += 1) {
    const byte = ((VALUES[text.charCodeAt(2 * at)] ?? -1) << 4) | (VALUES[text.charCodeAt(2 * at + 1)] ?? -1);
    if (byte < 0) {
      return null;
    }
    bytes[at] = byte;
  }
  return bytes;
}

/**
 * Decodes hexadecimal text that the web app produced itself. Invalid text yields an empty array.
 */
export function bytesOf(hex: string): Uint8Array {
  return fromHex(hex) ?? new Uint8Array();
}

export function concat(...parts: Uint8Array[]): Uint8Array<ArrayBuffer> {
  const joined = new Uint8Array(parts.reduce((length, part) => length + part.length, 0));
  let at = 0;
  for (const part of parts) {
    joined.set(part, at);
    at += part.length;
  }
  return joined;
}

export function areEqual(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, at) => byte === b[at]);
}

export function utf8(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

/**
 * Replaces lone surrogates as a UTF-8 encoder does, so that the displayed text equals the signed
 * text.
 */
export function wellFormed(text: string): string {
  return new TextDecoder('utf-8', { ignoreBOM: true }).decode(utf8(text));
}
