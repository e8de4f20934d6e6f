import { expect } from 'vitest';
import { choose } from '../browser.ts';
import { journey } from './journey.ts';
import { addUser, policyOf } from './site.ts';

journey('An administrator writes a policy, gives it out, and takes it back', {
  rights: {
    'sys/policies/acl/*': 'create read update list',
    'identity/*': 'create read update list',
    'auth/approle/role/*': 'read update list',
  },
  async setUp(site) {
    await site.api('POST sys/auth/approle', { type: 'approle' });
    await site.api('POST auth/approle/role/shop', { token_policies: 'other', token_ttl: 60 });
    await site.api('POST identity/group', { name: 'web', policies: ['billing'] });
    return await addUser(site, 'ana', policyOf({ 'sys/mounts': 'read' }));
  },
  async steps({ page, open, fill, press, see, inspect, api }, ana) {
    await open('/ui/vault/policies/acl/create');
    await fill('Name', 'billing');
    await press('Review and save');
    await press('Save');
    await choose(page, 'Give to or take from', 'shop');
    await press('Give');
    await see('given to shop');
    await choose(page, 'Give to or take from', 'web');
    await press('Take away');
    await see('taken from web');
    await inspect('policy');
    await open(`/ui/person/${ana.entityId}`);
    await see('Access to secrets');
    // A colleague is faster.
    await api(`POST identity/entity/id/${ana.entityId}`, { policies: ['old', 'other'] });
    await choose(page.locator('section', { hasText: 'Access to secrets' }), 'Policies', 'billing');
    await see('billing was added');
    await page.getByLabel('Policies', { exact: true }).blur();
    await press('Remove old');
    await see('old was removed');
    await inspect('person');
  },
  async check({ api }) {
    const { data: role } = await api('GET auth/approle/role/shop');
    const { data: ana } = await api('GET identity/entity/name/ana');
    expect(role.token_policies.toSorted()).toEqual(['billing', 'other']);
    expect(role.token_ttl).toBe(60);
    expect(ana.policies.toSorted()).toEqual(['billing', 'other']);
    expect((await api('GET identity/group/name/web')).data.policies ?? []).toEqual([]);
  },
});

journey('An administrator replaces the secret ID of a program', {
  rights: { 'auth/approle/role/shop': 'read', 'auth/approle/role/shop/*': 'read update list' },
  lookups: { 'auth/approle/role/shop/secret-id-accessor/lookup': 'update' },
  async setUp({ api }) {
    await api('POST sys/auth/approle', { type: 'approle' });
    await api('POST auth/approle/role/shop', { role_id: 'shop' });
    return (await api('POST auth/approle/role/shop/secret-id')).data;
  },
  async steps({ page, open, press, see, inspect, clipboard }, old) {
    await open('/ui/program/approle/shop');
    await page.getByLabel('Expires').selectOption({ index: 0 });
    await press('Create a secret ID');
    await press('Copy Secret ID');
    await see('was copied');
    const secretId = await clipboard();
    await inspect('program');
    const reference = old.secret_id_accessor.slice(0, 8);
    await press(`Revoke secret ID ${reference}`);
    await inspect('revoke');
    await press('Revoke');
    await page.getByRole('rowheader', { name: reference }).waitFor({ state: 'detached' });
    return secretId;
  },
  async check({ api }, secretId, old) {
    const logIn = (id: string) =>
      api('POST auth/approle/login', { role_id: 'shop', secret_id: id }, '');
    await logIn(secretId);
    await expect(logIn(old.secret_id)).rejects.toThrow('400');
    const { data } = await api('POST auth/approle/role/shop/secret-id/lookup', {
      secret_id: secretId,
    });
    expect(data.secret_id_ttl).toBe(86_400);
  },
});
