/**
 * Sends chunks in pieces that are small enough not to delay messages.
 *
 * A request's bytes wait in the queue of the device's router, and later requests wait behind them
 * although they use other connections. A whole chunk occupies a 10 Mbit/s uplink for 210 ms. A page
 * cannot slow a request down, so it limits the bytes in flight instead, and starts no piece while
 * a message is being sent.
 */

import { HttpError, UnreachableError } from '../client/replicas.ts';
import { abortable } from './waiting.ts';

/** With two requests in flight, one uses the link while the other waits for its response. */
const LANES = 2;
/** How long a message may wait behind pieces, unless a round trip takes longer. */
const QUEUE_MS = 30;
/** Each request has about 1 KB of headers, so smaller pieces would waste the link. */
const MIN_PIECE_BYTES = 16 * 1024;
/**
 * The lanes pause between rounds, so that the round-trip time can be measured with an empty queue.
 * A pause costs two round trips, so a round lasts at least this long and this many round trips.
 */
const ROUND_MS = 2_000;
const ROUND_TRIPS_PER_ROUND = 50;
/** The number of recent round trips and responses on which the estimates are based. */
const ROUND_TRIPS = 3;
const RESPONSES = 8;
/** The upload waits for a message only until it is this old, because it may be stuck. */
const MESSAGE_MS = 500;

/** A request of the user's that has no outcome yet. */
export type PendingMessage = { sentAtMs: number; end: Promise<unknown> };

/**
 * Resolves once these messages have ended or are too old. It ignores messages that are sent
 * meanwhile, so that a steady stream of them cannot stop the upload.
 */
export async function waitForMessages(messages: readonly PendingMessage[], signal: AbortSignal): Promise<void> {
  const ageOf = ({ sentAtMs }: PendingMessage) => Date.now() - sentAtMs;
  // An age is negative if the clock was set back.
  const recent = messages.filter((message) => ageOf(message) >= 0 && ageOf(message) < MESSAGE_MS);
  if (recent.length === 0) {
    return;
  }
  let timer: ReturnType<typeof setTimeout> | undefined;
  const tooOld = new Promise((resolve) => (timer = setTimeout(resolve, MESSAGE_MS - Math.min(...recent.map(ageOf)))));
  await abortable(Promise.race([Promise.all(recent.map(({ end }) => end)), tooOld]), signal).finally(() => clearTimeout(timer));
}

/** One blob on its way to one replica. */
export type Transfer = {
  read(number: number): Promise<Uint8Array>;
  putChunk(number: number, bytes: Uint8Array): Promise<void>;
  putPiece(number: number, offset: number, bytes: Uint8Array): Promise<void>;
  /** Makes a small request, whose duration is the round-trip time. */
  ping(): Promise<unknown>;
  /** Resolves when the link is no longer needed for the messages that are being sent. */
  waitForMessages(): Promise<void>;
  onChunkSent(): void;
  /** The time that the replica may take per chunk. */
  chunkMs: number;
};

/** Estimates the link's round-trip time and speed, and derives the size of a piece. */
class LinkEstimate {
  #roundTripsMs: number[] = [];
  /** The latest responses of this round, after an entry that only marks their start. */
  #responses: { atMs: number; bytes: number }[] = [];
  pieceBytes = MIN_PIECE_BYTES;

  /** The minimum, because a busy device or replica can only make a request slower. */
  get roundTripMs(): number {
    return Math.min(...this.#roundTripsMs);
  }

  startRound(roundTripMs: number, atMs: number): void {
    this.#roundTripsMs = [...this.#roundTripsMs, roundTripMs].slice(-ROUND_TRIPS);
    this.#responses = [{ atMs, bytes: 0 }];
  }

  record(bytes: number, atMs: number): void {
    this.#responses = [...this.#responses, { atMs, bytes }].slice(-RESPONSES - 1);
    const [start, ...responses] = this.#responses;
    // The lanes' responses may arrive together, so only equal numbers of them show the speed.
    if (start === undefined || responses.length % LANES !== 0) {
      return;
    }
    const bytesPerMs = responses.reduce((sum, response) => sum + response.bytes, 0) / Math.max(1, atMs - start.atMs);
    const { roundTripMs } = this;
    // One round trip's worth of bytes keeps the link busy, and the rest waits in the queue. If the
    // link is faster than the estimate, nothing waits, and the next estimate is higher.
    const inFlightBytes = bytesPerMs * (roundTripMs + Math.max(QUEUE_MS, roundTripMs));
    this.pieceBytes = Math.max(MIN_PIECE_BYTES, inFlightBytes / LANES);
  }
}

/** Sends these chunks. After a failure, the caller must abort the other lane's requests. */
export async function sendPaced(transfer: Transfer, numbers: readonly number[], now = () => performance.now()): Promise<void> {
  const link = new LinkEstimate();
  const unstarted = [...numbers];
  let unsent = numbers.length;

  /** Sends one chunk after another, and yields after each request. */
  async function* lane(): AsyncGenerator<void> {
    for (let number = unstarted.shift(); number !== undefined; number = unstarted.shift()) {
      const chunk = await transfer.read(number);
      const deadlineMs = now() + LANES * transfer.chunkMs;
      for (let offset = 0; offset < chunk.length;) {
        await transfer.waitForMessages();
        if (now() > deadlineMs) {
          throw new UnreachableError('the machine accepts the file too slowly');
        }
        const sent = await sendPiece(transfer, number, chunk, offset, link.pieceBytes);
        link.record(sent, now());
        if ((offset += sent) < chunk.length) {
          yield;
        }
      }
      unsent -= 1;
      transfer.onChunkSent();
      yield;
    }
  }

  const lanes = Array.from({ length: LANES }, lane);
  const runRound = async (requests: AsyncGenerator<void>, endMs: number) => {
    while (now() < endMs && (await requests.next()).done !== true);
  };
  for (let round = 0; unsent > 0; round += 1) {
    const startMs = now();
    await transfer.ping();
    link.startRound(now() - startMs, now());
    // The first measurement may be an outlier, which must not last.
    const endMs = now() + Math.max(ROUND_MS, round === 0 ? 0 : ROUND_TRIPS_PER_ROUND * link.roundTripMs);
    await Promise.all(lanes.map((requests) => runRound(requests, endMs)));
  }
}

/** Sends about `pieceBytes` of a chunk, from `offset`. Returns by how much the offset advances. */
async function sendPiece(
  transfer: Transfer,
  number: number,
  chunk: Uint8Array,
  offset: number,
  pieceBytes: number,
): Promise<number> {
  // Equal pieces avoid a small remainder, which would cost a round trip of its own.
  const remaining = chunk.length - offset;
  const length = Math.ceil(remaining / Math.max(1, Math.round(remaining / pieceBytes)));
  if (length < chunk.length) {
    try {
      await transfer.putPiece(number, offset, chunk.subarray(offset, offset + length));
      return length;
    } catch (error) {
      // The replica has dropped the earlier pieces (409), or a liar has replayed the signed query
      // to replace them (400). A whole chunk depends on no earlier request.
      if (!(error instanceof HttpError && [400, 409].includes(error.status))) {
        throw error;
      }
    }
  }
  await transfer.putChunk(number, chunk);
  return remaining;
}
