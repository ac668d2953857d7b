/** Builds the response to a media element's range request. */

import { playableType } from '../lib/blobs/media-types.ts';
import { isWebKit } from '../lib/browser/engine.ts';

/**
 * The length of the response to a range without an end. Players then ask for the rest as they need
 * it, and no response outlives the worker. WebKit takes the end of such a response for the end of
 * the file, so it gets the whole rest as a stream.
 */
const OPEN_RANGE_BYTES = 1024 * 1024;
const SAFE_HEADERS = {
  'cache-control': 'no-store',
  'content-security-policy': "default-src 'none'; sandbox",
  'x-content-type-options': 'nosniff',
};

/** Returns a non-empty prefix of the file's bytes from `start` to before `end`. */
export type ReadBytes = (start: number, end: number) => Promise<Uint8Array>;

/** Parses a `Range` header. Returns `null` if it is not a single range, and so must be ignored. */
function parseRange(header: string, size: number, openBytes: number): { start: number; end: number } | null {
  const [, first = '', last = ''] = /^bytes=(\d*)-(\d*)$/.exec(header) ?? [];
  if (first === '') {
    return last === '' ? null : { start: Math.max(0, size - Number(last)), end: size };
  }
  const start = Number(first);
  return { start, end: Math.min(size, last === '' ? start + openBytes : Number(last) + 1) };
}

const failure = (status: number, headers = {}) => new Response(null, { status, headers: { ...SAFE_HEADERS, ...headers } });

/** The URL's parameters `type` and `size` describe the file. */
export async function mediaResponse(
  request: Pick<Request, 'url' | 'mode' | 'headers'>,
  read: ReadBytes,
  userAgent: string,
): Promise<Response> {
  const { searchParams } = new URL(request.url);
  const type = playableType(searchParams.get('type') ?? '');
  const size = Number(searchParams.get('size') ?? NaN);
  if (type === null || !Number.isSafeInteger(size) || size < 0 || request.mode === 'navigate') {
    return failure(404);
  }
  const range = parseRange(request.headers.get('range') ?? '', size, isWebKit(userAgent) ? Infinity : OPEN_RANGE_BYTES);
  if (range !== null && range.start >= range.end) {
    return failure(416, { 'content-range': `bytes */${size}` });
  }
  const { start, end } = range ?? { start: 0, end: size };
  // Read the first bytes before responding, so that the status reports a missing file.
  const first = start === end ? new Uint8Array() : await read(start, end).catch(() => null);
  if (first === null) {
    return failure(502);
  }
  let position = start + first.length;
  const body = new ReadableStream<Uint8Array>(
    {
      start: (stream) => stream.enqueue(first),
      async pull(stream) {
        if (position >= end) {
          return stream.close();
        }
        const bytes = await read(position, end);
        position += bytes.length;
        stream.enqueue(bytes);
      },
    },
    { highWaterMark: 0 },
  );
  const headers = {
    ...SAFE_HEADERS,
    'accept-ranges': 'bytes',
    'content-type': type,
    'content-length': String(end - start),
    ...(range !== null && { 'content-range': `bytes ${start}-${end - 1}/${size}` }),
  };
  return new Response(body, { status: range === null ? 200 : 206, headers });
}
