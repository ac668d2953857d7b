/** Decodes users' profiles (G84). This mirrors `apps/chat/core/src/formats/profile.rs`. */

import { key, LIMITS, number, read, text } from '../chat/responses.ts';

export const MAX_PICTURE_BYTES = 32 * 1024;

export type UserProfile = {
  revision: number;
  key: string;
  /** The unique name. */
  name: string;
  /** The display name, or `''` if there is none. */
  displayName: string;
  /** The SHA-256 digest of the picture. */
  picture: string | null;
  sharesReading: boolean;
};

export function readUserProfiles(answer: Uint8Array): { profiles: UserProfile[]; newest: number } {
  return read(answer, {
    229: (reader) => ({
      profiles: reader.list(LIMITS, () => ({
        revision: number(reader),
        key: key(reader),
        name: text(reader),
        displayName: text(reader),
        picture: reader.option(key),
        sharesReading: reader.bool(),
      })),
      newest: number(reader),
    }),
  });
}

/** Decodes the users whose names looked alike before the rules refused such names. */
export function readTwins(answer: Uint8Array): string[] {
  return read(answer, { 232: (reader) => reader.list(LIMITS, () => key(reader)) });
}

export function readPicture(answer: Uint8Array): Uint8Array {
  return read(answer, { 230: (reader) => reader.blob(MAX_PICTURE_BYTES) });
}
