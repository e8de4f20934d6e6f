import { readFileSync } from 'node:fs';
import fc from 'fast-check';
import protobuf from 'protobufjs';
import descriptor from 'protobufjs/ext/descriptor/index.js';
import { expect, test } from 'vitest';
import {
  api,
  decodeMessage,
  encodeMessage,
  type MessageType,
} from '../../../src/lib/wire/index.ts';

type Shape = Readonly<Record<string, unknown>>;

// The protocol files as people wrote them, before they were generated from the declarations.
const written = readFileSync('test/promises/hand-written.binpb');
const { FileDescriptorSet } = descriptor as unknown as {
  readonly FileDescriptorSet: { decode(bytes: Uint8Array): object };
};
const { Root } = protobuf as unknown as {
  readonly Root: { fromDescriptor(set: object): protobuf.Root };
};
const former = Root.fromDescriptor(FileDescriptorSet.decode(written))
  .resolveAll()
  .lookup('strongroom.v1') as protobuf.Namespace;
/** The messages of an operation that was removed. */
const REMOVED =
  /^Cluster(?:RestoreSecrets(?:Request|Response)|RestoredSecret|SealRecord|StoredRecord|KeyRange)$/;
const types = former.nestedArray
  .filter((one) => one instanceof protobuf.Type)
  .filter(({ name }) => !REMOVED.test(name));
const present = api.v1 as unknown as Readonly<Record<string, MessageType<Shape>>>;

test.each(types.map((type) => [type.name, type] as const))(
  '%s has the bytes that it always had',
  (name, type) => {
    const codec = present[name];
    if (codec === undefined) throw new Error(`There is no message ${name} any more`);
    fc.assert(
      fc.property(shapeOf(type), (message) => {
        const bytes = type.encode(message).finish();
        expect(Buffer.from(encodeMessage(codec, message))).toEqual(Buffer.from(bytes));
        expect(Buffer.from(encodeMessage(codec, decodeMessage(codec, bytes)))).toEqual(
          Buffer.from(bytes),
        );
      }),
      { seed: 14, numRuns: 15 },
    );
  },
);

/** Messages with any of their fields, except for default values, which readers can't distinguish. */
function shapeOf(type: protobuf.Type): fc.Arbitrary<Shape> {
  const fields = type.fieldsArray.map((field) => [field.name, valueOf(field)] as const);
  // Only one field of a oneof is sent.
  const others = new Set(
    type.oneofsArray.flatMap((one) => one.fieldsArray.slice(1)).map(({ name }) => name),
  );
  return fc.record(Object.fromEntries(fields.filter(([name]) => !others.has(name))), {
    requiredKeys: [],
  });
}

function valueOf(field: protobuf.Field): fc.Arbitrary<unknown> {
  if (field instanceof protobuf.MapField)
    return fc.dictionary(fc.constantFrom('a', 'b', 'c'), fc.string(), {
      minKeys: 1,
      noNullPrototype: true,
    });
  const one = scalarOf(field);
  return field.repeated ? fc.array(one, { minLength: 1, maxLength: 4 }) : one;
}

function scalarOf(field: protobuf.Field): fc.Arbitrary<unknown> {
  // If a field distinguishes missing values, its default is sent, too.
  const min = field.partOf === null || field.partOf === undefined ? 1 : 0;
  if (field.resolvedType instanceof protobuf.Type) return shapeOf(field.resolvedType);
  switch (field.type) {
    case 'string':
      return fc.string({ minLength: min });
    case 'bytes':
      return fc.uint8Array({ minLength: min, maxLength: 64 });
    case 'bool':
      return min === 0 ? fc.boolean() : fc.constant(true);
    case 'uint32':
      return fc.integer({ min, max: 0xffff_ffff });
    case 'uint64':
      return fc.integer({ min, max: Number.MAX_SAFE_INTEGER });
    default:
      throw new Error(`${field.fullName} is of a type that the API has not: ${field.type}`);
  }
}
