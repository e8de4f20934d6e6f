import { hosted } from '../../../lib/wire/generated/hosted.js';
import { decodeBounded, type MessageType } from '../../../lib/wire/index.ts';

/** The classes of the messages in `proto/hosted/`. */
export const wire = hosted.v1;

/** The largest message in either direction. */
export const MESSAGE_BYTES_MAX = 4 * 1024 * 1024;
/** A flag for compression and the length precede each message of gRPC. */
export const PREFIX_BYTES = 5;

export interface Codec<Message> {
  encode(message: Message): { finish(): Uint8Array };
}

/** A decoded message. Only fields that are messages can be absent. */
export type Received<Message> = {
  readonly [Name in Exclude<keyof Message, '$unknowns'>]-?: Field<NonNullable<Message[Name]>>;
};
type Field<T> = T extends string | number | boolean | Uint8Array
  ? T
  : T extends readonly (infer Item)[]
    ? readonly NonNullable<Field<Item>>[]
    : string extends keyof T
      ? T
      : Optional<Received<T>>;
/** Hides `undefined` from the modifier that makes all fields required. */
type Optional<T> = [T | undefined][0];

/** Encodes a message with the prefix of gRPC. */
export function framed<Message>(type: Codec<Message>, message: NoInfer<Message>): Buffer {
  const bytes = type.encode(message).finish();
  const frame = Buffer.allocUnsafe(PREFIX_BYTES + bytes.length);
  frame[0] = 0;
  frame.writeUInt32BE(bytes.length, 1);
  frame.set(bytes, PREFIX_BYTES);
  return frame;
}

/** Decodes one message with its prefix. @throws Error if it is anything else. */
export function unframed<Message>(type: Codec<Message>, frame: Buffer): Received<Message> {
  if (frame[0] !== 0 || frame.readUInt32BE(1) !== frame.length - PREFIX_BYTES)
    throw new Error('Not one uncompressed message');
  return decodeBounded(type as MessageType<Received<Message>>, frame.subarray(PREFIX_BYTES));
}

const NS_IN_MS = 1_000_000;

/** Converts a duration from a plug-in. Only 0 means "not set", so a shorter one than 1 ms is rounded up. */
export function msOf(ns = 0): number {
  return Math.max(0, Math.ceil(ns / NS_IN_MS));
}

export function nsOf(ms: number): number {
  return ms * NS_IN_MS;
}

export function instantOf(ms: number): { readonly seconds: number } {
  return { seconds: Math.ceil(ms / 1000) };
}
