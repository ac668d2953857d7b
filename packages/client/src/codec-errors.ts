/** A value does not match its type, or bytes are not the encoding of a value. */
export class CodecError extends Error {
  override name = 'CodecError';
}

/** This package cannot handle a type at all, so reloading the page would not help. */
export class UnsupportedTypeError extends CodecError {}
