import { expect, it } from 'vitest';
import type { EntityRecord, GroupRecord } from '../../../src/vault/identity/identity-records.ts';
import { identityOf } from '../../../src/vault/identity/known-identity.ts';

it('no stored entity or group can make anybody root, however it was stored', () => {
  const group = { id: 'g', name: 'g', policies: ['ROOT', 'b'], metadata: {}, parents: [] };
  const entity = {
    id: 'e',
    name: 'e',
    policies: ['root', ' Root ', 'a'],
    metadata: {},
    aliases: [],
    mergedIds: [],
    groups: [{ group: 'g' }],
  };
  const known = identityOf(
    entity as unknown as EntityRecord,
    () => group as unknown as GroupRecord,
  );
  expect(known.policies).toEqual(['a', 'b']);
});
