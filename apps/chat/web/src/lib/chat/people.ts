/**
 * People's names. K13: names from verified rosters come first, and the replicas are believed only
 * about other people. A name never changes and belongs to one person.
 */

import { cell } from 'outvote-client/browser';
import { skeletonOf, hasTagSuffix, tagged } from '../text/lookalike-names.ts';
import type { ChatSource } from './source.ts';
import { escapeName } from '../text/escape.ts';
import { saveSetting, readSetting } from '../storage/settings.ts';

/** Shown for a person to whom the replicas have given somebody else's verified name. */
const UNVERIFIED = '(unverified)';

/**
 * Cached values derived from a name: its escaped form, its lookalike form, and whether it seems to
 * have a key tag.
 */
type NameForms = { escaped: string; skeleton: string; isTagged: boolean };

export class People {
  readonly #names = new Map<string, string>();
  /** The keys of the verified names. */
  readonly #verified = new Map<string, string>();
  /** The prefix under which verified names are stored, one item per key. */
  #prefix = '';
  readonly #asked = new Set<string>();
  /** The keys of users with lookalike names, grouped by the result of `skeletonOf`. */
  readonly #bySkeleton = new Map<string, readonly string[]>();
  /** The users whose names look like another's by the chat's rules. They always have a tag. */
  #twins: readonly string[] = [];
  #twinsPlace = '';
  readonly #forms = new Map<string, NameForms>();
  /** The display names from the users' profiles, by key. */
  #displayNames = new Map<string, string>();
  /** The keys of the users with a display name, grouped by the skeleton of that name. */
  #byDisplaySkeleton = new Map<string, readonly string[]>();
  readonly #source: Pick<ChatSource, 'nameOf' | 'keyOf'>;
  /**
   * Replaced whenever a name changes, to trigger reactive updates. Every row reads names, and
   * tracking one value is cheaper than tracking reactive maps.
   */
  readonly #news = cell({});

  constructor(source: Pick<ChatSource, 'nameOf' | 'keyOf'>) {
    this.#source = source;
  }

  /** Loads the names that earlier visits have verified in this cluster. */
  recall(cluster: string): void {
    this.#prefix = `outvote.names.${cluster}.`;
    this.#twinsPlace = `outvote.twins.${cluster}`;
    this.#twins = (readSetting(this.#twinsPlace) as string[] | null) ?? [];
    for (const place of Object.keys(localStorage).filter((one) => one.startsWith(this.#prefix))) {
      this.verify(place.slice(this.#prefix.length), String(readSetting(place)));
    }
  }

  /** Stores the twins, so that the next visit shows their tags from the start. */
  noteTwins(keys: readonly string[]): void {
    const added = keys.filter((key) => !this.#twins.includes(key));
    if (added.length > 0) {
      this.#twins = [...this.#twins, ...added];
      saveSetting(this.#twinsPlace, this.#twins);
      this.#news.value = {};
    }
  }

  /** Returns the name that this browser has bound to the key, if any. */
  verifiedName(key: string): string | undefined {
    const name = this.#names.get(key);
    return name !== undefined && this.#verified.get(name) === key ? name : undefined;
  }

  /** Returns true if the person has another verified name, or the name is another person's. */
  contradicts(key: string, name: string): boolean {
    return name !== '' && this.corrected(key, name) !== name;
  }

  /** Like `contradicts`, but also true if the replicas have called this person something else. */
  isDisputed(key: string, name: string): boolean {
    return this.contradicts(key, name) || (this.#names.get(key) ?? name).normalize() !== name.normalize();
  }

  /** Returns the name to show for a person whom the replicas call `name`. */
  corrected(key: string, name: string): string {
    return this.verifiedName(key) ?? (this.#verified.has(name) ? UNVERIFIED : name);
  }

  /** Binds a name to a key permanently, unless that contradicts an earlier binding. */
  verify(key: string, name: string): void {
    if (this.#verified.has(name) || this.verifiedName(key) !== undefined) {
      return;
    }
    const impostors = (this.#bySkeleton.get(this.#skeleton(name).skeleton) ?? []).filter(
      (other) => this.#names.get(other) === name,
    );
    impostors.forEach((other) => this.#set(other, UNVERIFIED));
    this.#set(key, name);
    this.#verified.set(name, key);
    // Another tab's binding is older, so it stays.
    if (readSetting(this.#prefix + key) === null) {
      saveSetting(this.#prefix + key, name);
    }
  }

  /** K14: like `verify`, but replaces earlier bindings, which may come from an invented room. */
  pin(key: string, name: string): void {
    if (this.verifiedName(key) !== name) {
      for (const one of [key, this.#verified.get(name) ?? key]) {
        this.#verified.delete(this.verifiedName(one) ?? '');
        localStorage.removeItem(this.#prefix + one);
      }
      this.verify(key, name);
    }
  }

  #set(key: string, name: string): void {
    const others = (skeleton: string) => (this.#bySkeleton.get(skeleton) ?? []).filter((other) => other !== key);
    const before = this.#skeleton(this.#names.get(key) ?? name).skeleton;
    const { skeleton } = this.#skeleton(name);
    this.#bySkeleton.set(before, others(before)).set(skeleton, [...others(skeleton), key]);
    this.#names.set(key, name);
    this.#news.value = {};
  }

  /** Returns a key's user name, or `''` if it is not known yet. */
  nameOf(key: string): string {
    void this.#news.value;
    return this.#names.get(key) ?? '';
  }

  /**
   * Returns a user's name for a line of plain text, which has no room for a display name. `claimed`
   * is the author name in their entry.
   */
  shown(key: string, claimed = ''): string {
    const unique = this.uniqueName(key, claimed);
    const repeated = this.#repeatedName(key, claimed);
    return repeated === '' ? unique : `${repeated} (@${unique})`;
  }

  /** G85: returns the name that stands before the unique name, or `''` if there is none. */
  leadingName(key: string, claimed = ''): string {
    return this.displayNameOf(key) || this.#repeatedName(key, claimed);
  }

  /** G85: a unique name that looks like somebody else's display name is shown as `Tom (@Tom)`. */
  #repeatedName(key: string, claimed: string): string {
    const { escaped, skeleton } = this.#skeleton(this.nameOf(key) || this.corrected(key, claimed));
    return this.#byDisplaySkeleton.get(skeleton)?.some((other) => other !== key) ? escaped : '';
  }

  /**
   * Returns a user's escaped unique name. It gets a key prefix if it could be confused with another
   * unique name, or (G85) if it has an at sign and so could pose as a pair of names.
   */
  uniqueName(key: string, claimed = ''): string {
    const name = this.nameOf(key) || this.corrected(key, claimed);
    if (name === '') {
      return '';
    }
    const { escaped, skeleton, isTagged } = this.#skeleton(name);
    const isTwin = this.#twins.includes(key);
    const others = [...(this.#bySkeleton.get(skeleton) ?? []), ...(isTwin ? this.#twins : [])].filter((other) => other !== key);
    return isTwin || isTagged || skeleton.includes('@') || others.length > 0 ? tagged(escaped, key, others) : escaped;
  }

  /** Replaces all display names. An empty one means that the user has none. */
  setDisplayNames(profiles: readonly { key: string; displayName: string }[]): void {
    this.#displayNames = new Map();
    this.#byDisplaySkeleton = new Map();
    for (const { key, displayName } of profiles.filter((profile) => profile.displayName !== '')) {
      const { escaped, skeleton } = this.#skeleton(displayName);
      this.#displayNames.set(key, escaped);
      this.#byDisplaySkeleton.set(skeleton, [...(this.#byDisplaySkeleton.get(skeleton) ?? []), key]);
    }
    this.#news.value = {};
  }

  /** Returns a user's escaped display name, or `''`. G85: show it only next to `uniqueName`. */
  displayNameOf(key: string): string {
    void this.#news.value;
    return this.#displayNames.get(key) ?? '';
  }

  #skeleton(name: string): NameForms {
    const skeleton = this.#forms.get(name) ?? {
      escaped: escapeName(name),
      skeleton: skeletonOf(name),
      isTagged: hasTagSuffix(name),
    };
    this.#forms.set(name, skeleton);
    return skeleton;
  }

  /** Records a user's name from a verified response. If `name` is empty, it is queried. */
  noteName(key: string, name: string): void {
    if (this.#names.has(key)) {
      return;
    }
    if (name !== '') {
      this.#set(key, this.corrected(key, name));
    } else if (!this.#asked.has(key)) {
      this.#asked.add(key);
      void this.#source.nameOf(key).then((known) => (known === null ? this.#asked.delete(key) : this.noteName(key, known)));
    }
  }

  /** Returns the key of a name. A response that contradicts a verified name is ignored. */
  async keyOf(name: string): Promise<string | null> {
    const key = this.#verified.get(name) ?? this.#verified.get(name.normalize()) ?? (await this.#source.keyOf(name));
    return key === null || (this.verifiedName(key) ?? name).normalize() === name.normalize() ? key : null;
  }

  /** Returns the verified names that are this name or look like it. */
  verifiedLike(name: string): string[] {
    return (this.#bySkeleton.get(skeletonOf(name)) ?? []).flatMap((key) => this.verifiedName(key) ?? []);
  }

  /** All users whose names are known. */
  get all(): { key: string; name: string }[] {
    void this.#news.value;
    return [...this.#names].map(([key, name]) => ({ key, name }));
  }
}
