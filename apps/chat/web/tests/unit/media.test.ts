/** Preparing large files, voice messages and shared items. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { formatDuration } from '../../src/lib/media/duration.ts';
import { needsPreview } from '../../src/lib/media/prepare.ts';
import { hasAppendedVideo } from '../../src/lib/pictures/formats.ts';
import { BARS, barsOf, explainMicrophoneError, waveformOf } from '../../src/lib/media/voice.ts';
import { MAX_SHARED_FILES, shareOf, TOO_LARGE } from '../../src/lib/chat/share-draft.ts';

const box = (type: string, body = '') =>
  `\0\0${String.fromCharCode((8 + body.length) >> 8, (8 + body.length) & 0xff)}${type}${body}`;

test('a motion photo is recognised by the video after its picture', () => {
  const files = [`\xff\xd8pixels\xff\xd9${box('ftyp', 'mp42')}`, '\xff\xd8pixels ftyp\xff\xd9', box('ftyp', 'isom')];
  assert.deepEqual(
    files.map((file) => hasAppendedVideo(Buffer.from(file, 'latin1'))),
    [true, false, false],
  );
});

test('only a large picture gets a preview', () => {
  const picture = (size: number, width: number) => ({ bytes: new Uint8Array(size), media: 'image/png', width, height: width });
  const still = [picture(1_000, 800), picture(300_000, 800), picture(1_000, 4_000), picture(2_000_000, 0)];
  assert.deepEqual(
    still.map((one) => needsPreview(one, false)),
    [false, true, true, false],
  );
  assert.deepEqual(
    [300_000, 2_000_000].map((size) => needsPreview(picture(size, 800), true)),
    [false, true],
  );
});

test('durations are formatted as in a player', () => {
  assert.deepEqual([0, 7_400, 59_600, 3_723_000].map(formatDuration), ['0:00', '0:07', '1:00', '1:02:03']);
});

test('a waveform has a fixed length, keeps short peaks, and does not amplify silence', () => {
  const levels = Array.from({ length: 10 * BARS }, (_, at) => (at === 15 ? 0.5 : 0.1));
  assert.deepEqual([...waveformOf(levels).subarray(0, 3)], [51, 255, 51]);
  assert.deepEqual(waveformOf([]), new Uint8Array(BARS));
  assert.deepEqual(waveformOf([0.001]), new Uint8Array(BARS).fill(5));
  assert.deepEqual(barsOf([1, 2]), [...Array(BARS / 2).fill(1), ...Array(BARS / 2).fill(2)]);
});

test('a blocked, a missing and a busy microphone are explained differently', () => {
  const explain = (name: string) => explainMicrophoneError(new DOMException('', name));
  assert.match(explain('NotAllowedError'), /is blocked/);
  assert.match(explain('NotFoundError'), /No microphone/);
  assert.match(explain('NotReadableError'), /Close other apps/);
});

function share(fields: Record<string, string>, files: File[] = []) {
  const form = new FormData();
  Object.entries(fields).forEach(([name, value]) => form.set(name, value));
  files.forEach((file) => form.append('files', file));
  return shareOf(form);
}

test('a shared title and link appear once', () => {
  const url = 'https://example.org/';
  assert.equal(share({ title: 'Map', text: 'Look', url }).text, `Map\nLook\n${url}`);
  assert.equal(share({ title: 'Map', text: `Map ${url}`, url }).text, `Map ${url}`);
  assert.deepEqual(share({ files: 'not a file' }, [new File([], '')]), { text: '', files: [], isTooLarge: false });
});

test('a shared title that only repeats the file’s name is dropped', () => {
  const files = [new File(['a'], 'tickets.pdf')];
  assert.equal(share({ title: 'tickets.pdf' }, files).text, '');
  assert.equal(share({ title: 'For Friday' }, files).text, 'For Friday');
});

test('too many shared files and too much text are refused', () => {
  const files = (length: number) => Array.from({ length }, () => new File(['a'], 'a.txt'));
  assert.equal(share({}, files(MAX_SHARED_FILES)).files.length, MAX_SHARED_FILES);
  assert.equal(share({}, files(MAX_SHARED_FILES + 1)), TOO_LARGE);
  assert.equal(share({ text: 'a'.repeat(20_000) }), TOO_LARGE);
});
