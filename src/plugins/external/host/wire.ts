import { GRPC_PREFIX_BYTES, grpcFrame, isOneGrpcFrame } from '../../../lib/index.ts';
import { hosted } from '../../../lib/wire/generated/hosted.js';
import { decodeBounded, type MessageType } from '../../../lib/wire/index.ts';

/** The classes of the messages in `proto/hosted/`. */
export const wire = hosted.v1;

/** The largest message in either direction. */
export const MESSAGE_BYTES_MAX = 4 * 1024 * 1024;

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
  return grpcFrame(type.encode(message).finish());
}

/** Decodes one message with its prefix. @throws Error if it is anything else. */
export function unframed<Message>(type: Codec<Message>, frame: Buffer): Received<Message> {
  if (frame[0] !== 0 || !isOneGrpcFrame(frame)) throw new Error('Not one uncompressed message');
  return decodeBounded(type as MessageType<Received<Message>>, frame.subarray(GRPC_PREFIX_BYTES));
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
