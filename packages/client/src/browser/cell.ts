/**
 * A mutable value. The client keeps its observable state in cells, which a page can replace with
 * the reactive values of its framework.
 */

export type Cell<T> = { value: T };
type Factory = <T>(value: T) => Cell<T>;

let factory: Factory = (value) => ({ value });

export const cell: Factory = (value) => factory(value);

/** Replaces the plain implementation. Cells that already exist keep theirs. */
export function setCellFactory(create: Factory): void {
  factory = create;
}
