/** Pictures as cameras write them: with the place where they were taken. */

/** It stands wherever a camera would write the place. */
export const PLACE = 'GPS 48.2082N 16.3738E';

const bytes = (letters: string) => Buffer.from(letters, 'latin1');

/** A JPEG with notes before its pixels and behind its end. It is to be turned a quarter right. */
export function fromCamera(jpeg: Uint8Array): Buffer {
  const segment = (body: string) => bytes(`\xff\xe1\0${String.fromCharCode(body.length + 2)}${body}`);
  const exif = `Exif\0\0II*\0\x08\0\0\0\x01\0\x12\x01\x03\0\x01\0\0\0\x06\0\0\0\0\0\0\0${PLACE}`;
  const xmp = `http://ns.adobe.com/xap/1.0/\0${PLACE}`;
  return Buffer.concat([jpeg.subarray(0, 2), segment(exif), segment(xmp), jpeg.subarray(2), bytes(PLACE)]);
}

/** One pixel that is black and white in turn, as long as it has frames. */
export function gif(frames: number, comment = ''): Buffer {
  const frame = (at: number) => `!\xf9\x04\0\x0a\0\0\0,\0\0\0\0\x01\0\x01\0\0\x02\x02${at % 2 === 0 ? 'D' : 'L'}\x01\0`;
  const note = comment === '' ? '' : `!\xfe${String.fromCharCode(comment.length)}${comment}\0`;
  const head = 'GIF89a\x01\0\x01\0\x80\0\0\0\0\0\xff\xff\xff!\xff\x0bNETSCAPE2.0\x03\x01\0\0\0';
  return bytes(`${head}${note}${Array.from({ length: frames }, (_, at) => frame(at)).join('')};`);
}

/** The beginning of an iPhone's photo, which most browsers cannot draw. */
export const HEIC = bytes(`\0\0\0\x18ftypheic\0\0\0\0mif1heicExif\0\0${PLACE}`);
