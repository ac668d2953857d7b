/** Reads and edits small parts of a large file, without loading all of it into memory. */

const WINDOW_BYTES = 64 * 1024;
/** A file that needs more changes than this counts as damaged. */
const MAX_CHANGES = 1_000;

/** `length` bytes from `start` on become `header`, followed by zeros. */
export type Blank = { start: number; length: number; header: Uint8Array };

export class FileWindow {
  readonly #file: Blob;
  #start = 0;
  #bytes = new Uint8Array();

  constructor(file: Blob) {
    this.#file = file;
  }

  /** Returns `length` bytes, or fewer at the end of the file. Nearby reads share one access. */
  async read(start: number, length: number): Promise<Uint8Array> {
    const end = Math.min(start + length, this.#file.size);
    if (start < this.#start || end > this.#start + this.#bytes.length) {
      this.#bytes = new Uint8Array(await this.#file.slice(start, Math.max(end, start + WINDOW_BYTES)).arrayBuffer());
      this.#start = start;
    }
    return this.#bytes.subarray(start - this.#start, end - this.#start);
  }

  /**
   * Returns the file with these parts overwritten, or `null` if there are too many. Nothing is cut
   * out, because a video refers to its frames by their positions. Returns the very same file if no
   * byte changes.
   */
  async blanked(blanks: readonly Blank[]): Promise<Blob | null> {
    const parts: BlobPart[] = [];
    let copied = 0;
    for (const { start, length, header } of [...blanks].sort((one, other) => one.start - other.start)) {
      const isBlank = length <= WINDOW_BYTES && (await this.read(start, length)).every((byte, at) => byte === (header[at] ?? 0));
      if (isBlank) {
        continue;
      } else if (parts.length === 2 * MAX_CHANGES) {
        return null;
      }
      const bytes = new Uint8Array(length);
      bytes.set(header);
      parts.push(this.#file.slice(copied, start), bytes);
      copied = start + length;
    }
    return parts.length === 0 ? this.#file : new Blob([...parts, this.#file.slice(copied)]);
  }
}
