/** Everybody's checked lists of devices. Those that are wanted at one moment share a question. */

import type { Source } from '../../lib/chat/source.ts';
import { readDevices } from '../../lib/devices/answers.ts';
import { Lists, ListsBroken } from '../../lib/devices/lists.ts';
import { Pins } from '../../lib/devices/pins.ts';
import type { Signer } from '../../lib/request.ts';
import { coalesced } from '../../lib/tasks.ts';

/** The question stands in an address, which has an end. */
const MOST_PEOPLE = 50;

type Wish = { person: string; resolve: (lists: Lists) => void; reject: (error: unknown) => void };

export class CheckedLists {
  readonly #source: Pick<Source, 'ask'>;
  readonly #clusters: readonly string[];
  readonly #known = new Map<string, Lists>();
  readonly #pins: Pins;
  #wishes: Wish[] = [];

  /** `clusters` are this one and those from which it went on. */
  constructor(source: Pick<Source, 'ask'>, clusters: readonly string[]) {
    [this.#source, this.#clusters] = [source, clusters];
    this.#pins = new Pins(clusters[0] ?? '');
  }

  /** As far as they were checked, without a question. */
  known(person: string): Lists | undefined {
    return this.#known.get(person);
  }

  /** As they are known, unless that is not up to this number. Throws like `fresh`. */
  async of(person: string, atLeast = 0): Promise<Lists> {
    const known = this.#known.get(person);
    return known !== undefined && known.number >= atLeast ? known : this.fresh(person);
  }

  /** As they are now. Throws `ListsBroken`, or why there is no answer. */
  fresh(person: string): Promise<Lists> {
    return new Promise((resolve, reject) => {
      this.#wishes.push({ person, resolve, reject });
      void this.#serve();
    });
  }

  /** The same for a key that is not this browser's: a recovery code, or a device to be. */
  async freshAs(signer: Signer, person: string): Promise<Lists> {
    const [lists] = await this.#fetch([person], signer);
    if (!(lists instanceof Lists)) {
      throw lists;
    }
    return lists;
  }

  /** Whether any list of this person had the key. */
  async vouches(person: string, key: string): Promise<boolean> {
    return key === person || this.#known.get(person)?.ever.has(key) === true || (await this.fresh(person)).ever.has(key);
  }

  readonly #serve = coalesced(async () => {
    const wishes = this.#wishes.splice(0);
    const people = [...new Set(wishes.map(({ person }) => person))];
    const parts = Array.from({ length: Math.ceil(people.length / MOST_PEOPLE) }, (_, at) =>
      people.slice(at * MOST_PEOPLE, (at + 1) * MOST_PEOPLE),
    );
    const found = (
      await Promise.all(parts.map((part) => this.#fetch(part).catch((error: unknown) => part.map(() => error))))
    ).flat();
    for (const { person, resolve, reject } of wishes) {
      const lists = found[people.indexOf(person)];
      (lists instanceof Lists ? resolve : reject)(lists as Lists);
    }
  });

  /** One person's broken lists are that person's outcome alone. */
  async #fetch(people: readonly string[], signer?: Signer): Promise<unknown[]> {
    const outcomes = new Map<string, unknown>();
    const known = (person: string) => this.#known.get(person) ?? new Lists(person);
    /** What is checked of answers that were cut. */
    const begun = new Map<string, Lists>();
    people.forEach((person) => this.#pins.recall(person));
    // A long answer is cut, and the rest is asked for.
    for (let rest = people; rest.length > 0; rest = people.filter((person) => !outcomes.has(person))) {
      const before = rest.map((person) => begun.get(person) ?? known(person));
      const asked = before.map(({ person, number }) => ({ person, after: number }));
      const told = readDevices(await this.#source.ask({ kind: 'devices', people: asked }, signer));
      if (told.length === 0) {
        throw new ListsBroken('other-person');
      }
      const take = async (old: Lists, at: number) => {
        const one = told[at];
        const lists = one && (await old.extend(one, this.#clusters));
        if (lists === undefined) {
          return;
        } else if (lists.number === one?.number) {
          this.#pins.hold(lists);
          if (lists.number >= known(old.person).number) {
            this.#known.set(old.person, lists);
          }
          outcomes.set(old.person, lists);
        } else if (at === 0 && lists.number === old.number) {
          throw new ListsBroken('older');
        }
        begun.set(old.person, lists);
      };
      await Promise.all(before.map((old, at) => take(old, at).catch((error: unknown) => outcomes.set(old.person, error))));
    }
    return people.map((person) => outcomes.get(person));
  }
}
