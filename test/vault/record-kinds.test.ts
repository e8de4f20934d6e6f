import { expect, it } from 'vitest';
import { kinds as compromiseKinds } from '../../src/plugins/features/compromise/leak-marks.ts';
import { DELIVERIES } from '../../src/plugins/features/drift/stored-deliveries.ts';
import { DUE_WORK } from '../../src/plugins/features/indexing/due-records.ts';
import { syncKinds } from '../../src/plugins/features/secret-sync/sync-records.ts';
import { allPlugins } from '../../src/server/plugins.ts';
import { identityKind } from '../../src/vault/identity/index.ts';
import { systemKind } from '../../src/vault/index.ts';
import { mountedKind } from '../../src/vault/records/index.ts';

const repeated = (numbers: readonly number[]) =>
  numbers.filter((number, at) => numbers.indexOf(number) !== at);

it("no two kinds of a namespace's own records share a number, and all that features declare are among them", () => {
  const tables = [systemKind, identityKind, syncKinds, compromiseKinds, mountedKind, { DUE_WORK }];
  const numbers = tables.flatMap((table) => Object.values<number>(table));
  expect(repeated(numbers)).toEqual([]);
  for (const { kind, type, records = {} } of allPlugins())
    for (const { number } of kind === 'system' ? Object.values(records) : [])
      expect([type, numbers]).toEqual([type, expect.arrayContaining([number])]);
});

it('no two kinds of records in a mount share a number', () => {
  for (const { type, records = {} } of allPlugins().filter(({ kind }) => kind !== 'system')) {
    const own = Object.values(records).map(({ number }) => number);
    expect([type, repeated([...own, ...Object.values(mountedKind), DELIVERIES])]).toEqual([
      type,
      [],
    ]);
  }
});
