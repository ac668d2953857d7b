/** The Stage's playback state machine, which decides what is shown. It does no drawing. */

import { type Film, readingMs } from './film.ts';

/** A scene of the guided tour. The scene without a film is the game. */
export type Scene = { name: string; film: Film | null };

/**
 * A film being shown. `scene` is its position in the tour, or `null` for a replay. Votes are
 * animated only when stepping forward.
 */
export type Playback = { kind: 'film'; film: Film; scene: number | null; at: number; isPlaying: boolean; isFlying: boolean };
export type Showing = { kind: 'now' | 'doors' } | { kind: 'game'; scene: number } | Playback;

export class Player {
  showing: Showing = { kind: 'now' };
  /**
   * A replay that is offered to the user, because its event happened while something else was
   * showing.
   */
  offered: Film | null = null;
  readonly #scenes: readonly Scene[];
  readonly #changed: () => void;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(scenes: readonly Scene[], changed: () => void) {
    this.#scenes = scenes;
    this.#changed = changed;
  }

  backToLive(): void {
    this.offered = null;
    this.#show({ kind: 'now' });
  }

  /** Opens a scene, paused. The closing panels (`doors`) follow the last scene. */
  openScene(scene: number): void {
    const { film } = this.#scenes[scene] ?? {};
    if (film === undefined || film === null) {
      this.#show(film === null ? { kind: 'game', scene } : { kind: 'doors' });
    } else {
      this.#show({ kind: 'film', film, scene, at: 0, isPlaying: false, isFlying: true });
    }
  }

  /** Starts a replay immediately. It stops on its last step. */
  replay(film: Film): void {
    this.offered = this.offered === film ? null : this.offered;
    this.#show({ kind: 'film', film, scene: null, at: 0, isPlaying: true, isFlying: true });
  }

  /** Plays the replay of a new event, or only offers it if playing would interrupt the user. */
  announce(film: Film): void {
    const { showing } = this;
    const isAtEnd = showing.kind === 'film' && showing.scene === null && showing.at === showing.film.steps.length - 1;
    // A one-step film is on its last step before the user has had the time to read it.
    if (showing.kind === 'now' || (isAtEnd && (showing.at > 0 || !showing.isPlaying))) {
      this.offered = null;
      this.replay(film);
    } else {
      this.offered = film;
      this.#changed();
    }
  }

  /** Ends and withdraws the replays that `isOutdated` picks. */
  retract(isOutdated: (film: Film) => boolean): void {
    const { showing, offered } = this;
    const standing = offered !== null && isOutdated(offered) ? null : offered;
    this.offered = standing;
    if (showing.kind === 'film' && isOutdated(showing.film)) {
      void (standing === null ? this.backToLive() : this.replay(standing));
    } else if (standing !== offered) {
      this.#changed();
    }
  }

  /** Jumps to step `at`, if it exists, and pauses. */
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

  /**
   * Handles the main button: goes to the next step, then the next scene, or after a replay back to
   * the live view.
   */
  next(): void {
    const { showing } = this;
    if (showing.kind === 'film' && showing.at < showing.film.steps.length - 1) {
      this.stepBy(1);
    } else if ('scene' in showing && showing.scene !== null) {
      this.openScene(showing.scene + 1);
    } else {
      this.backToLive();
    }
  }

  /** Toggles between playing and paused. A film that has ended restarts from its beginning. */
  toggle(): void {
    const { showing } = this;
    if (showing.kind === 'film') {
      const isAgain = !showing.isPlaying && showing.at === showing.film.steps.length - 1;
      this.#show({ ...showing, at: isAgain ? 0 : showing.at, isPlaying: !showing.isPlaying });
    }
  }

  /** Cancels the playback timer, for example when the Stage is closed. */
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
