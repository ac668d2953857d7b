/** Downloads profile pictures when they are first shown. */

import { cell } from 'outvote-client/browser';
import { mediaOf } from '../../lib/pictures/formats.ts';
import { readPicture } from '../../lib/user-profiles/format.ts';
import { isAcceptable } from '../../lib/user-profiles/picture.ts';
import type { Chat } from '../chat.svelte.ts';

export const pictureUrl = (bytes: Uint8Array) =>
  URL.createObjectURL(new Blob([bytes as BlobPart], { type: mediaOf(bytes) ?? '' }));

export class ProfilePictures {
  readonly #chat: Chat;
  /** The digest that was last requested for each user. */
  readonly #requested = new Map<string, string>();
  readonly #loaded = cell<ReadonlyMap<string, { digest: string; url: string }>>(new Map());

  constructor(chat: Chat) {
    this.#chat = chat;
  }

  /** Returns the URL of the picture with this digest once it has been loaded and checked. */
  urlOf(user: string, digest: string): string | undefined {
    // A failed download is repeated when the connection returns.
    void this.#chat.cluster.connectionCount;
    if (this.#requested.get(user) !== digest) {
      this.#requested.set(user, digest);
      // The download starts later, because rendering must not change any state.
      queueMicrotask(() => void this.#load(user, digest));
    }
    const loaded = this.#loaded.value.get(user);
    return loaded?.digest === digest ? loaded.url : undefined;
  }

  async #load(user: string, digest: string): Promise<void> {
    const bytes = await this.#chat.source
      .ask({ kind: 'picture', person: user })
      .then(readPicture)
      .catch(() => null);
    if (bytes === null) {
      this.#requested.delete(user);
    } else if (isAcceptable(bytes, digest)) {
      await this.#show(user, digest, pictureUrl(bytes));
    }
  }

  async #show(user: string, digest: string, url: string): Promise<void> {
    const isIntact = await new Promise<boolean>((resolve) => {
      Object.assign(new Image(), { onload: () => resolve(true), onerror: () => resolve(false), src: url });
    });
    if (isIntact && this.#requested.get(user) === digest) {
      URL.revokeObjectURL(this.#loaded.value.get(user)?.url ?? '');
      this.#loaded.value = new Map(this.#loaded.value).set(user, { digest, url });
    } else {
      URL.revokeObjectURL(url);
    }
  }
}
