import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import descriptor from 'protobufjs/ext/descriptor/index.js';
import { expect, test } from 'vitest';
import { innerMessage, Messages, snakeCase } from '../../scripts/protocol/collect.ts';
import { allGroups } from '../../scripts/protocol/stale-files.ts';
import { RELEASES } from '../../src/lib/index.ts';
import { type FieldSpec, type MessageSpec, nameOfMessage } from '../../src/vault/index.ts';
import { FEATURES } from '../../src/vault/storage/data-formats.ts';
import { recordedFile, releases } from './releases.ts';

interface Named {
  readonly name: string;
}
interface ProtocolFile {
  readonly messageType: readonly (Named & { readonly field: readonly Named[] })[];
  readonly service: readonly (Named & { readonly method: readonly Named[] })[];
}
interface Field extends Named {
  readonly message: string;
  readonly since: FieldSpec['since'];
}

const numbers = Object.keys(RELEASES);
const methods = [...new Messages(allGroups()).methods.values()];

test('the table has the releases of the changelog, and its formats are in order', () => {
  const headings = readFileSync('CHANGELOG.md', 'utf8').match(/(?<=^## )\d\S+/gm);
  expect(numbers.toReversed()).toEqual(headings);
  const ofFeatures = Object.values(FEATURES).map(({ format }) => format);
  const lists: readonly number[][] = [Object.values(RELEASES), ofFeatures.toReversed()];
  for (const formats of lists) expect(formats).toEqual(formats.toSorted((a, b) => a - b));
});

test('each field that the last release lacks names this release in `since`', () => {
  expect(newFields(({ since }) => since === numbers.at(-1))).toEqual([]);
});

test('`since` marks only fields that the last release lacks', () => {
  const fields = methods.flatMap(({ operation }) =>
    [operation.request, operation.response].flatMap((spec) => fieldsIn(spec)),
  );
  const marked = fields.filter(({ since }) => since !== undefined);
  expect(marked.filter(({ since }) => since !== numbers.at(-1))).toEqual([]);
  expect(newFields(() => false).length > 0).toBe(marked.length > 0);
});

/** The fields that the last release lacks, and that are not declared. */
function newFields(isDeclared: (field: Field) => boolean): readonly string[] {
  const { messages, operations } = recordedProtocol(releases.at(-1) ?? '');
  const found = methods.flatMap(({ operation, request, response }) => {
    const sent = fieldsIn(operation.request, request.name);
    if (!operations.has(operation.name.toLowerCase())) {
      const mayStore = operation.effect === 'write' && sent.length > 0;
      return mayStore && !sent.some(isDeclared) ? [`a request field of ${operation.name}`] : [];
    }
    // A new message is covered by the field that contains it.
    return [...sent, ...fieldsIn(operation.response, response.name)]
      .filter(({ message, name }) => messages.get(message)?.includes(snakeCase(name)) === false)
      .filter((field) => !isDeclared(field))
      .map(({ message, name }) => `${message}.${name}`);
  });
  return [...new Set(found)];
}

function fieldsIn(spec: MessageSpec, message = nameOfMessage(spec)?.name ?? ''): readonly Field[] {
  return Object.entries(spec).flatMap(([name, { type, since }]) => [
    { message, name, since },
    ...fieldsIn(innerMessage(type) ?? {}),
  ]);
}

function recordedProtocol(commit: string) {
  // The package's types do not know its own message classes.
  const { FileDescriptorSet } = descriptor as unknown as {
    readonly FileDescriptorSet: { decode(bytes: Uint8Array): { file: readonly ProtocolFile[] } };
  };
  const bytes = gunzipSync(readFileSync(recordedFile(commit, 'protocol.binpb.gz')));
  const { file: files } = FileDescriptorSet.decode(bytes);
  const messages = files
    .flatMap(({ messageType }) => messageType)
    .map(({ name, field }) => [name, field.map((one) => one.name)] as const);
  const operations = files
    .flatMap(({ service }) => service)
    .flatMap(({ name, method }) => method.map((one) => name.replace(/Service$/, `.${one.name}`)))
    .map((name) => name.toLowerCase());
  return { messages: new Map(messages), operations: new Set(operations) };
}
