/** What the Stage shows, and how it gets from there to the next thing. It draws nothing. */

import { type Film, readingMs } from './film.ts';

/** A stop of the tour; the one without a film is the game. */
export type Scene = { name: string; film: Film | null };

/** `scene` is the place in the tour, and `null` for a replay. Votes fly only on the way forth. */
export type Screening = { kind: 'film'; film: Film; scene: number | null; at: number; isPlaying: boolean; isFlying: boolean };
export type Showing = { kind: 'now' | 'doors' } | { kind: 'game'; scene: number } | Screening;

export class Player {
  showing: Showing = { kind: 'now' };
  /** Something that happened while the visitor was busy with something else. */
  offered: Film | null = null;
  readonly #scenes: readonly Scene[];
  readonly #changed: () => void;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(scenes: readonly Scene[], changed: () => void) {
    [this.#scenes, this.#changed] = [scenes, changed];
  }

  backToNow(): void {
    this.offered = null;
    this.#show({ kind: 'now' });
  }

  /** A scene begins still. After the last one come the doors. */
  openScene(scene: number): void {
    const { film } = this.#scenes[scene] ?? {};
    if (film === undefined || film === null) {
      this.#show(film === null ? { kind: 'game', scene } : { kind: 'doors' });
    } else {
      this.#show({ kind: 'film', film, scene, at: 0, isPlaying: false, isFlying: true });
    }
  }

  /** A replay plays at once, and stays on its last step. */
  replay(film: Film): void {
    this.offered = this.offered === film ? null : this.offered;
    this.#show({ kind: 'film', film, scene: null, at: 0, isPlaying: film.steps.length > 1, isFlying: true });
  }

  /** Something has just happened: it plays by itself, unless that would interrupt the visitor. */
  announce(film: Film): void {
    const { showing } = this;
    // A film of one step is at its end before anybody has seen it.
    const isOver =
      showing.kind === 'film' && showing.scene === null && showing.at > 0 && showing.at === showing.film.steps.length - 1;
    if (showing.kind === 'now' || isOver) {
      this.offered = null;
      this.replay(film);
    } else {
      this.offered = film;
      this.#changed();
    }
  }

  /** To this step, if there is one. That pauses. */
  goTo(at: number): void {
    const { showing } = this;
    if (showing.kind === 'film' && at >= 0 && at < showing.film.steps.length) {
      this.#show({ ...showing, at, isPlaying: false, isFlying: at === showing.at + 1 });
    }
  }

  stepBy(steps: number): void {
    if (this.showing.kind === 'film') {
      this.goTo(this.showing.at + steps);
    }
  }

  /** The main button: the next step, else the next scene, and after a replay back to now. */
  next(): void {
    const { showing } = this;
    if (showing.kind === 'film' && showing.at < showing.film.steps.length - 1) {
      this.stepBy(1);
    } else if ('scene' in showing && showing.scene !== null) {
      this.openScene(showing.scene + 1);
    } else {
      this.backToNow();
    }
  }

  /** Play or pause. At its end a film plays from its beginning. */
  toggle(): void {
    const { showing } = this;
    if (showing.kind === 'film') {
      const isAgain = !showing.isPlaying && showing.at === showing.film.steps.length - 1;
      this.#show({ ...showing, at: isAgain ? 0 : showing.at, isPlaying: !showing.isPlaying });
    }
  }

  /** The Stage is closed. */
  stop(): void {
    clearTimeout(this.#timer);
  }

  #show(showing: Showing): void {
    this.stop();
    this.showing = showing;
    const step = showing.kind === 'film' && showing.isPlaying ? showing.film.steps[showing.at] : undefined;
    if (showing.kind === 'film' && step !== undefined) {
      const isLast = showing.at === showing.film.steps.length - 1;
      const after = isLast ? { ...showing, isPlaying: false } : { ...showing, at: showing.at + 1, isFlying: true };
      this.#timer = setTimeout(() => this.#show(after), readingMs(step));
    }
    this.#changed();
  }
}
