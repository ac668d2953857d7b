/** Makes the cells of `src/lib` reactive. This module is imported only for its side effect. */

import { setCellFactory } from 'outvote-client/browser';

class ReactiveCell<T> {
  value: T;

  constructor(value: T) {
    this.value = $state.raw(value);
  }
}

setCellFactory((value) => new ReactiveCell(value));
