/** Preparing pictures and files for sending, and viewing a picture. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { filePath } from '../../src/lib/chat/export-format.ts';
import { crc32 } from 'node:zlib';
import { asLetters, fileName, prefersPastedText } from '../../src/lib/media/files.ts';
import { isAnimatedAvif, mediaOf, stripped } from '../../src/lib/pictures/formats.ts';
import { allowance } from '../../src/lib/pictures/redraw.ts';
import { closeScale, fitted, moved, WHOLE } from '../../src/lib/pictures/zoom.ts';
import { fromCamera, gif, HEIC, PLACE } from '../support/pictures.ts';

const bytes = (letters: string) => Buffer.from(letters, 'latin1');
const letter = String.fromCharCode;
const bare = (picture: Uint8Array) => {
  const found = stripped(picture);
  return found && [asLetters(found.bytes), found.isMoving];
};

/** Pixels with a stuffed byte and a restart in them, which end no scan. */
const JPEG = '\xff\xd8\xff\xdb\0\x03q\xff\xda\0\x02a\xff\0b\xff\xd1c\xff\xd9';
const png = (...chunks: string[]) =>
  `\x89PNG\r\n\x1a\n${chunks.map((chunk) => `\0\0\0${letter(chunk.length - 4)}${chunk}sum.`).join('')}`;
function webp(...chunks: string[]): string {
  const padded = (chunk: string) =>
    `${chunk.slice(0, 4)}${letter(chunk.length - 4)}\0\0\0${chunk.slice(4)}${'\0'.repeat(chunk.length % 2)}`;
  const body = chunks.map(padded).join('');
  return `RIFF${letter(body.length + 4)}\0\0\0WEBP${body}`;
}

test('a picture that is not drawn anew loses its notes, and keeps its frames and which side is up', () => {
  const turned = '\xff\xe1\0\x22Exif\0\0MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0\x06\0\0\0\0\0\0';
  assert.deepEqual(bare(fromCamera(bytes(JPEG))), [JPEG.slice(0, 2) + turned + JPEG.slice(2), false]);
  assert.deepEqual(bare(gif(2, PLACE)), [asLetters(gif(2)), true]);
  assert.deepEqual(bare(gif(1)), [asLetters(gif(1)), false]);
  assert.deepEqual(bare(bytes(png('IHDRa', `eXIf${PLACE}`, 'IDATb', `iTXt${PLACE}`, 'IEND'))), [
    png('IHDRa', 'IDATb', 'IEND'),
    false,
  ]);
  assert.equal(stripped(bytes(png('IHDRa', 'acTLb', 'IEND')))?.isMoving, true);
  assert.deepEqual(bare(bytes(webp('VP8X\x0e', 'ANIMa', 'ANMFbb', `EXIF${PLACE}`))), [webp('VP8X\x02', 'ANIMa', 'ANMFbb'), true]);
});

test('a PNG or WebP picture keeps its orientation and loses its location', () => {
  const exif = `II*\0\x08\0\0\0\x01\0\x12\x01\x03\0\x01\0\0\0\x06\0\0\0\0\0\0\0${PLACE}`;
  const turned = 'MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0\x06\0\0\0\0\0\0';
  const checksum = Buffer.alloc(4);
  checksum.writeUInt32BE(crc32(bytes(`eXIf${turned}`)));
  const expected = png('IHDRa', `eXIf${turned}`, 'IEND').replace(`${turned}sum.`, turned + asLetters(checksum));
  assert.deepEqual(bare(bytes(png('IHDRa', `eXIf${exif}`, 'IEND'))), [expected, false]);
  for (const prefix of ['', 'Exif\0\0']) {
    const picture = webp('VP8X\x0c', 'VP8 a', `EXIF${prefix}${exif}`, `XMP ${PLACE}`);
    assert.deepEqual(bare(bytes(picture)), [webp('VP8X\x08', 'VP8 a', `EXIF${turned}`), false]);
  }
});

test('no picture that is cut off keeps its notes, or is read for ever', () => {
  for (const whole of [fromCamera(bytes(JPEG)), gif(2, PLACE), bytes(png(`eXIf${PLACE}`, 'IEND')), bytes(webp(`EXIF${PLACE}`))]) {
    for (let length = 0; length < whole.length; length += 1) {
      assert.doesNotMatch(asLetters(stripped(whole.subarray(0, length))?.bytes ?? new Uint8Array()), /GPS/);
    }
  }
});

test('a file is known by its bytes', () => {
  const avis = bytes('\0\0\0\x18ftypmsf1\0\0\0\0mif1avis');
  const film = bytes('\0\0\0\x14ftypqt  moov\xa9xyz+48.2');
  const kinds = [HEIC, avis, bytes('II*\0'), film, bytes('%PDF')].map(mediaOf);
  assert.deepEqual(kinds, ['image/heic', 'image/avif', 'image/tiff', null, null]);
  assert.deepEqual([avis, HEIC].map(isAnimatedAvif), [true, false]);
});

test('a name keeps its ending whatever its length, and gets the one that fits', () => {
  assert.equal(fileName(`${'x'.repeat(200)}.pdf`, 'application/pdf'), `${'x'.repeat(76)}.pdf`);
  assert.equal(fileName(`${'😀'.repeat(200)}.tar.gz`, ''), `${'😀'.repeat(73)}.tar.gz`);
  assert.equal(fileName('IMG_1.HEIC', 'image/jpeg'), 'IMG_1.jpg');
  assert.equal(fileName('IMG_1.JPEG', 'image/jpeg'), 'IMG_1.JPEG');
  assert.equal(fileName('at 19.42', 'image/webp'), 'at 19.42.webp');
  assert.deepEqual([fileName('', 'image/png'), fileName('', ''), fileName('.profile', '')], ['picture.png', 'file', '.profile']);
});

test('what is pasted is text, unless the text only names the files', () => {
  assert.equal(prefersPastedText('milk\t2\r\nbread\t1', ['image.png']), true);
  for (const text of ['', ' \n', 'a.pdf\rb.png', 'photos/a.pdf', 'file:///a%20b.pdf', 'https://example.org/cat']) {
    assert.equal(prefersPastedText(text, ['a.pdf', 'b.png']), false, text);
  }
});

test('area and bytes are bounded, so that a long screenshot stays wide', () => {
  assert.deepEqual(allowance(800, 600), { scale: 1, maxBytes: 256 * 1024 });
  assert.equal(Math.round(4_000 * allowance(4_000, 3_000).scale), 1_600);
  assert.deepEqual(allowance(720, 9_000), { scale: 1, maxBytes: 1024 * 1024 });
  assert.equal(Math.round(40_000 * allowance(300, 40_000).scale), 16_383);
});

test('an enlarged picture keeps the point below the fingers, and leaves no gap', () => {
  const window = { width: 400, height: 800 };
  const shown = fitted({ width: 200, height: 100 }, window);
  assert.deepEqual(shown, { width: 400, height: 200 });
  const at = { x: 100, y: 50 };
  const close = moved(WHOLE, 2, at, at, shown, window);
  assert.deepEqual(close, { x: -100, y: 0, scale: 2 });
  assert.equal(moved(close, 1, at, { x: 9_000, y: 0 }, shown, window).x, 200);
  assert.deepEqual(moved(close, 0, at, at, shown, window), WHOLE);
  assert.equal(closeScale(fitted({ width: 720, height: 9_000 }, window), window), 400 / 64);
});

test('a JPEG loses the thumbnail in its JFIF header', () => {
  const header = [0x4a, 0x46, 0x49, 0x46, 0, 1, 1, 0, 0, 1, 0, 1];
  const jpeg = (thumbnail: number[]) =>
    new Uint8Array([0xff, 0xd8, 0xff, 0xe0, 0, 14 + thumbnail.length, ...header, ...thumbnail, 0xff, 0xd9]);
  assert.deepEqual(stripped(jpeg([1, 1, 7, 8, 9]))?.bytes, jpeg([0, 0]));
});

test('an exported file keeps its name and ending, and stays in its folder', () => {
  const path = (name: string, media = '') => filePath(7, { name, media });
  assert.deepEqual(
    [path('Plan (2).pdf'), path('jar', 'image/gif'), path('../../a\\b:c'), path('a\u202efdp.exe'), path('..')],
    ['files/7-Plan (2).pdf', 'files/7-jar.gif', 'files/7-_.._a_b_c', 'files/7-a_fdp.exe', 'files/7-file'],
  );
  assert.equal(path(`${'界'.repeat(75)}.txt`), `files/7-${'界'.repeat(66)}.txt`);
});
