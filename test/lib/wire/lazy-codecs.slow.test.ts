import { execFileSync } from 'node:child_process';
import { globSync } from 'node:fs';
import { join } from 'node:path';
import protobuf from 'protobufjs';
import { expect, test } from 'vitest';
import { hosted } from '../../../src/lib/wire/generated/hosted.js';
import {
  api,
  decodeMessage,
  encodeMessage,
  google,
  grpc,
  internal,
  type MessageType,
} from '../../../src/lib/wire/index.ts';

type Codec = MessageType<Record<string, unknown>>;
const DEPTH_MAX = 6;

test.each([
  ['strongroom.v1', () => api.v1],
  ['strongroom.internal.v1', () => internal.internal.v1],
  ['hosted.v1', () => hosted.v1],
  ['google.rpc', () => google.rpc],
  ['grpc.health.v1', () => grpc.health.v1],
  ['grpc.reflection.v1', () => grpc.reflection.v1],
])('every codec of %s agrees with the one that protobufjs makes from the files', (name, codecs) => {
  const root = new protobuf.Root();
  root.resolvePath = (_, file) => join('proto', file);
  root.loadSync(globSync(`${name.replaceAll('.', '/')}/*.proto`, { cwd: 'proto' })).resolveAll();
  const { nestedArray } = root.lookup(name) as protobuf.Namespace;
  const types = nestedArray.filter((one) => one instanceof protobuf.Type);
  expect(types).not.toEqual([]);
  for (const type of types) {
    const resultsOf = (codec: Codec) =>
      [{}, sampleOf(type, 0), sampleOf(type, 1)].map((message) => {
        const bytes = encodeMessage(codec, message);
        return [type.name, bytes, decodeMessage(codec, bytes)];
      });
    expect(resultsOf(Reflect.get(codecs(), type.name))).toEqual(resultsOf(type));
  }
});

test('a decoded message shows which member of a oneof was sent', () => {
  const { Consistency } = api.v1;
  const bytes = Consistency.encode({ eventual: true }).finish();
  const members = { linearizable: null, boundedStalenessMs: null, eventual: true };
  expect(Consistency.decode(bytes)).toMatchObject(members);
});

test('a process creates only the codecs that it uses, even if it may not evaluate strings', () => {
  const program = `import { api, decodeMessage, encodeMessage, methods } from './src/lib/wire/index.ts';
    const { request } = methods['policy.delete'];
    const { name } = decodeMessage(request, encodeMessage(request, { name: 'ops' }));
    console.log(name, Object.keys(api.v1).join());`;
  const args = ['--disallow-code-generation-from-strings', '--eval', program];
  expect(execFileSync(process.execPath, args).toString()).toBe('ops PolicyRequest\n');
});

/** A message in which every field is set: to its default value, or to another one. */
function sampleOf(type: protobuf.Type, size: 0 | 1, depth = 0): Record<string, unknown> {
  if (depth === DEPTH_MAX) return {};
  const scalars: Record<string, unknown> = {
    string: 'ä'.repeat(size),
    bytes: Buffer.alloc(size),
    bool: size === 1,
    uint32: size * 2 ** 31,
    uint64: size * 2 ** 52,
  };
  return Object.fromEntries(
    type.fieldsArray.map(({ name, resolvedType: inner, type: kind, map, repeated }) => {
      const value =
        inner instanceof protobuf.Type ? sampleOf(inner, size, depth + 1) : (scalars[kind] ?? size);
      return [name, map ? { key: value } : repeated ? [value, value] : value];
    }),
  );
}
