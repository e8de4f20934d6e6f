import { expect, it } from 'vitest';
import { systemKey } from '../../../../src/barrier/index.ts';
import { type Item, item, structure } from '../../../../src/plugins/engines/kmip/protocol/ttlv.ts';
import { NEW_KEY_RECORD } from '../../../../src/vault/index.ts';
import { inRole, servedVault } from './served-vault.ts';
import {
  attribute,
  choice,
  creation,
  grouped,
  named,
  reason,
  type Step,
  uid,
} from './wire-client.ts';

const REPLACE = item('ReplaceExisting', 'boolean', true);
const state = (code: number) => attribute('State', 'enumeration', code);
const created = (seconds: number) => attribute('Initial Date', 'date', BigInt(seconds));
const importOf = (id: string, byte: number, ...fields: Item[]): Step => [
  'import',
  uid(id),
  ...fields,
  structure('SymmetricKey', [
    structure('KeyBlock', [
      choice('KeyFormatType', 1),
      structure('KeyValue', [item('KeyMaterial', 'bytes', Buffer.alloc(32, byte))]),
      choice('CryptographicAlgorithm', 3),
      item('CryptographicLength', 'integer', 256),
    ]),
  ]),
];

it('an imported key is used and located by any id, and in the order of its age', async () => {
  const { client } = await servedVault();
  const ids = ['17', 'z', 'a/b c', '..', '*', '@@x', 'clé\n', 'x'.repeat(1024)];
  const cbc = structure('CryptographicParameters', [choice('BlockCipherMode', 2)]);
  const { id: own } = await client.call(...creation(grouped('g')));
  for (const [at, id] of ids.entries()) {
    const used = await client.batch([
      importOf(id, at, grouped('g'), named(`n${at}`), created(1_000 - at)),
      ['activate'],
      ['encrypt', cbc, item('Data', 'bytes', Buffer.alloc(16))],
      ['locate', named(`n${at}`)],
      ['getAttributeList'],
      ['get', uid(id)],
    ]);
    expect(used.ids).toEqual(Array(6).fill(id));
    expect(used.bytes('KeyMaterial')).toEqual(Buffer.alloc(32, at));
  }
  expect((await client.call('locate')).ids).toEqual([own, ...ids]);
  expect((await client.call('locate', grouped('g'))).ids).toEqual([own, ...ids]);
});

it('Export returns the state, dates, names and links that were imported, also of a destroyed key', async () => {
  const { client, enrol } = await servedVault();
  const attributes = [
    state(4),
    created(100),
    attribute('Last Change Date', 'date', 300n),
    attribute('Compromise Date', 'date', 200n),
    attribute('Lease Time', 'interval', 3600),
    attribute('y-owner', 'text', 'ana'),
    named('master'),
    attribute('Link', 'structure', [
      choice('LinkType', 0x106),
      item('LinkedObjectIdentifier', 'text', '18'),
    ]),
  ];
  const exported = await client.batch([importOf('17', 1, ...attributes), ['export']]);
  expect(exported.all('Attribute')).toEqual(
    expect.arrayContaining(attributes.map(({ value }) => value)),
  );
  expect(exported.bytes('KeyMaterial')).toEqual(Buffer.alloc(32, 1));

  await client.call('destroy', uid('17'));
  const [payload] = (await client.call('export', uid('17'))).all('ResponsePayload');
  const { client: second } = await enrol('second');
  const copy = await second.batch([['import', ...(payload as Item[])], ['export'], ['get']]);
  expect(copy.outcome).toBe('ok ok ItemNotFound');
  expect(copy.all('ResponsePayload')[1]).toEqual(payload);
});

it('only a role that names replace_existing replaces a key', async () => {
  const { v, client } = await servedVault();
  await client.call(...importOf('17', 1, named('old')));
  const replace = async () => (await client.call(...importOf('17', 2, REPLACE))).outcome;
  expect((await client.call(...importOf('17', 2))).outcome).toBe('ObjectAlreadyExists');
  expect(await replace()).toBe('PermissionDenied');
  // This turns "all" into single flags.
  await v.call('kmip.putRole', { ...inRole, operationGet: false });
  expect(await replace()).toBe('PermissionDenied');
  expect((await client.call('export', uid('17'))).outcome).toBe('PermissionDenied');

  await v.call('kmip.putRole', { ...inRole, operationImport: false, operationGet: true });
  await v.call('kmip.putRole', { ...inRole, operationImport: true });
  expect(await replace()).toBe('PermissionDenied');
  await v.call('kmip.putRole', { ...inRole, replaceExisting: true });
  expect(await replace()).toBe('ok');
  expect((await client.call('get', uid('17'))).bytes('KeyMaterial')[0]).toBe(2);
  expect((await client.call('locate', named('old'))).ids).toEqual([]);
});

it.each([
  ['get/*', 'ok ok PermissionDenied'],
  ['destroy/*', 'ok PermissionDenied ok'],
  ['register', 'PermissionDenied PermissionDenied ItemNotFound'],
])('a policy that denies %s also binds Import and Export', async (path, outcome) => {
  const { v, client } = await servedVault();
  await v.call('kmip.putRole', { ...inRole, replaceExisting: true });
  const policy = `path "+/scope/db/role/+/operation/${path}" { capabilities = ["deny"] }`;
  await v.call('policy.put', { name: 'kmip-clients', policy });
  const steps: Step[] = [importOf('1', 1), importOf('1', 2, REPLACE), ['export', uid('1')]];
  const header = [choice('BatchErrorContinuationOption', 1)];
  expect((await client.batch(steps, { header })).outcome).toBe(outcome);
});

it('Export refuses the keys that Get refuses, and an invalid import stores nothing', async () => {
  const { client } = await servedVault();
  for (const closed of [
    attribute('Sensitive', 'boolean', true),
    attribute('Extractable', 'boolean', false),
  ])
    expect((await client.batch([creation(closed), ['export']])).outcome).toBe(
      'ok PermissionDenied',
    );
  const faults = [
    state(9),
    state(5),
    reason(1),
    choice('ObjectType', 7),
    attribute('Unique Identifier', 'text', '2'),
    attribute('Cryptographic Length', 'integer', 128),
    attribute('Usage Limits', 'structure', []),
  ];
  for (const step of [...faults.map((fault) => importOf('1', 1, fault)), importOf('', 1)])
    expect((await client.call(...step)).outcome).toMatch(/^(InvalidField|FeatureNotSupported)$/);
  expect((await client.call('locate')).ids).toHaveLength(2);
});

it('replacing a key makes a backup due, and the replaced one can be undeleted beside it', async () => {
  const { v, client } = await servedVault();
  await v.call('kmip.putRole', { ...inRole, replaceExisting: true });
  await client.call(...importOf('a/b', 1));
  const before = v.store.revision;
  await client.call(...importOf('a/b', 2, REPLACE));
  using view = v.store.view();
  expect(view.get(systemKey(NEW_KEY_RECORD))?.revision).toBeGreaterThan(before);
  await v.call('deleted.undelete', { item: 'kmip/scope/db', as: 'previous' });
  const ids = (await client.call('locate')).ids.toSorted();
  const keys = await client.batch(ids.map((id) => ['get', uid(id)]));
  expect(keys.all('KeyMaterial')).toEqual([Buffer.alloc(32, 2), Buffer.alloc(32, 1)]);
});
