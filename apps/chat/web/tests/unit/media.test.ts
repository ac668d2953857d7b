/** Preparing large files, voice messages and shared items. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { formatDuration } from '../../src/lib/media/duration.ts';
import { mayContainLocation, withoutLocation } from '../../src/lib/media/location.ts';
import { needsPreview } from '../../src/lib/media/prepare.ts';
import { hasAppendedVideo } from '../../src/lib/pictures/formats.ts';
import { BARS, barsOf, explainMicrophoneError, waveformOf } from '../../src/lib/media/voice.ts';
import { MAX_SHARED_FILES, shareOf, TOO_LARGE } from '../../src/lib/chat/share-draft.ts';

const box = (type: string, body = '') =>
  `\0\0${String.fromCharCode((8 + body.length) >> 8, (8 + body.length) & 0xff)}${type}${body}`;
const video = (...boxes: string[]) => new Blob([Buffer.from(box('ftyp', 'isom') + boxes.join(''), 'latin1')]);
const LOCATION = box('udta', box('\xa9xyz', '+48.2+016.3/'));

test('a location is found before or after a video’s frames, but not inside them', async () => {
  const largeFrames = '\0\0\0\x01mdat\0\0\0\0\0\0\0\x14Exif';
  assert.equal(await mayContainLocation(video(box('moov', LOCATION), box('mdat'))), true);
  assert.equal(await mayContainLocation(video(largeFrames, box('moov', LOCATION))), true);
  assert.equal(await mayContainLocation(video(largeFrames, box('mdat', LOCATION), box('moov'))), false);
  assert.equal(await mayContainLocation(new Blob(['a text about Exif'])), false);
  assert.equal(await mayContainLocation(new Blob([])), false);
  assert.equal(await mayContainLocation(new Blob(['The free gps app'])), false);
  for (const first of ['wide', 'free', 'skip', 'pnot']) {
    const quickTime = Buffer.from(box(first) + box('mdat') + box('moov', LOCATION), 'latin1');
    assert.equal(await mayContainLocation(new Blob([quickTime])), true, first);
  }
});

test('a damaged video is searched to its end', async () => {
  for (const size of ['\0\0\0\0', '\0\0\0\x03', '\xff\xff\xff\xff']) {
    assert.equal(await mayContainLocation(video(`${size}moov${LOCATION}`)), true);
  }
  assert.equal(await mayContainLocation(video('\0\0')), false);
});

const track = (kind: string, tags = '') => box('trak', box('mdia', box('hdlr', '\0'.repeat(8) + kind)) + tags);
const letters = async (file: Blob | null) => file && Buffer.from(await file.arrayBuffer()).toString('latin1');

test('a video’s tags are overwritten, and all other bytes stay in their places', async () => {
  const keys = box('meta', box('keys', 'com.apple.quicktime.location.ISO6709') + box('ilst', '+48.2+016.3/'));
  const blank = (tags: string) => box('free', '\0'.repeat(tags.length - 8));
  const movie = (first: string, second: string) =>
    video(box('moov', first + track('vide', second) + track('soun') + second), box('mdat', 'frames'));
  assert.equal(await letters(await withoutLocation(movie(LOCATION, keys))), await letters(movie(blank(LOCATION), blank(keys))));
  const harmless = movie(box('udta', 'a title'), '');
  assert.equal(await withoutLocation(harmless), harmless);
});

test('an iPhone’s video loses its location, unless a metadata track may record it', async () => {
  const movie = (key: string, tags: string, format = 'mebx') => {
    const formats = box('stsd', '\0\0\0\0\0\0\0\x01' + box(format, box('keys', box('keyd', `mdta${key}`))));
    const media = box('hdlr', '\0\0\0\0mhlrmeta') + box('minf', box('stbl', formats));
    return video(box('moov', track('vide') + box('trak', box('mdia', media)) + tags));
  };
  const orientation = 'com.apple.quicktime.video-orientation';
  const blank = box('free', '\0'.repeat(LOCATION.length - 8));
  assert.equal(await letters(await withoutLocation(movie(orientation, LOCATION))), await letters(movie(orientation, blank)));
  for (const key of ['com.apple.quicktime.location.ISO6709', 'com.example.position']) {
    assert.equal(await withoutLocation(movie(key, LOCATION)), null, key);
  }
  assert.equal(await withoutLocation(movie(orientation, LOCATION, 'mett')), null);
});

test('a motion photo is recognised by the video after its picture', () => {
  const files = [`\xff\xd8pixels\xff\xd9${box('ftyp', 'mp42')}`, '\xff\xd8pixels ftyp\xff\xd9', box('ftyp', 'isom')];
  assert.deepEqual(
    files.map((file) => hasAppendedVideo(Buffer.from(file, 'latin1'))),
    [true, false, false],
  );
});

test('a video is left to the user if its location may be anywhere else', async () => {
  for (const boxes of [
    box('moov', track('vide') + track('meta') + LOCATION),
    box('moov', track('vide') + box('trak') + LOCATION),
    box('moov', track('soun') + LOCATION),
    box('moov', track('vide') + LOCATION) + box('uuid', 'xmpmeta'),
    box('moov', track('vide') + LOCATION) + box('uuid', '48.2N'),
    box('moov', track('vide') + track('meta', box('stsd', 'gpmd'))),
    box('moov', track('vide') + LOCATION + box('gps ')),
    box('moov', track('vide') + LOCATION + box('free').repeat(100)),
    box('moov', track('vide') + LOCATION.slice(0, -1)),
    LOCATION,
  ]) {
    assert.equal(await withoutLocation(video(boxes)), null, boxes);
  }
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
