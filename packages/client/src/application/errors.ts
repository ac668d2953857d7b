/** The application returned its own error, which `error` holds. The call changed nothing. */
export class ApplicationError<E = unknown> extends Error {
  override name = 'ApplicationError';
  readonly error: E;

  constructor(error: E) {
    const plain = (_: string, value: unknown) => (typeof value === 'bigint' ? String(value) : value);
    super(`the application returned an error: ${typeof error === 'string' ? error : JSON.stringify(error, plain)}`);
    this.error = error;
  }
}

/** A command may have been executed, or may still be. Executing it again could apply it twice. */
export class OutcomeUnknownError extends Error {
  override name = 'OutcomeUnknownError';
}

/** The browser has stored a key, but cannot read it now. The client never replaces such a key. */
export class KeyUnreadableError extends Error {
  override name = 'KeyUnreadableError';
}
