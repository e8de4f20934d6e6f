/** Repeats an import whose first run was made by a release that noted no revocations. */
import { expect, it, onTestFinished } from 'vitest';
import { utf8Bytes } from '../../../../src/lib/index.ts';
import { userpass } from '../../../../src/plugins/auth/index.ts';
import { awaitsCutOver } from '../../../../src/vault/core-operations/import/awaits-cut-over.ts';
import { ImportNotes } from '../../../../src/vault/mounts/import-notes.ts';
import { mountAt } from '../../../../src/vault/mounts/mount-at.ts';
import { mountedKind } from '../../../../src/vault/records/lease-record.ts';
import { encodeRecord, ROOT_NAMESPACE } from '../../../../src/vault/records/record-areas.ts';
import { unstored } from '../../../../src/vault/records/token-record.ts';
import { importedToken } from '../../../../src/vault/tokens/token-importer.ts';
import { dropToken, readToken } from '../../../../src/vault/tokens/token-store.ts';
import { startVault } from '../../../harness/vault.ts';

const TOKEN = `hvs.${'a'.repeat(24)}`;
const ACCESSOR = 'b'.repeat(24);
const ENTITY = '11111111-1111-4111-8111-111111111111';
const ALIAS = '22222222-2222-4222-8222-222222222222';
const OF_TOKENS = '33333333-3333-4333-8333-333333333333';
const accessor = 'auth_userpass_0a1b2c3d';
const common = { metadata: {}, createdAtMs: 1, updatedAtMs: 1 };
const alias = { ...common, id: ALIAS, name: 'ana', accessor, customMetadata: {} };
const record = {
  ...unstored,
  policies: ['default'],
  meta: {},
  displayName: 'token',
  path: 'auth/token/create',
};
const ITEMS = [
  {
    mount: 'sys',
    importer: 'import.mount',
    name: 'auth/people',
    value: { id: 'old', accessor, type: 'userpass', description: '', options: {}, tuning: {} },
  },
  {
    mount: 'identity',
    importer: 'identity.entity',
    name: ENTITY,
    value: {
      ...common,
      name: 'ana',
      policies: [],
      disabled: false,
      mergedIds: [],
      aliases: [alias, { ...alias, id: OF_TOKENS, accessor: '' }],
    },
  },
  {
    mount: 'auth/token',
    importer: 'token.token',
    name: ACCESSOR,
    value: {
      token: TOKEN,
      record: { ...record, createdAtMs: 1, expiresAtMs: 0, creationTtlMs: 0 },
    },
  },
];

async function importedEarlier({ isTokenRevoked = false } = {}) {
  const v = await startVault({ plugins: [userpass()] });
  onTestFinished(() => v[Symbol.asyncDispose]());
  const repeat = async (overwrite = false) => {
    const { run } = await v.call('import.begin', { source: 'old', index: 1 });
    const all: string[] = [];
    for (const { mount, ...item } of ITEMS) {
      const items = utf8Bytes(JSON.stringify({ items: [item] }));
      const { outcomes } = await v.call('import.store', { mount, run, overwrite, items });
      all.push(...JSON.parse(outcomes));
    }
    return all;
  };
  expect(await repeat()).toEqual(['new', 'new', 'new']);

  // This leaves the records as release 0.4.0 writes them.
  using storage = v.core.storage.transaction();
  for (const { mount, ...item } of ITEMS) {
    const notes = new ImportNotes(storage, { uuid: ROOT_NAMESPACE }, mount);
    const { digest = '', run = 0 } = notes.read(storage, item) ?? {};
    notes.write(storage, { importer: item.importer, name: item.name, digest, run });
  }
  const method = mountAt(storage, ROOT_NAMESPACE, 'auth/people')?.mount;
  if (method) storage.put(method.area(mountedKind.hold), ['hold'], encodeRecord({ oldId: 'old' }));
  const location = importedToken(storage, { namespace: '', accessor: ACCESSOR });
  const stored = location && readToken(storage, location);
  if (location && stored && isTokenRevoked) dropToken(storage, location, stored);
  await v.backend.commit(storage.toTransaction(), new AbortController().signal);
  return { v, repeat };
}

it('a token that is gone is named in each run, and returns only with --overwrite', async () => {
  const { v, repeat } = await importedEarlier({ isTokenRevoked: true });
  const lookUp = () => v.call('token.lookupSelf', {}, { token: TOKEN });
  for (let run = 0; run < 2; run++) {
    expect((await repeat()).at(-1)).toContain('did not note whether it was revoked');
    await expect(lookUp()).rejects.toThrow('Permission denied');
  }
  await repeat(true);
  expect(await lookUp()).toMatchObject({ accessor: ACCESSOR });
});

it('a deleted alias stays deleted, unless its auth method is imported again', async () => {
  const { v, repeat } = await importedEarlier();
  const aliases = async () => (await v.call('identity.getEntity', { id: ENTITY })).aliases;
  await v.call('identity.deleteEntityAlias', { id: ALIAS });
  expect(await repeat()).toEqual(['same', 'same', 'same']);
  expect(await aliases()).toMatchObject([{ id: OF_TOKENS }]);
  await v.call('namespace.disableAuth', { path: 'people' });
  await repeat();
  expect(await aliases()).toHaveLength(2);

  // The cut-over leaves nothing that the next import would take for its own.
  await v.call('import.finish', { run: 3 });
  await v.call('import.cutOver', {});
  await v.call('import.begin', { source: 'next', index: 1 });
  using view = v.core.storage.view();
  expect(await awaitsCutOver(view, { uuid: ROOT_NAMESPACE, path: '' })).toBe(false);
});
