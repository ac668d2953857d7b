/**
 * What is open on the page beside the conversation. On a phone one thing is seen at a time, and the
 * browser's Back leads to the one before.
 */

import type { LineAddress } from '../lib/chat/content.ts';

export type Dialog =
  | { kind: 'search' | 'new-room' | 'profile' | 'machines' | 'notices' | 'add-device' | 'recovery' }
  | { kind: 'remove-device'; key: string }
  | { kind: 'invite' | 'leave' | 'rename'; room: string }
  | { kind: 'person'; room: string; key: string }
  | { kind: 'proof' | 'actions' | 'react' | 'first-text' | 'picture' | 'report'; room: string; index: number }
  | { kind: 'reactors'; room: string; index: number; symbol: string }
  | { kind: 'replace'; leave: number }
  | { kind: 'change'; id: string }
  | { kind: 'refusal'; nonce: number }
  | { kind: 'evidence'; id: string };
export type Panel = 'details' | 'stage';

/** Where one thing is seen at a time. */
export const PHONE = '(max-width: 719px)';

/** What an entry of the browser's history remembers. */
type HistoryState = { panel: Panel | null; isOpening?: boolean };

const entry = () => history.state as HistoryState | null;

export class View {
  dialog = $state.raw<Dialog | null>(null);
  panel = $state.raw<Panel | null>(null);
  /** What the Stage is to replay: `agree` (the own last line), `lies` or `news`; else "Now". */
  scene = $state.raw<string | null>(null);
  /** The message of which the Stage is to show the votes: its proof led there. */
  line = $state.raw<LineAddress | null>(null);
  /** Whether the machines behind the chip are shown. */
  isAskingMachines = $state(false);
  /** The message to which a room is to lead once it is open, as from a search. */
  target = $state.raw<LineAddress | null>(null);
  /** On a phone: whether the list of rooms is seen, and not a room. */
  isAtList = $state(true);
  /**
   * True from a keystroke in the composer until the user clicks, moves the focus or navigates.
   * Nothing may open another room meanwhile: the rest of the sentence would be sent there.
   */
  isTyping = false;
  /** A room that became ready while the user was typing. It is offered instead of being opened. */
  offeredRoom = $state<string | null>(null);
  /** Whether the page itself has asked for the step back that is to come. */
  #isClosing = false;

  open(panel: Panel, scene: string | null = null, line: LineAddress | null = null): void {
    [this.panel, this.scene, this.line, this.isAskingMachines] = [panel, scene, line, false];
    // Back closes it.
    history.pushState({ panel, isOpening: true } satisfies HistoryState, '');
  }

  close(): void {
    if (this.panel !== null && entry()?.isOpening === true) {
      this.#isClosing = true;
      history.back();
    } else {
      // Another room was opened beside it: Back leads to the room before.
      history.replaceState(null, '');
    }
    this.panel = null;
  }

  /** Leads to another address of the page. What is open beside the conversation stays open. */
  go(address: string): void {
    this.panel = matchMedia(PHONE).matches ? null : this.panel;
    history.pushState({ panel: this.panel } satisfies HistoryState, '', address);
  }

  /** Closes the dialog as Escape does: the browser gives the keyboard back to what opened it. */
  dismiss(): void {
    document.querySelector('dialog')?.close();
    this.dialog = null;
  }

  /**
   * Handles a dialog's `close` event, which arrives a frame late. `owner` is the dialog that was
   * current when the element was created; a dialog that was opened since then stays open.
   */
  closed(owner: Dialog | null): void {
    if (this.dialog === owner) {
      this.dialog = null;
    }
  }

  /** The browser went back or forth. What lay over the place that was left does not come along. */
  follow(): void {
    this.panel = entry()?.panel ?? null;
    if (this.#isClosing) {
      // The step comes a moment after it was asked for: what was opened since then stays.
      this.#isClosing = false;
      return;
    }
    this.isAskingMachines = false;
    if (this.dialog !== null) {
      this.dismiss();
    }
  }
}

export const view = new View();
