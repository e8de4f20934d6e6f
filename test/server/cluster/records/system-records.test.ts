import { join } from 'node:path';
import { expect, it } from 'vitest';
import { SystemRecords } from '../../../../src/server/cluster/records/system-records.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';
import { commit, open } from '../../../store/harness.ts';

const { signal } = new AbortController();

it('an update of several records is refused as a whole if one of them changed meanwhile', async () => {
  await using store = await open(join(temporaryFolder(), 'state'));
  let meanwhile: () => Promise<unknown> = () => Promise.resolve();
  const records = new SystemRecords(store, async (transaction) => {
    const first = meanwhile;
    meanwhile = () => Promise.resolve();
    await first();
    return commit(store, transaction);
  });
  const valueOf = (name: string) => records.get(name)?.value[0];
  const change = (a: number, b: number | undefined) =>
    new Map([
      ['a', Uint8Array.of(a)],
      ['b', b === undefined ? undefined : Uint8Array.of(b)],
    ]);

  expect(await records.update(change(1, 1), signal)).toBe(true);
  meanwhile = () => records.update(new Map([['b', Uint8Array.of(9)]]), signal);
  expect(await records.update(change(2, undefined), signal)).toBe(false);
  expect([valueOf('a'), valueOf('b')]).toEqual([1, 9]);
  expect(await records.update(change(2, undefined), signal)).toBe(true);
  expect([valueOf('a'), valueOf('b')]).toEqual([2, undefined]);
});
