// Written by `generate typescript`. Run that command again instead of editing this file.

export type time = bigint;

export type Duration = { secs: bigint; nanos: number };

export type Message = { "reply-to": UserId | null; sent: time | null; results: [Result, Result2] };

export type Point = [number, number];

export type Result =
  | { Ok: number }
  | { Err: string };

export type Result2 =
  | { Ok: boolean }
  | { Err: null };

export type Sample =
  | "Nothing"
  | { Unsigned: [number, number, number, bigint, bigint] }
  | { Signed: [number, number, number, bigint, bigint] }
  | { Floats: [number, number, number, number] }
  | { Text: [string, string] }
  | { Flag: boolean }
  | { Bytes: { list: Uint8Array; array: Uint8Array; wide: [number, number] } }
  | { Own: [string, Uint8Array, string, string] }
  | { Times: [time[], Duration] }
  | { Options: [({ Some: number | null } | null)[], { Some: null } | null] }
  | { Names: Map<string, number> }
  | { Numbers: Map<number, Point> }
  | { Message: Message }
  | { Units: null[] }
  | { Nested: Sample };

export type UserId = string;

export declare const app: {
  readonly command: unknown;
  readonly output: unknown;
  readonly query: unknown;
  readonly response: unknown;
  readonly error: unknown;
  readonly types: unknown;
  /** Exists only for the type checker. */
  readonly values?: {
    command: Sample;
    output: bigint;
    query: null;
    response: (string | null)[];
    error: string;
  };
};
