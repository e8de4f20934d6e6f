import { expect, it } from 'vitest';
import { startTwoVaults } from './two-vaults.ts';

it("an import gives a tenant's group the members from above with their new ids", async () => {
  await using vaults = await startTwoVaults();
  const there = vaults.there.vault;
  const here = vaults.here.vault;
  const inner = { namespace: 'shop/eu' };
  for (const path of ['shop', inner.namespace]) await there.call('namespace.create', { path });
  const staff = await there.call('identity.putGroupByName', { name: 'staff' });
  const ana = await there.call('identity.putEntityByName', { name: 'ana' }, { namespace: 'shop' });
  const members = { memberGroupIds: { items: [staff.id] }, memberEntityIds: { items: [ana.id] } };
  await there.call('identity.putGroupByName', { name: 'staff', ...members }, inner);
  await vaults.run('copy');
  expect(await here.call('identity.getGroup', { name: 'staff' }, inner)).toMatchObject({
    memberGroupIds: [(await here.call('identity.getGroup', { name: 'staff' })).id],
    memberEntityIds: [
      (await here.call('identity.getEntity', { name: 'ana' }, { namespace: 'shop' })).id,
    ],
  });
});
