/** A picture or video either loses its location or is left to the user, however it is made. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { withoutLocation } from '../../src/lib/media/location.ts';
import { stripped } from '../../src/lib/pictures/formats.ts';
import { gif } from '../support/pictures.ts';

/** A position that no search for the name of a tag would find. */
const PLACE = '+48.2082+016.3738/';
const fixture = (name: string) => readFileSync(`../terminal/tests/pictures/${name}`, 'latin1');
const JPEG = fixture('photo.jpg');
const PNG = fixture('photo.png');
const WEBP = fixture('photo.webp');

const bytes = (letters: string) => Buffer.from(letters, 'latin1');
const integer = (value: number) => String.fromCharCode(value >>> 24, (value >> 16) & 255, (value >> 8) & 255, value & 255);

/** Returns the contents that are sent without a question, or `null` if the user is asked. */
async function sent(contents: string, name = 'attachment', type = ''): Promise<string | null> {
  const cleaned = await withoutLocation(new File([bytes(contents)], name, { type }));
  return cleaned && Buffer.from(await cleaned.arrayBuffer()).toString('latin1');
}

function bare(picture: string): string | null {
  const found = stripped(bytes(picture));
  return found && Buffer.from(found.bytes).toString('latin1');
}

/** Nests `body` in the MP4 boxes of a path such as `moov/udta`. */
const box = (path: string, body = '') =>
  path.split('/').reduceRight((inner, type) => integer(8 + inner.length) + type + inner, body);
const blank = (original: string) => box('free', '\0'.repeat(original.length - 8));
const track = (kind: string, tags = '') => box('trak', box('mdia/hdlr', '\0'.repeat(8) + kind) + tags);
/** The frames contain the name of a tag by chance, and do not fit into one read. */
const mp4 = (inMovie: string, afterMovie = '') =>
  box('ftyp', 'isom') + box('mdat', 'loci\0'.repeat(20_000)) + box('moov', inMovie) + afterMovie;
const TAGS = box('udta/spot', PLACE);

test('a picture or video in a format that cannot be checked is left to the user', async () => {
  for (const start of ['\x1a\x45\xdf\xa3', 'IIRO', 'IIU\0', 'FUJIFILM', 'RIFF\0\0\0\0AVI ', '8BPS', '\0\0\0\x0cftypcrx ']) {
    assert.equal(await sent(start + '\0'.repeat(8) + PLACE), null, start);
  }
  for (const name of ['00001.MTS', 'clip.ogv', 'photo.jpg']) {
    assert.equal(await sent(`unknown\0${PLACE}`, name), null, name);
  }
  assert.equal(await sent(`unknown\0${PLACE}`, 'clip', 'video/x-new'), null);
});

test('a file that is no picture or video is sent unchanged', async () => {
  for (const [name, contents] of Object.entries({
    'main.ts': 'export const Exif = 1;\n',
    'wide.ts': '\xff\xfex\0',
    'latin.ts': '// caf\xe9\n',
    'notes.txt': 'FUJIFILM makes cameras',
    'seats.txt': 'The free seats',
    'archive.zip': 'PK\x03\x04\0\0Exif',
    'empty.mp4': '',
  })) {
    assert.equal(await sent(contents, name), contents, name);
  }
});

test('a video loses all its tags whatever their names, and all other bytes stay in their places', async () => {
  const plain = new File([bytes(mp4(track('vide') + box('free', '\0'), box('moof/traf/trun', 'run') + box('mdat')))], 'a.mp4');
  assert.equal(await withoutLocation(plain), plain);
  const xmp = box('uuid', `\xbe\x7a\xcf\xcb\x97\xa9\x42\xe8\x9c\x71\x99\x94\x91\xe3\xaf\xac${PLACE}`);
  const movie = (tags: string, other: string) => mp4(tags + track('vide', tags) + track('soun'), other);
  for (const other of [box('free', PLACE), xmp, box('beam', PLACE), box('sefd', PLACE.repeat(10_000))]) {
    assert.ok((await sent(movie(TAGS, other))) === movie(blank(TAGS), blank(other)), other.slice(4, 8));
  }
  const long = (type: string, body: string) => `\0\0\0\x01${type}\0\0\0\0${integer(16 + body.length)}${body}`;
  assert.ok((await sent(mp4(track('vide'), long('udta', 'Wien')))) === mp4(track('vide'), long('free', '\0\0\0\0')));
  for (const first of ['wide', 'free', 'skip']) {
    assert.ok((await sent(box(first) + box('moov', track('vide') + TAGS)))?.includes(PLACE) === false, first);
  }
});

test('a video with an unknown track or box, or with damage, is left to the user', async () => {
  for (const [name, video] of Object.entries({
    subtitles: mp4(track('vide') + track('sbtl')),
    'a track without a kind': mp4(track('vide') + box('trak')),
    'no track': mp4(TAGS),
    'a dashcam’s index': mp4(track('vide') + box('gps ')),
    'a maker’s box': mp4(track('vide'), box('uuid', PLACE)),
    'a picture’s items': mp4(track('vide'), box('meta', '\0'.repeat(8))),
    'a cut box': mp4(track('vide'), TAGS.slice(0, 20)),
    'a cut inner box': mp4(track('vide') + TAGS.slice(0, -1)),
    'an impossible size': mp4(track('vide'), `\0\0\0\x03mdat${PLACE}`),
  })) {
    assert.ok((await sent(video)) === null, name);
  }
});

test('an iPhone’s video loses its location, unless a metadata track may record it', async () => {
  const movie = (key: string, tags: string, format = 'mebx') => {
    const formats = box('minf/stbl/stsd', `\0\0\0\0\0\0\0\x01${box(`${format}/keys/keyd`, `mdta${key}`)}`);
    return mp4(track('vide') + box('trak/mdia', box('hdlr', '\0\0\0\0mhlrmeta') + formats) + tags);
  };
  const orientation = 'com.apple.quicktime.video-orientation';
  assert.ok((await sent(movie(orientation, TAGS))) === movie(orientation, blank(TAGS)));
  for (const key of ['com.apple.quicktime.location.ISO6709', 'com.example.position']) {
    assert.ok((await sent(movie(key, TAGS))) === null, key);
  }
  assert.ok((await sent(movie(orientation, TAGS, 'mett'))) === null);
});

test('a recording loses its location and keeps its title', async () => {
  const musicTags = (item: string) => box('meta', `\0\0\0\0${box(item, 'a value')}`);
  const song = (tag: string) => mp4(track('soun') + box('udta', musicTags('ilst/\xa9nam') + tag));
  for (const tag of [box('\xa9xyz', PLACE), box('loci', PLACE), musicTags('ilst/\xa9xyz')]) {
    assert.ok((await sent(song(tag))) === song(blank(tag)), tag);
  }
});

/** A WebM file as a browser records it, with open sizes and one track of this type. */
function webm(trackType: string, lastElement = ''): string {
  const open = (id: string) => `${id}\x01\xff\xff\xff\xff\xff\xff\xff`;
  const tracks = `\x16\x54\xae\x6b\x85\xae\x83\x83\x81${trackType}`;
  const frames = open('\x1f\x43\xb6\x75') + '\xa3\x85\x81\0\0\x80x'.repeat(10_000);
  return `\x1a\x45\xdf\xa3\x87\x42\x82\x84webm${open('\x18\x53\x80\x67')}${tracks}${frames}${lastElement}`;
}

test('a WebM loses its tags, and one with subtitles or attachments is left to the user', async () => {
  assert.ok((await sent(webm('\x02'))) === webm('\x02'));
  const tags = (body: string) => `\x12\x54\xc3\x67\x92${body}`;
  assert.ok((await sent(webm('\x01', tags(PLACE)))) === webm('\x01', tags(`\xec\x01\0\0\0\0\0\0\x09${'\0'.repeat(9)}`)));
  assert.ok((await sent(webm('\x01', `\xec\x92${PLACE}`))) === webm('\x01', `\xec\x92${'\0'.repeat(18)}`));
  for (const [name, file] of Object.entries({
    subtitles: webm('\x11'),
    'an attachment': webm('\x01', `\x19\x41\xa4\x69\x92${PLACE}`),
    'cut tags': webm('\x01', tags(PLACE.slice(0, 12))),
  })) {
    assert.ok((await sent(file)) === null, name);
  }
});

test('a WebP that is cut or miscounted loses its location', () => {
  const clean = bare(WEBP);
  assert.ok(clean !== null && clean.length < WEBP.length);
  const miscounted = `RIFF\xff\xff\0\0${WEBP.slice(8)}`;
  assert.equal(bare(miscounted), clean);
  assert.equal(bare(WEBP.slice(0, -8)), clean);
  // The pixels claim to extend over the metadata, and beyond the end of the file.
  assert.equal(bare(WEBP.replace(/(VP8[L ]..)\0/s, '$1\x01')), null);
});

test('a JPEG with stray bytes loses its location, unless a length must be wrong', () => {
  const second = 4 + bytes(JPEG).readUInt16BE(4);
  const withStray = (stray: string) => bare(JPEG.slice(0, second) + stray + JPEG.slice(second));
  assert.notEqual(bare(JPEG), null);
  for (const stray of ['\0\0', '\0'.repeat(500), '\xff\0stray\xff\xd0']) {
    assert.equal(withStray(stray), bare(JPEG), stray);
  }
  for (const unknown of [PLACE, '\xff\xf0\0\x06Wien']) {
    assert.equal(withStray(unknown), null, unknown);
  }
});

test('a PNG or GIF with a part of an impossible size or kind is left to the user', () => {
  assert.equal(bare(`${PNG.slice(0, 33)}\0\0\x10\0IEND${PLACE}`), null);
  assert.equal(bare(gif(1).toString('latin1').replace(/;$/, '?\xf9\x04Wien\0;')), null);
});

test('a file with too many parts is left to the user', async () => {
  for (const count of [10, 100_001]) {
    const results = [
      bare(JPEG.slice(0, 2) + '\xff\xfe\0\x02'.repeat(count) + JPEG.slice(2)),
      bare(PNG.slice(0, 33) + '\0\0\0\0IDATsum.'.repeat(count) + PNG.slice(33)),
      bare(`RIFF\xff\xff\xff\xff${WEBP.slice(8)}${'ABCD\0\0\0\0'.repeat(count)}`),
      bare(`GIF89a\x01\0\x01\0\0\0\0${'!\xfe\0'.repeat(count)}`),
      await sent(mp4(track('vide'), box('free').repeat(count))),
      await sent(mp4(track('vide'), box('moof', box('traf').repeat(count / 10)).repeat(10))),
      await sent(webm('\x01', '\xec\x81x'.repeat(count))),
    ];
    assert.deepEqual(
      results.map((result) => result !== null),
      results.map(() => count === 10),
    );
  }
});
