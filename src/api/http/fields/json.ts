import { jsonFault, type Payload, scanJson } from '../../../lib/index.ts';
import { FIELDS_MAX } from '../../../lib/wire/index.ts';
import { HttpFault } from '../message.ts';
import { tooManyFields } from './form.ts';

export type Json =
  | string
  | number
  | boolean
  | null
  | undefined
  | JsonText
  | readonly Json[]
  | JsonObject;

export interface JsonObject {
  readonly [name: string]: Json;
}

/** A JSON object with at least the fields that clients read from a `Body`. Undefined fields are not sent. */
export type JsonOf<Body> = { readonly [Name in keyof Body]: Body[Name] | undefined } & JsonObject;

/** Whether `JSON.stringify` has just met a `JsonText`, which it can't write unchanged. */
let hasMetText = false;

/** JSON exactly as it was written, with its numbers, its order and its spaces. */
export class JsonText {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }

  toJSON(): null {
    hasMetText = true;
    return null;
  }
}

/** Matches member names that need no escaping in JSON, which nearly all are. */
const PLAIN = /^\w+$/;
const DEPTH_MAX = 100;

/** `JSON.stringify`, but each `JsonText` stays as it is. */
export function encodeJson(value: Json): string {
  if (typeof value === 'string') return JSON.stringify(value);
  if (typeof value !== 'object' || value === null) return `${finite(value) ?? null}`;
  if (value instanceof JsonText) return value.text;
  if (Array.isArray(value)) return encodeList(value);
  const object = value as JsonObject;
  if (isFlat(object)) return JSON.stringify(object);
  let members = '';
  for (const name in object) {
    const member = object[name];
    if (member === undefined || !Object.hasOwn(object, name)) continue;
    members += `${members === '' ? '' : ','}${encodeName(name)}:${encodeJson(member)}`;
  }
  return `{${members}}`;
}

/** Whether an object has no member that is, or may contain, a `JsonText`. */
function isFlat(object: JsonObject): boolean {
  for (const name in object) {
    const member = object[name];
    if (typeof member === 'object' && member !== null) return false;
  }
  return true;
}

/** Encodes a list with `JSON.stringify` if possible, because lists may be long and it is several times as fast. */
function encodeList(list: readonly Json[]): string {
  hasMetText = false;
  const text = JSON.stringify(list);
  return hasMetText ? `[${list.map((item) => encodeJson(item)).join()}]` : text;
}

function encodeName(name: string): string {
  return PLAIN.test(name) ? `"${name}"` : JSON.stringify(name);
}

/** Drops NaN and the infinities, which JSON can't represent. */
function finite<Value>(value: Value): Value | undefined {
  return typeof value === 'number' && !Number.isFinite(value) ? undefined : value;
}

/** Encodes a response body with a final line end, as Go's encoder does for Vault. */
export function jsonBody(value: Json): Uint8Array {
  return Buffer.from(`${encodeJson(value)}\n`);
}

/** A JSON object that is parsed only once. */
export interface ReadObject {
  /**
   * The members, each with its original text, so that forwarded values stay exact: numbers beyond 2^53, 1.10,
   * the order of keys.
   */
  readonly texts: ReadonlyMap<string, string>;
  /** The members of the object, parsed. */
  readonly values: Payload;
}

/**
 * Parses a JSON request body.
 * @param itemsMax of one object or list; all of them together may have as many as a message has fields.
 * @returns undefined for `null`, which clients send for "nothing".
 * @throws HttpFault for anything else, and for more levels than real bodies have.
 */
export function readObject(
  text: string,
  itemsMax = Number.POSITIVE_INFINITY,
): ReadObject | undefined {
  // The size is checked before parsing, because V8 takes a hundred times as long for many small values as for one text.
  const members = cut(text, itemsMax);
  const values = parse(text);
  if (values === null) return undefined;
  if (typeof values !== 'object' || Array.isArray(values)) throw unreadable('it is not an object');
  const texts = new Map(members.map(([name, value]) => [String(JSON.parse(name)), value]));
  return { texts, values: values as Payload };
}

/** Returns the members of a JSON object, each as its original text. @throws HttpFault */
export function jsonMembers(text: string): ReadonlyMap<string, string> | undefined {
  return readObject(text)?.texts;
}

/**
 * Splits an object into names and values, as they are written. The result for invalid JSON is arbitrary.
 * @throws HttpFault
 */
function cut(text: string, itemsMax: number): readonly (readonly [string, string])[] {
  const members: [string, string][] = [];
  const allMax = Math.max(itemsMax, FIELDS_MAX);
  let items = 0;
  scanJson(text, {
    onMember: (name, value) => members.push([name, value]),
    onItem: (depth, commas) => {
      if (depth > DEPTH_MAX) throw new HttpFault(400, `the body is deeper than ${DEPTH_MAX}`);
      if (commas > 0 && commas >= itemsMax) throw tooManyFields(itemsMax);
      if (++items > allMax) throw tooManyFields(allMax);
    },
  });
  return members;
}

/** @throws HttpFault */
function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    // V8's error message is not used, because it quotes the input, which may be a secret.
    throw unreadable(jsonFault(text) ?? 'it is malformed');
  }
}

function unreadable(why: string): HttpFault {
  return new HttpFault(400, `failed to parse JSON input: ${why}`);
}
