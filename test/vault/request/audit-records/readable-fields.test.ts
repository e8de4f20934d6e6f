import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { allPlugins } from '../../../../src/server/plugins.ts';
import type { FieldSpec, MessageSpec } from '../../../../src/vault/index.ts';
import { hashedJson } from '../../../../src/vault/request/audit-records/audit-hash.ts';

const MARK = 'marked-secret';

/** A value of this type with the mark in every text. */
function marked(type: FieldSpec['type']): unknown {
  if (typeof type !== 'object') return type === 'map' ? { '*': MARK } : MARK;
  return 'list' in type ? [marked(type.list)] : markedMessage(type.message);
}

const markedMessage = (spec: MessageSpec) =>
  Object.fromEntries(Object.entries(spec).map(([name, { type }]) => [name, marked(type)]));

/** Names inside a list or map, whose values belong to the field itself. */
const WRAPPERS: ReadonlySet<string> = new Set(['items', 'entries', '*']);

/** The names of the fields that show the mark. */
function readable(told: unknown, field: string): readonly string[] {
  if (told === MARK) return [field];
  if (typeof told !== 'object' || told === null) return [];
  return Object.entries(told).flatMap(([name, value]) =>
    readable(value, Array.isArray(told) || WRAPPERS.has(name) ? field || name : name),
  );
}

test('the audit log shows only the fields that were found to contain no secret', () => {
  const operations = allPlugins().flatMap((one) => one.operations);
  expect(operations.length).toBeGreaterThan(500);
  const shown = new Set<string>();
  for (const { request, response } of operations)
    for (const spec of [request, response]) {
      const told = hashedJson(spec, markedMessage(spec), () => 'hash');
      for (const name of readable(JSON.parse(told), '')) shown.add(name);
    }
  const list = new URL('readable-fields.txt', import.meta.url);
  const reviewed = readFileSync(list, 'utf8')
    .split('\n')
    .filter((line) => line !== '' && !line.startsWith('#'));
  // A new field belongs in the list only if nobody has a reason to write a password, key or token into it. Otherwise,
  // declare it as sensitive.
  expect([...shown].sort()).toEqual(reviewed);
});
