import { expect, it } from 'vitest';
import type { NodeReport } from '../../../../src/server/cluster/peers/peer-request.ts';
import { FEATURES } from '../../../../src/vault/index.ts';
import { signal, startKeeper } from '../snapshots/keeper-fixture.ts';

it('a snapshot with links is refused, and changes nothing, until every node knows links', async () => {
  let node = { version: '2.0', details: { dataFormat: 2 } };
  const started = await startKeeper(async () => new Map([[1, node as unknown as NodeReport]]));
  const { store, records, save, restore } = started;
  await records.update(new Map([[FEATURES.links.record, Uint8Array.of(1)]]), signal);
  const withLinks = await save();
  await records.write(new Map([[FEATURES.links.record, undefined]]), new Map(), signal);
  await restore(await save());

  const { revision } = store;
  await expect(restore(withLinks)).rejects.toThrow(/first link .* 1 \(2\.0\)/);
  expect(store.revision).toBe(revision);

  node = { version: '3.0', details: { dataFormat: 3 } };
  await restore(withLinks);
  expect(records.get(FEATURES.links.record)).toBeDefined();
});
