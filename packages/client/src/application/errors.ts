import { CodecError } from '../codec-errors.ts';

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

/** The generated module no longer fits the replicas' types. A command may have been executed. */
export class TypesChangedError extends CodecError {
  override name = 'TypesChangedError';

  constructor(detail: string) {
    super(`the application's types have changed, so reload the page or generate the module again (${detail})`);
  }
}
