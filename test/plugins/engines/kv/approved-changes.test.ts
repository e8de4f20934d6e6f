import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { kv1Engine, transitEngine } from '../../../../src/plugins/engines/index.ts';
import { managedKeys, messageJson, noHsms } from '../../../../src/vault/index.ts';
import { json, startVault, type VaultFixture } from '../../../harness/vault.ts';
import { approvalFor, rule, secretsOf } from './environments/shop.ts';

const SEES = 'path "sys/control-group/*" { capabilities = ["update"] }\n';
const WRITES = 'create update patch delete';
const RULES =
  rule('*', `read ${WRITES}`, approvalFor(WRITES)).replace('secret/', 'one/') +
  rule('*', `read list ${WRITES}`) +
  ['sys/policies/acl/team', 'auth/token/roles/team', 'transit/*']
    .map((path) => rule('*', WRITES, approvalFor(WRITES)).replace('secret/*', path))
    .join('') +
  rule('data/prod/*', `read ${WRITES}`, approvalFor(WRITES)) +
  rule('metadata/prod/*', `list ${WRITES}`, approvalFor('delete')) +
  rule(
    'data/prod/two/keys',
    `read ${WRITES}`,
    approvalFor('create').replaceAll('leads', 'security'),
  );

let v: VaultFixture;
let ana: string;
let lead: string;
const { at, put, data, planned } = secretsOf(() => v);
const person = (entityAlias: string, policy: string) =>
  v.tokenWith(policy, { role: 'people', entityAlias });
beforeAll(async () => {
  v = await startVault({ plugins: [kv1Engine(), transitEngine(managedKeys(noHsms))] });
  await v.call('namespace.mount', { path: 'transit', type: 'transit' });
  await v.call('transit.createKey', { mount: 'transit', name: 'team' });
  await v.call('token.putRole', { role: 'people', allowedEntityAliases: { items: ['*'] } });
  ana = await person('ana', RULES);
  lead = await person('lea', SEES);
  const { entityId } = await v.call('token.lookup', { token: lead });
  await v.call('identity.putGroupByName', {
    name: 'leads',
    memberEntityIds: { items: [entityId] },
  });
});
afterAll(() => v[Symbol.asyncDispose]());

async function ask(operation: string, payload: object) {
  const request = JSON.stringify(messageJson(payload));
  const { accessor } = await v.call('approval.ask', { operation, request }, { token: ana });
  return { accessor };
}
async function approved(operation: string, payload: object) {
  const request = await ask(operation, payload);
  await v.call('approval.approve', request, { token: lead });
  return request;
}
const apply = (request: { accessor: string }, token = ana) =>
  v.codeOf('approval.apply', request, { token });
async function table(request: { accessor: string }, rules: string, name = 'lea', values = true) {
  const token = await person(name, SEES + rules);
  const { changes } = await v.call('approval.getChanges', { ...request, values }, { token });
  return changes
    .map(({ action, field, before, after }) =>
      [action, field, before, after].filter(Boolean).join(' '),
    )
    .join(', ');
}

describe('a request for approval', () => {
  it('has other digests than a request with the same values', async () => {
    const write = { ...at('prod/pin'), data: json({ PIN: '4711' }) };
    const details = async () => (await v.call('approval.get', await ask('kv.put', write))).details;
    expect(await details()).not.toBe(await details());
  });

  it('shows values and their equality only to their readers', async () => {
    await put('prod/app', { same: 1, other: 2, gone: 3 });
    const request = await ask('kv.put', {
      ...at('prod/app'),
      data: json({ same: 1, other: 4, new: 5 }),
    });
    const reader = rule('data/*', 'read');
    expect(await table(request, reader)).toBe('remove gone 3, add new 5, change other 2 4');
    expect(await table(request, reader, 'lea', false)).toBe('remove gone, add new, change other');
    expect(await table(request, rule('subkeys/*', 'read'))).toBe(
      'remove gone, add new, set other, set same',
    );
    for (const rules of [
      '',
      rule('data/*', 'read', approvalFor('read')),
      rule('data/*', 'read', 'readable_fields = ["new"]'),
    ])
      expect(await table(request, rules)).toBe('replace all fields, set new, set other, set same');
    expect(await table(request, '', 'outsider')).toBe('replace all fields');
    const patch = await ask('kv.patch', {
      ...at('prod/app'),
      data: json({ gone: null, other: 6 }),
    });
    expect(await table(patch, reader)).toBe('remove gone 3, change other 2 6');
  });

  it('shows no old version that a policy hides', async () => {
    for (const n of [1, 2]) await put('prod/old', { n });
    const request = await ask('kv.rollback', at('prod/old'));
    expect(await table(request, rule('data/*', 'read'))).toContain('change n 2 1');
    expect(
      await table(request, rule('data/*', 'read', 'denied_parameters = { version = [] }')),
    ).toBe('restore the previous version');
  });

  it('is applied once, after its approval, and only by the token that submitted it', async () => {
    const request = await ask('kv.put', { ...at('prod/once'), data: json({ n: 1 }) });
    expect(await apply(request)).toBe('approval.not-possible');
    await v.call('approval.approve', request, { token: lead });
    for (const token of [lead, await person('ana', SEES)])
      expect(await apply(request, token)).toBe('approval.not-possible');
    expect(await apply(request)).toBe('ok');
    expect(await apply(request)).toBe('approval.not-possible');
  });

  it.each([
    ['kv.put', 'prod/put', { data: json({ n: 3 }) }],
    ['kv.patch', 'prod/patched', { data: json({ n: 3 }) }],
    ['kv.delete', 'prod/deleted', {}],
    ['kv.deleteMetadata', 'prod/purged', {}],
    ['kv.rollback', 'prod/back', {}],
    ['kv.copy', 'dev/copied', { to: 'secret/prod/copied' }],
    ['kv.move', 'prod/moved', { to: 'secret/dev/moved' }],
  ])('for %s is refused if the secret has changed since', async (operation, path, fields) => {
    for (const n of [1, 2]) await put(path, { n });
    const request = await approved(operation, { ...at(path), ...fields });
    await put(path, { n: 'unapproved' });
    expect(await apply(request)).toBe('kv.changed-since-preview');
    expect(await apply(await approved(operation, { ...at(path), ...fields }))).toBe('ok');
  });

  it.each([
    ['policy.put', (n: number) => ({ name: 'team', policy: rule(`${n}`, 'read') })],
    ['token.putRole', (n: number) => ({ role: 'team', tokenNumUses: n })],
    ['transit.rotateKey', () => ({ mount: 'transit', name: 'team' })],
  ] as const)('for %s is refused if its target has another version', async (operation, write) => {
    const request = await approved(operation, write(1));
    await v.call(operation, write(2));
    await expect(v.call('approval.apply', request, { token: ana })).rejects.toThrow(
      'has changed since approval was requested',
    );
    expect(await apply(await approved(operation, write(1)))).toBe('ok');
  });

  it("for a restore is refused if the backup's key has been rotated since", async () => {
    const key = { mount: 'transit', name: 'saved' };
    await v.call('transit.createKey', { ...key, exportable: true, allowPlaintextBackup: true });
    const { backup } = await v.call('transit.backUpKey', key);
    const request = await approved('transit.restoreKey', { mount: 'transit', backup, force: true });
    await v.call('transit.rotateKey', key);
    expect(await apply(request)).toBe('approval.not-possible');
  });

  it('covers all steps of a large folder, but no secret that was added later', async () => {
    await Promise.all(Array.from({ length: 201 }, (_, n) => put(`dev/many/${n}`, { n })));
    const request = await approved('kv.copy', { ...at('dev/many/'), to: 'secret/prod/many/' });
    await put('dev/many/late', { n: 0 });
    const { body } = await v.call('approval.apply', request, { token: ana });
    const { carried, passedOver, more = false } = JSON.parse(body).data;
    expect([carried, passedOver, more]).toMatchObject([201, [{ path: 'dev/many/late' }], false]);
  });

  it('shows the links that a put ends and a copy creates', async () => {
    await put('dev/base', { host: 'db' });
    await v.call('kv.allowLink', { ...at('dev/base'), to: ['prod/linked'] });
    await v.call('kv.put', { ...at('prod/linked'), data: json({}), links: { '*': 'dev/base' } });
    const shown = async (operation: string, fields: object) =>
      table(await ask(operation, { ...at('prod/linked'), ...fields }), rule('data/*', 'read'));
    expect(await shown('kv.put', { data: json({ n: 1 }) })).toBe('add n 1');
    expect(await shown('kv.put', { data: json({}), replaceLinks: true })).toContain('unlink *');
    expect(await shown('kv.put', { data: json({ host: 'db' }) })).toBe('set host "db"');
    expect(await shown('kv.copy', { to: 'secret/prod/twin' })).toContain('link * "dev/base"');
  });

  it('promotes no source that was swapped after the approval', async () => {
    // The frozen clock simulates a requester who predicts the timestamp of the last write.
    const recreate = async (n: string) => {
      await v.call('kv.deleteMetadata', at('dev/swap'));
      await put('dev/swap', { n });
    };
    await put('dev/swap', { n: 'unseen' });
    const promotion = await planned('dev/swap', 'prod/swap');
    await recreate('seen');
    const request = await approved('kv.promote', promotion);
    await recreate('unseen');
    expect(await apply(request)).toBe('kv.changed-since-preview');
    expect(await apply(await approved('kv.promote', promotion))).toBe('ok');
  });

  it('works in a mount without versions', async () => {
    await v.call('namespace.mount', { path: 'one', type: 'kv1' });
    const secret = { mount: 'one', path: 'app' };
    const write = { ...secret, data: json({ n: 1 }) };
    const request = await approved('kv1.put', write);
    expect(await table(request, 'path "one/*" { capabilities = ["read"] }')).toBe('add n 1');
    expect(await apply(request)).toBe('ok');
    const stale = await approved('kv1.copy', { ...secret, to: 'one/copy' });
    const overwriting = await approved('kv1.put', write);
    await v.call('kv1.put', { ...secret, data: json({ n: 2 }) });
    expect(await apply(overwriting)).toBe('kv.changed-since-preview');
    expect(await apply(stale)).toBe('kv.changed-since-preview');
    expect(await apply(await approved('kv1.move', { ...secret, to: 'one/moved' }))).toBe('ok');
    // The command line tries the engine with versions first, and needs this error to try the other.
    await expect(ask('kv.put', write)).rejects.toMatchObject({ code: 'mount.not-found' });
  });

  it('names the approvers of all its paths', async () => {
    await put('dev/two/keys', { n: 1 });
    const { factors } = await v.call(
      'approval.get',
      await ask('kv.promote', await planned('dev/two/', 'prod/two/')),
    );
    expect(factors.map(({ name }) => name)).toEqual(['leads', 'security']);
  });
});

describe('kv.undoPromotion', () => {
  async function promoted(name: string) {
    await put(`prod/${name}/app`, { n: 'old' });
    for (const one of ['app', 'new']) await put(`dev/${name}/${one}`, { n: 'new' });
    const { promotedAtMs } = await v.call(
      'kv.promote',
      await planned(`dev/${name}/`, `prod/${name}/`),
    );
    const secrets = [
      { name: 'app', version: 2 },
      { name: 'new', version: 1 },
    ];
    return { ...at(`prod/${name}/`), secrets, promotedAtMs };
  }

  it('restores changed secrets and deletes created ones, with one approval', async () => {
    expect(await apply(await approved('kv.undoPromotion', await promoted('whole')))).toBe('ok');
    expect(await data('prod/whole/app')).toEqual({ n: 'old' });
    expect((await v.call('kv.get', at('prod/whole/new'))).data).toBeUndefined();
  });

  it.each(['written', 'deleted', 'recreated'])(
    'undoes nothing if a secret was %s since',
    async (how) => {
      const request = await promoted(how);
      const path = `prod/${how}/new`;
      v.clock.nowMs += 1;
      if (how === 'recreated') await v.call('kv.deleteMetadata', at(path));
      await (how === 'deleted' ? v.call('kv.delete', at(path)) : put(path, { n: 'fix' }));
      expect(await v.codeOf('kv.undoPromotion', request)).toBe('kv.promotion-blocked');
      expect(await data(`prod/${how}/app`)).toEqual({ n: 'new' });
    },
  );

  it('needs the rights of a plain write and deletion', async () => {
    const request = await promoted('rights');
    for (const rules of [
      rule('data/*', 'read update'),
      rule('data/*', 'read update delete', 'readable_fields = ["m"]'),
    ])
      expect(
        await v.codeOf('kv.undoPromotion', request, { token: await v.tokenWith(rules) }),
      ).not.toBe('ok');
    expect(await data('prod/rights/app')).toEqual({ n: 'new' });
  });
});
