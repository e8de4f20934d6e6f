import { expect, it, onTestFinished } from 'vitest';
import { kindOfKey } from '../../../src/barrier/index.ts';
import { utf8Bytes } from '../../../src/lib/index.ts';
import { transactAlone } from '../../../src/vault/background-jobs/transact.ts';
import { mountedKind } from '../../../src/vault/index.ts';
import { storageOf } from '../../../src/vault/storage/storage-of.ts';
import { NEW_KEY_WRITE } from '../../../src/vault/storage/system-record.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';
import { inRole, servedVault } from '../../plugins/engines/kmip/served-vault.ts';
import {
  creation,
  named,
  secretRegistration,
  uid,
} from '../../plugins/engines/kmip/wire-client.ts';
import { storedKeys } from '../going-back/stored-keys.ts';
import { afterJobs, allow, DAY_MS, DENIED, pluginsOf, waitingPaths } from './deleted-fixture.ts';

type Step = readonly [operation: string, fields?: object];

const key = { mount: 'm', name: 'k' };
const deletable: Step[] = [
  ['transit.createKey', key],
  ['transit.rotateKey', key],
  ['transit.configureKey', { ...key, deletionAllowed: true }],
];
const root: Step = ['pki.generateRoot', { exported: 'internal', commonName: 'ca', keyType: 'ec' }];
const totp: Step = ['totp.putKey', { ...key, generate: true, issuer: 'i', accountName: 'a' }];
const sshCa: Step = ['ssh.putAuthority', { keyType: 'ed25519' }];

const run = (v: VaultFixture, [operation, fields]: Step) =>
  v.call<string>(operation, { mount: 'm', ...fields });

async function start(steps: readonly Step[]): Promise<VaultFixture> {
  const [type = ''] = steps[0]?.[0].split('.') ?? [];
  const v = await startVault({ plugins: pluginsOf(type) });
  onTestFinished(async () => await v[Symbol.asyncDispose]());
  await v.call('namespace.mount', { path: 'm', type, sealWrap: true });
  for (const step of steps) await run(v, step);
  return v;
}

async function collected<T>(items: AsyncIterable<T>): Promise<T[]> {
  const found: T[] = [];
  for await (const item of items) found.push(item);
  return found;
}

async function materialOf(v: VaultFixture): Promise<string[]> {
  return (await storedKeys(v)).flatMap(({ fingerprints }) => fingerprints);
}

async function savedCount(v: VaultFixture): Promise<number> {
  using view = v.store.view();
  const all = await view.range({ start: Uint8Array.of(0), end: Uint8Array.of(255), limit: 10_000 });
  return all.filter((entry) => kindOfKey(entry.key) === mountedKind.deletedKey).length;
}

it.each<[Step, Step[], as?: string]>([
  [['transit.deleteKey', key], deletable],
  [['transit.deleteKey', key], deletable, 'other'],
  [
    ['transit.trimKey', { ...key, minAvailableVersion: 2 }],
    [
      ...deletable,
      ['transit.configureKey', { ...key, minDecryptionVersion: 2, minEncryptionVersion: 2 }],
    ],
  ],
  [['pki.deleteRoot'], [root]],
  [['pki.deleteIssuer', { issuerRef: 'default' }], [root]],
  [
    ['pki.deleteKey', { keyRef: 'default' }],
    [['pki.generateKey', { exported: 'internal', keyType: 'ec' }]],
  ],
  [['ssh.deleteAuthority'], [sshCa]],
  [['totp.deleteKey', key], [totp]],
  [totp, [totp], 'other'],
])('the material that %j removes can be undeleted', async (slip, steps, as = '') => {
  const v = await start(steps);
  const before = await materialOf(v);
  expect(await waitingPaths(v)).toEqual([]);
  await run(v, slip);
  const after = await materialOf(v);
  expect(after).not.toEqual(expect.arrayContaining(before));
  const [item = ''] = await waitingPaths(v);
  await v.call('deleted.undelete', { item, as });
  expect(await materialOf(v)).toEqual(expect.arrayContaining([...before, ...after]));
  expect([await waitingPaths(v), await savedCount(v)]).toEqual([[], 0]);
});

it('after a forced restore over a key and an undelete, the ciphertexts of both decrypt', async () => {
  const other = { ...key, name: 'other' };
  const v = await start([
    ...deletable,
    ['transit.createKey', { ...other, exportable: true, allowPlaintextBackup: true }],
  ]);
  const encrypt = () => v.call('transit.encrypt', { ...key, plaintext: utf8Bytes('a') });
  const first = await encrypt();
  const { backup } = await v.call('transit.backUpKey', other);
  await v.call('transit.restoreKey', { ...key, backup, force: true });
  const second = await encrypt();
  await v.call('deleted.undelete', { item: 'm/keys/k' });
  for (const { ciphertext } of [first, second])
    expect(await v.codeOf('transit.decrypt', { ...key, ciphertext })).toBe('ok');
});

it('only new material makes a backup due', async () => {
  const v = await start([['transit.getSettings']]);
  const due: boolean[] = [];
  for (const step of [...deletable, ['transit.deleteKey', key] as const]) {
    await run(v, step);
    due.push(v.proposals.at(-1)?.writes.includes(NEW_KEY_WRITE) === true);
  }
  expect(due).toEqual([true, true, false, false]);
});

it('a deleted key stays seal-wrapped, gets a new name only with the right to move, and is purged in time', async () => {
  const v = await start([...deletable, ['transit.deleteKey', key]]);
  const token = await v.tokenWith(allow('sys/deleted/*', 'update') + allow('m/*', 'update'));
  expect(await v.codeOf('deleted.undelete', { item: 'm/keys/k', as: 'mine' }, { token })).toBe(
    DENIED,
  );
  v.set.hsmAway = true;
  expect(await v.codeOf('deleted.undelete', { item: 'm/keys/k' })).toBe('seal.wrap-unavailable');
  v.clock.advance(7 * DAY_MS);
  await afterJobs(v, async () => expect(await savedCount(v)).toBe(0));
  expect(await waitingPaths(v)).toEqual([]);
});

it('the deletion of a key is refused if that of its engine overtakes it, and the key returns with the engine', async () => {
  const v = await start(deletable);
  v.set.beforeCommit = async () => void (await v.callOther('namespace.unmount', { path: 'm' }));
  expect(await v.codeOf('transit.deleteKey', key)).toBe('mount.not-found');
  await v.call('deleted.undelete', { item: 'm' });
  expect(await v.codeOf('transit.deleteKey', key)).toBe('ok');
});

it('a key that was deleted before its engine returns after the engine', async () => {
  const v = await start(deletable);
  await v.call('transit.deleteKey', key);
  await v.call('namespace.unmount', { path: 'm' });
  await expect(v.call('deleted.undelete', { item: 'm/keys/k' })).rejects.toThrow(
    'Undelete that first',
  );
  await v.call('deleted.undelete', { item: 'm', as: 'n' });
  expect(await v.call('deleted.undelete', { item: 'm/keys/k' })).toMatchObject({
    path: 'n/keys/k',
  });
});

it('a destroyed KMIP object returns with its id and name', async () => {
  const { v, client } = await servedVault();
  const { id } = await client.call(...creation(named('a')));
  const material = (await client.call('get', uid(id))).bytes('KeyMaterial');
  await client.call('destroy', uid(id));
  await v.call('deleted.undelete', { item: 'kmip/scope/db' });
  expect((await client.batch([['locate', named('a')], ['get']])).bytes('KeyMaterial')).toEqual(
    material,
  );
});

it('a KMIP scope that exceeds a transaction returns whole, with an object that was added during its deletion', async () => {
  const { v, client } = await servedVault();
  for (let at = 0; at < 150; at++) await client.call(...secretRegistration(Buffer.alloc(8192, at)));
  v.set.beforeCommit = async () => void (await client.call(...creation()));
  const scope = { mount: 'kmip', scope: 'db' };
  await v.call('kmip.deleteScope', { ...scope, force: true });
  expect((await v.call('deleted.list')).items).toMatchObject([{ description: '151 KMIP objects' }]);
  await v.call('deleted.undelete', { item: 'kmip/scope/db' });
  expect((await v.call('kmip.listObjects', scope)).keys).toHaveLength(151);
  expect(await v.codeOf('kmip.getRole', inRole)).toBe('ok');
  expect((await v.call('kmip.listCredentials', inRole)).keys).toEqual([]);
  v.clock.advance(DAY_MS);
  await afterJobs(v, async () => expect(await savedCount(v)).toBe(0));
});

it('a deleted key in a deleted engine of a deleted namespace is carried into another state, and waits there', async () => {
  await using source = await startVault({ plugins: pluginsOf('transit') });
  await using target = await startVault({ plugins: pluginsOf('transit') });
  const team = { namespace: 'team' };
  await source.call('namespace.create', { path: 'team' });
  await source.call('namespace.mount', { path: 'm', type: 'transit' }, team);
  for (const [name, fields] of deletable) await source.call<string>(name, { ...fields }, team);
  const material = await materialOf(source);
  await source.call('transit.deleteKey', key, team);
  await source.call('namespace.unmount', { path: 'm' }, team);
  await source.call('namespace.delete', { path: 'team' });
  const { runner } = target.other.features.core;
  const transact = transactAlone(runner, new AbortController().signal);
  const carry = async () => {
    using from = storageOf(source.backend).view();
    using to = storageOf(target.backend).view();
    const options = { nowMs: 0, meanings: ['key'] } as const;
    const found = await collected(target.vault.goingBack.differences(from, to, options));
    for (const one of found)
      await one.carry?.({
        transact,
        addNamespaceKey: (id) => target.backend.namespaceKeys.create(id),
      });
    return found.length;
  };
  expect([await carry(), await carry()]).toEqual([1, 0]);
  await target.call('deleted.undelete', { item: 'team' });
  for (const item of ['m', 'm/keys/k']) await target.call('deleted.undelete', { item }, team);
  expect((await materialOf(target)).sort()).toEqual(material.sort());
});

it('a key for identity tokens returns only under a free name, and a refusal writes nothing', async () => {
  await using v = await startVault();
  const item = 'identity/oidc/key/k';
  const create = () => v.call('issuer.putKey', { name: 'k', algorithm: 'ES256' });
  await create();
  const before = await materialOf(v);
  await v.call('issuer.deleteKey', { name: 'k' });
  await create();
  const written = v.proposals.length;
  await expect(v.call('deleted.undelete', { item })).rejects.toThrow('--as');
  expect(v.proposals).toHaveLength(written);
  await v.call('deleted.undelete', { item, as: 'old' });
  expect(await materialOf(v)).toEqual(expect.arrayContaining(before));
});
