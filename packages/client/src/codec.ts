// Encodes and decodes an application's values, guided by the shapes that `generate typescript`
// writes. The documentation of the Rust module `outvote::codec` specifies the format.

import { CodecError, UnsupportedTypeError } from './codec-errors.ts';
import { bytesOf, toHex, utf8 } from './encoding/bytes.ts';

/** The types of an application's values. */
export type Values = { command: unknown; output: unknown; query: unknown; response: unknown; error: unknown };

/** The export `app` of a generated module. It holds the shape of each of the `Values`. */
export type App<V extends Values = Values> = {
  readonly types: unknown;
  /** The application's `QUERY_VERSION`, if it is above 1. */
  readonly queryVersion?: number;
  /** Times are decoded as a `bigint` of microseconds if this is true, and otherwise as a `Date`. */
  readonly microseconds?: boolean;
  /** Never set. It only carries the types to the type checker. */
  readonly values?: V;
} & Readonly<Values>;

type Named = [name: string, shape: Shape][];
type Shape =
  | string
  | { ref: string }
  | { newtype: Shape }
  | { option: Shape }
  | { list: Shape }
  | { map: [Shape, Shape] }
  | { tuple: Shape[] }
  | { struct: Named }
  | { enum: Named }
  | { byte_array: number }
  | { unknown: string };

const MAX_DEPTH = 128;
/** The last millisecond that a `Date` can hold. Later times, such as `u64::MAX`, appear as this. */
const MAX_DATE_MS = 8_640_000_000_000_000n;
/** The exact microseconds of decoded dates, so that a time can be sent back as a key. */
const exactTimes = new WeakMap<Date, bigint>();

const toMilliseconds = (micros: bigint) => Number(micros / 1000n < MAX_DATE_MS ? micros / 1000n : MAX_DATE_MS);
const isSurrogate = (code: number) => code >= 0xd800 && code <= 0xdfff;

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && Object.prototype.toString.call(value) === '[object Object]';
}

/** Swaps the byte order of the two numbers in a blob ID, which are big-endian in its text form. */
function swapBlobNumbers(id: Uint8Array): Uint8Array {
  const swapped = Uint8Array.from(id);
  swapped.subarray(0, 8).reverse();
  swapped.subarray(8, 12).reverse();
  return swapped;
}

function compareBytes(left: number[], right: number[]): number {
  const index = left.findIndex((byte, at) => byte !== right[at]);
  return index < 0 ? left.length - right.length : (left[index] ?? 0) - (right[index] ?? -1);
}

/** Tracks the position in a value, for error messages and for the depth limit. */
class Walker {
  private readonly types: Record<string, Shape>;
  private readonly path: string[];

  constructor(app: App, part: string) {
    this.types = app.types as Record<string, Shape>;
    this.path = [part];
  }

  fail(problem: string, Kind = CodecError): never {
    throw new Kind(`${this.path.join('')}: ${problem}`);
  }

  protected nested<T>(step: string, work: () => T): T {
    if (this.path.length > MAX_DEPTH) this.fail(`the value is nested more than ${MAX_DEPTH} levels deep`);
    this.path.push(step);
    const result = work();
    this.path.pop();
    return result;
  }

  /** Adds a variant's name to the path. Only the variant's fields count as a level. */
  protected inVariant<T>(name: string, work: () => T): T {
    const last = this.path.length - 1;
    const before = this.path[last] ?? '';
    this.path[last] = `${before}.${name}`;
    const result = work();
    this.path[last] = before;
    return result;
  }

  protected resolve(name: string): Shape {
    return this.types[name] ?? this.unsupported(name);
  }

  protected unsupported(shape: unknown): never {
    if (isRecord(shape) && typeof shape['unknown'] === 'string')
      this.fail(`the type is not supported, because ${shape['unknown']}`, UnsupportedTypeError);
    this.fail(
      `the shape ${JSON.stringify(shape)} is unknown. Generate the module again, and update this package`,
      UnsupportedTypeError,
    );
  }

  /** Returns true if `null` is a value of this shape, so that `Some` needs a wrapper around it. */
  protected isNullable(shape: Shape): boolean {
    for (let depth = 0; depth < MAX_DEPTH && typeof shape !== 'string'; depth++) {
      if ('ref' in shape) shape = this.resolve(shape.ref);
      else if ('newtype' in shape) shape = shape.newtype;
      else return 'option' in shape;
    }
    return shape === 'unit';
  }

  protected integerType(shape: string): { bits: number; wrap: (value: bigint) => bigint } {
    if (!/^[ui](8|16|32|64|128)$/.test(shape)) this.unsupported(shape);
    const bits = Number(shape.slice(1));
    return { bits, wrap: (value) => (shape.startsWith('i') ? BigInt.asIntN(bits, value) : BigInt.asUintN(bits, value)) };
  }
}

class Encoder extends Walker {
  readonly bytes: number[] = [];

  write(shape: Shape, value: unknown): void {
    if (typeof shape === 'string') this.scalar(shape, value);
    else if ('ref' in shape) this.write(this.resolve(shape.ref), value);
    else if ('newtype' in shape) this.child('', shape.newtype, value);
    else if ('option' in shape) this.option(shape.option, value);
    else if ('list' in shape) this.list(shape.list, value);
    else if ('map' in shape) this.map(shape.map, value);
    else if ('tuple' in shape) this.tuple(shape.tuple, value);
    else if ('struct' in shape) this.struct(shape.struct, value);
    else if ('enum' in shape) this.variant(shape.enum, value);
    else if (!('byte_array' in shape)) this.unsupported(shape);
    else if (value instanceof Uint8Array && value.length === shape.byte_array) this.append(value);
    else this.expected(`a Uint8Array of ${shape.byte_array} bytes`, value);
  }

  private child(step: string, shape: Shape, value: unknown): void {
    this.nested(step, () => {
      this.write(shape, value);
    });
  }

  /** Names only the kind of a wrong value, because its contents may be private. */
  private expected(wanted: string, value: unknown): never {
    const kind = Object.prototype.toString.call(value).slice(8, -1).toLowerCase();
    const size =
      typeof value === 'string' || Array.isArray(value) || value instanceof Uint8Array ? ` of length ${value.length}` : '';
    this.fail(
      `expected ${wanted}, but got ${typeof value === 'number' || typeof value === 'bigint' ? String(value) : kind}${size}`,
    );
  }

  private append(bytes: Iterable<number>): void {
    for (const byte of bytes) this.bytes.push(byte);
  }

  private leb128(number: number): void {
    for (; number >= 0x80; number >>>= 7) this.bytes.push((number & 0x7f) | 0x80);
    this.bytes.push(number);
  }

  private scalar(shape: string, value: unknown): void {
    if (shape === 'unit') {
      if (value !== null && value !== undefined) this.expected('null', value);
    } else if (shape === 'bool') {
      this.bytes.push(typeof value === 'boolean' ? Number(value) : this.expected('a boolean', value));
    } else if (shape === 'string') {
      // Half of a surrogate pair, as left by cutting a text inside an emoji, becomes U+FFFD.
      this.scalar('bytes', utf8(typeof value === 'string' ? value : this.expected('a string', value)));
    } else if (shape === 'bytes') {
      if (!(value instanceof Uint8Array)) this.expected('a Uint8Array', value);
      this.leb128(value.length);
      this.append(value);
    } else if (shape === 'char') {
      const code = typeof value === 'string' ? value.codePointAt(0) : undefined;
      if (code === undefined || isSurrogate(code) || String.fromCodePoint(code) !== value) this.expected('one character', value);
      this.integer('u32', code);
    } else if (shape === 'time' && typeof value === 'bigint') this.integer('u64', value);
    else if (shape === 'time') {
      if (!(value instanceof Date && value.getTime() >= 0)) this.expected('a valid Date from 1970 on, or a bigint', value);
      const exact = exactTimes.get(value);
      this.integer(
        'u64',
        exact !== undefined && toMilliseconds(exact) === value.getTime() ? exact : BigInt(value.getTime()) * 1000n,
      );
    } else if (shape === 'public_key' || shape === 'digest') this.append(this.fromHex(64, value));
    else if (shape === 'blob_id') this.append(swapBlobNumbers(this.fromHex(88, value)));
    else if (shape === 'f32' || shape === 'f64') this.float(shape === 'f32', value);
    else this.integer(shape, value);
  }

  private fromHex(digits: number, value: unknown): Uint8Array {
    if (typeof value !== 'string' || value.length !== digits || /[^0-9a-f]/i.test(value)) {
      this.expected(`${digits} hexadecimal digits`, value);
    }
    return bytesOf(value.toLowerCase());
  }

  private integer(shape: string, value: unknown): void {
    const { bits, wrap } = this.integerType(shape);
    const number = typeof value === 'number' && Number.isSafeInteger(value) ? BigInt(value) : value;
    if (typeof number !== 'bigint' || wrap(number) !== number) this.expected(`an integer that fits ${shape}`, value);
    for (let shift = 0n; shift < bits; shift += 8n) this.bytes.push(Number((number >> shift) & 0xffn));
  }

  private float(isSingle: boolean, value: unknown): void {
    if (typeof value !== 'number') this.expected('a number', value);
    const view = new DataView(new ArrayBuffer(isSingle ? 4 : 8));
    // JavaScript engines may choose any NaN, but the format has only one.
    if (Number.isNaN(value)) view.setUint16(view.byteLength - 2, isSingle ? 0x7fc0 : 0x7ff8, true);
    else if (isSingle) view.setFloat32(0, value, true);
    else view.setFloat64(0, value, true);
    this.append(new Uint8Array(view.buffer));
  }

  private option(inner: Shape, value: unknown): void {
    const isSome = value !== null && value !== undefined;
    this.bytes.push(Number(isSome));
    if (!isSome) return;
    if (!this.isNullable(inner)) this.child('', inner, value);
    else
      this.child('.Some', inner, isRecord(value) && 'Some' in value ? value['Some'] : this.expected('null or { Some }', value));
  }

  private list(item: Shape, value: unknown): void {
    if (!Array.isArray(value)) this.expected('an array', value);
    this.leb128(value.length);
    const start = this.bytes.length;
    for (let index = 0; index < value.length; index++) this.child(`[${index}]`, item, value[index]);
    if (this.bytes.length - start < value.length) this.fail('the items of a collection must not be zero-sized');
  }

  private map([keyShape, valueShape]: [Shape, Shape], value: unknown): void {
    const pairs = value instanceof Map ? [...(value as Map<unknown, unknown>)] : isRecord(value) && Object.entries(value);
    if (!pairs) this.expected('a Map', value);
    const encoded = (step: string, shape: Shape, part: unknown) => {
      const start = this.bytes.length;
      this.child(step, shape, part);
      return this.bytes.splice(start);
    };
    const entries = pairs.map(([key, item]) => ({
      key: encoded('.key', keyShape, key),
      item: encoded('.value', valueShape, item),
    }));
    this.leb128(entries.length);
    let previous: number[] | undefined;
    for (const { key, item } of entries.sort((left, right) => compareBytes(left.key, right.key))) {
      if (key.length + item.length === 0) this.fail('the items of a collection must not be zero-sized');
      if (previous && compareBytes(previous, key) === 0) this.fail('two keys of the map are equal');
      this.append(key);
      this.append(item);
      previous = key;
    }
  }

  private tuple(items: Shape[], value: unknown): void {
    if (!Array.isArray(value) || value.length !== items.length) this.expected(`an array of length ${items.length}`, value);
    for (const [index, item] of items.entries()) this.child(`[${index}]`, item, value[index]);
  }

  private struct(fields: Named, value: unknown): void {
    if (!isRecord(value)) this.expected('an object', value);
    // A misspelt optional field would otherwise be dropped silently.
    const extra = Object.keys(value).find((key) => !fields.some(([name]) => name === key));
    if (extra !== undefined) this.fail(`there is no field ${extra}. The fields are ${fields.map(([name]) => name).join(', ')}`);
    for (const [name, field] of fields) this.child(`.${name}`, field, Object.hasOwn(value, name) ? value[name] : undefined);
  }

  private variant(variants: Named, value: unknown): void {
    const entries: [unknown, unknown][] = isRecord(value) ? Object.entries(value) : [[value, undefined]];
    const index = entries.length === 1 ? variants.findIndex(([name]) => name === entries[0]?.[0]) : -1;
    const names = () => variants.map(([name, payload]) => (payload === 'unit' ? `'${name}'` : `{ ${name} }`)).join(', ');
    const [name, payload] = variants[index] ?? this.expected(`one of ${names()}`, value);
    this.leb128(index);
    this.inVariant(name, () => {
      this.write(payload, entries[0]?.[1]);
    });
  }
}

class Decoder extends Walker {
  input: Uint8Array = new Uint8Array();
  microseconds = false;

  read(shape: Shape): unknown {
    if (typeof shape === 'string') return this.scalar(shape);
    if ('ref' in shape) return this.read(this.resolve(shape.ref));
    if ('newtype' in shape) return this.child('', shape.newtype);
    if ('byte_array' in shape) return Uint8Array.from(this.take(shape.byte_array));
    if ('list' in shape) return this.items((index) => this.child(`[${index}]`, shape.list));
    if ('map' in shape)
      return new Map(this.items(() => [this.child('.key', shape.map[0]), this.child('.value', shape.map[1])] as const));
    if ('tuple' in shape) return shape.tuple.map((item, index) => this.child(`[${index}]`, item));
    if ('struct' in shape) return Object.fromEntries(shape.struct.map(([name, field]) => [name, this.child(`.${name}`, field)]));
    if ('option' in shape) {
      if (!this.flag()) return null;
      return this.isNullable(shape.option) ? { Some: this.child('.Some', shape.option) } : this.child('', shape.option);
    }
    if (!('enum' in shape)) this.unsupported(shape);
    const index = this.leb128();
    const [name, payload] =
      shape.enum[index] ?? this.fail(`variant ${index} is unknown. If the application has changed, generate the module again`);
    return payload === 'unit' ? name : { [name]: this.inVariant(name, () => this.read(payload)) };
  }

  private child(step: string, shape: Shape): unknown {
    return this.nested(step, () => this.read(shape));
  }

  private take(count: number): Uint8Array {
    if (count > this.input.length) this.fail('the input ends in the middle of a value');
    const taken = this.input.subarray(0, count);
    this.input = this.input.subarray(count);
    return taken;
  }

  private flag(): boolean {
    const [byte = 0] = this.take(1);
    return byte <= 1 ? byte === 1 : this.fail('a boolean or an option must start with 0 or 1');
  }

  private leb128(): number {
    for (let shift = 0, number = 0; shift <= 28; shift += 7) {
      const [byte = 0] = this.take(1);
      number += (byte & 0x7f) * 2 ** shift;
      if (number > 0xffff_ffff || (byte === 0 && shift > 0)) break;
      if (byte < 0x80) return number;
    }
    this.fail('a length or variant index is too large or not minimally encoded');
  }

  /** Each item must consume input. Otherwise a few bytes could describe billions of items. */
  private items<T>(read: (index: number) => T): T[] {
    const items: T[] = [];
    for (const length = this.leb128(); items.length < length;) {
      const before = this.input.length;
      items.push(read(items.length));
      if (this.input.length === before) this.fail('the items of a collection must not be zero-sized');
    }
    return items;
  }

  private scalar(shape: string): unknown {
    if (shape === 'unit') return null;
    if (shape === 'bool') return this.flag();
    if (shape === 'bytes') return Uint8Array.from(this.take(this.leb128()));
    if (shape === 'string') return this.text(this.take(this.leb128()));
    if (shape === 'public_key' || shape === 'digest') return toHex(this.take(32));
    if (shape === 'blob_id') return toHex(swapBlobNumbers(this.take(44)));
    if (shape === 'f32') return new DataView(Uint8Array.from(this.take(4)).buffer).getFloat32(0, true);
    if (shape === 'f64') return new DataView(Uint8Array.from(this.take(8)).buffer).getFloat64(0, true);
    if (shape === 'char') {
      const code = Number(this.unsigned(32));
      return code > 0x10ffff || isSurrogate(code) ? this.fail('the character is invalid') : String.fromCodePoint(code);
    }
    if (shape === 'time') {
      const micros = this.unsigned(64);
      if (this.microseconds) return micros;
      const date = new Date(toMilliseconds(micros));
      exactTimes.set(date, micros);
      return date;
    }
    const { bits, wrap } = this.integerType(shape);
    const number = wrap(this.unsigned(bits));
    return bits > 32 ? number : Number(number);
  }

  private unsigned(bits: number): bigint {
    return this.take(bits / 8).reduceRight((number, byte) => (number << 8n) | BigInt(byte), 0n);
  }

  private text(bytes: Uint8Array): string {
    try {
      return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
    } catch {
      this.fail('the text is not valid UTF-8');
    }
  }
}

/** Encodes a value of the application. Throws a `CodecError` that names the first wrong field. */
export function encode<V extends Values, P extends keyof Values>(app: App<V>, part: P, value: V[P]): Uint8Array<ArrayBuffer> {
  const encoder = new Encoder(app, part);
  encoder.write(app[part] as Shape, value);
  return Uint8Array.from(encoder.bytes);
}

/** Decodes a value that must span all of `bytes`. Throws a `CodecError` for any other input. */
export function decode<V extends Values, P extends keyof Values>(app: App<V>, part: P, bytes: Uint8Array): V[P] {
  const decoder = new Decoder(app, part);
  decoder.input = bytes;
  decoder.microseconds = app.microseconds ?? false;
  const value = decoder.read(app[part] as Shape);
  if (decoder.input.length > 0) decoder.fail('the input has extra bytes after the value');
  return value as V[P];
}
