/**
 * Tracks which dialog and side panel are open. A phone shows one screen at a time, and the
 * browser's Back button returns to the previous one.
 */

import type { MessageAddress } from '../lib/chat/content.ts';

export type Dialog =
  | {
      kind:
        | 'search'
        | 'new-room'
        | 'direct'
        | 'profile'
        | 'edit-profile'
        | 'machines'
        | 'notices'
        | 'add-device'
        | 'move'
        | 'recovery';
    }
  | { kind: 'remove-device'; key: string }
  | { kind: 'invite' | 'leave' | 'rename'; room: string }
  | { kind: 'new-poll'; room: string; onsend: () => void }
  | { kind: 'person'; room: string; key: string }
  | { kind: 'proof' | 'actions' | 'react' | 'picture' | 'video' | 'report' | 'votes'; room: string; index: number }
  | { kind: 'reactors'; room: string; index: number; symbol: string }
  | { kind: 'replace'; leave: number }
  | { kind: 'change'; id: string }
  | { kind: 'refusal'; nonce: number }
  | { kind: 'evidence'; id: string };
export type Panel = 'details' | 'stage';

/** The media query for the phone layout, which shows one screen at a time. */
export const PHONE = '(max-width: 719px)';

/** The state that is stored in each browser history entry. */
type HistoryState = { panel: Panel | null; isOpening?: boolean; isViewer?: boolean };

const entry = () => history.state as HistoryState | null;

export class View {
  dialog = $state.raw<Dialog | null>(null);
  panel = $state.raw<Panel | null>(null);
  /**
   * The replay that the Stage should open with: `agree` (the user's last message), `votes` (the
   * room's last message), `lies` or `news`. Otherwise it opens the live view.
   */
  scene = $state.raw<string | null>(null);
  /**
   * The message whose votes the Stage should replay, when it is opened from that message's receipt.
   */
  line = $state.raw<MessageAddress | null>(null);
  /** Whether the list of replicas under the status chip is open. */
  isAskingMachines = $state(false);
  /** Whether another version of the web app is stored, and a reload would switch to it. */
  hasUpdate = $state(false);
  /** The message to scroll to once its room is open, for example a search result. */
  target = $state.raw<MessageAddress | null>(null);
  /** On a phone, whether the room list is shown instead of a room. */
  isAtList = $state(true);
  /**
   * True from a keystroke in the composer until the user clicks, moves the focus or navigates.
   * Nothing may open another room meanwhile: the rest of the sentence would be sent there.
   */
  isTyping = false;
  /** A room that became ready while the user was typing. It is offered instead of being opened. */
  offeredRoom = $state<string | null>(null);
  /** True while a `history.back()` that the web app called itself is still pending. */
  #isClosing = false;

  /** A reload closes every panel and viewer, so Back and Close must not return to one. */
  begin(): void {
    history.replaceState(null, '');
  }

  open(panel: Panel, scene: string | null = null, line: MessageAddress | null = null): void {
    if (this.panel === null) {
      // Add a history entry, so that Back closes the panel.
      history.pushState({ panel, isOpening: true } satisfies HistoryState, '');
    } else {
      history.replaceState({ ...entry(), panel } satisfies HistoryState, '');
    }
    this.panel = panel;
    this.scene = scene;
    this.line = line;
    this.isAskingMachines = false;
  }

  close(): void {
    if (this.panel !== null && entry()?.isOpening === true) {
      this.#isClosing = true;
      history.back();
    } else {
      // Another room was opened since the panel was, so going back would return to the previous
      // room.
      history.replaceState(null, '');
    }
    this.panel = null;
  }

  /**
   * Adds a history entry for a picture or a video that fills the screen, so that Back only closes
   * it. Returns a function that removes the entry if the viewer was closed in another way.
   */
  addViewerEntry(): () => void {
    history.pushState({ panel: entry()?.panel ?? null, isViewer: true } satisfies HistoryState, '');
    return () => {
      if (entry()?.isViewer === true) {
        this.#isClosing = true;
        history.back();
      }
    };
  }

  /** Navigates to another URL in the web app. The side panel stays open, except on a phone. */
  go(address: string): void {
    this.panel = matchMedia(PHONE).matches ? null : this.panel;
    history.pushState({ panel: this.panel } satisfies HistoryState, '', address);
  }

  /**
   * Closes the dialog as Escape does, so that the browser returns the focus to the element that
   * opened it.
   */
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

  /** Handles back and forward navigation, which closes any dialog or popover. */
  follow(): void {
    this.panel = entry()?.panel ?? null;
    if (this.#isClosing) {
      // This is the delayed result of `close`, so keep anything that was opened since then.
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
