import protobuf from 'protobufjs/minimal.js';
import type { Input, MessageType } from './method.ts';

/** Thrown for bytes that are not a valid message. The error's text says why, without quoting them. */
export class WireFormatError extends Error {
  override readonly name = 'WireFormatError';
}

/**
 * The maximum number of fields in one request, including those of the messages inside it. Reading a field takes a
 * hundred times as long as sending an empty one: 4 MiB of them would keep a node from its heartbeats for seconds. A
 * batch of 10,000 messages has 80,000 at most.
 */
export const FIELDS_MAX = 100_000;

const plain = { defaults: true, arrays: true, objects: true, longs: Number };

export function encodeMessage<Shape>(
  type: MessageType<Shape>,
  message: Input<NoInfer<Shape>>,
): Uint8Array {
  return type.encode(message).finish();
}

/**
 * Decodes a message to a plain object. Missing fields get their default value, except optional fields, which are then
 * missing or undefined. Unknown fields are ignored, so that an older client can read a newer server's messages.
 *
 * @throws WireFormatError
 */
export function decodeMessage<Shape>(type: MessageType<Shape>, bytes: Uint8Array): Shape {
  return decodeFrom(type, protobuf.Reader.create(bytes));
}

/** Like `decodeMessage`, for a sender that isn't trusted: it reads at most `FIELDS_MAX` fields. @throws WireFormatError */
export function decodeBounded<Shape>(type: MessageType<Shape>, bytes: Uint8Array): Shape {
  if (bytes.length <= FIELDS_MAX) return decodeMessage(type, bytes);
  return decodeFrom(type, new CountingReader(asBuffer(bytes)));
}

/**
 * Like `decodeMessage`, but rejects a field that is unknown or has another wire type, because a server that ignored it
 * would do something else than requested.
 *
 * @throws WireFormatError
 */
export function decodeStrictly<Shape>(type: MessageType<Shape>, bytes: Uint8Array): Shape {
  // The fields of a short message need no counting, because each takes at least one byte.
  const Reader = bytes.length > FIELDS_MAX ? StrictCountingReader : StrictReader;
  return decodeFrom(type, new Reader(asBuffer(bytes)));
}

/** Fills in the default values of omitted fields, as if the message had been sent and received. */
export function withDefaults<Shape>(
  type: MessageType<Shape>,
  message: Input<NoInfer<Shape>>,
): Shape {
  return plainObject(type, message as object);
}

class StrictReader extends protobuf.BufferReader {
  /** Rejects an unknown field. The generated decoders call this method only for those. */
  override skipType(_wireType: number, _depth?: number, fieldNumber?: number): never {
    throw new WireFormatError(`unknown field ${fieldNumber ?? ''}`);
  }
}

class CountingReader extends protobuf.BufferReader {
  #fields = 0;

  override tag(): number {
    this.#count(1);
    return super.tag();
  }

  override uint32s(into?: number[]): number[] {
    this.#countPacked();
    return super.uint32s(into);
  }

  override uint64s(into?: Parameters<protobuf.Reader['uint64s']>[0]) {
    this.#countPacked();
    return super.uint64s(into);
  }

  /** Counts the numbers of a packed field by its size, because each takes at least one byte. */
  #countPacked(): void {
    const { pos } = this;
    this.#count(this.size());
    this.pos = pos;
  }

  #count(fields: number): void {
    this.#fields += fields;
    if (this.#fields > FIELDS_MAX) throw new WireFormatError(`more than ${FIELDS_MAX} fields`);
  }
}

class StrictCountingReader extends CountingReader {
  override skipType(wireType: number, depth?: number, fieldNumber?: number): never {
    return StrictReader.prototype.skipType(wireType, depth, fieldNumber);
  }
}

/** Wraps bytes in a `Buffer` without copying them, because gRPC and protobufjs need one on Node. */
function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes)
    ? bytes
    : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

function decodeFrom<Shape>(type: MessageType<Shape>, reader: protobuf.Reader): Shape {
  let message: object;
  try {
    message = type.decode(reader);
  } catch (error) {
    if (error instanceof WireFormatError) throw error;
    throw new WireFormatError('not a valid protobuf message', { cause: error });
  }
  return plainObject(type, message);
}

function plainObject<Shape>(type: MessageType<Shape>, message: object): Shape {
  const object = type.toObject(message, plain);
  leaveOutAbsent(object);
  return object as Shape;
}

/**
 * Replaces protobufjs's null for missing message fields by undefined. Deleting them would make each message slow in V8.
 * The depth is limited, because no message type contains itself.
 */
function leaveOutAbsent(object: Record<string, unknown>): void {
  for (const name in object) {
    const value = object[name];
    if (value === null) object[name] = undefined;
    else if (Array.isArray(value)) for (const item of value) leaveOutInside(item);
    else leaveOutInside(value);
  }
}

function leaveOutInside(value: unknown): void {
  if (typeof value === 'object' && value !== null && !(value instanceof Uint8Array))
    leaveOutAbsent(value as Record<string, unknown>);
}
