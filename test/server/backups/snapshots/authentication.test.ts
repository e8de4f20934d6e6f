import { assert, expect, it } from 'vitest';
import {
  addNamespaceKey,
  newKeyring,
  sealKeyring,
  systemKey,
} from '../../../../src/barrier/index.ts';
import { SystemRandom, utf8Bytes } from '../../../../src/lib/index.ts';
import { decodeEnvelope, encodeEnvelope } from '../../../../src/seal/envelope.ts';
import { slotRecord } from '../../../../src/seal/records.ts';
import { contextOf } from '../../../../src/server/keys/keyring-keeper.ts';
import { rotateRoot } from '../../../../src/server/keys/rotate-root.ts';
import {
  ALLOWED_FORMAT_RECORD,
  KEYRING_RECORD,
  ROOT_NAMESPACE,
} from '../../../../src/vault/index.ts';
import { locationOf } from '../../../barrier/fixture.ts';
import { CLUSTER_ID } from '../../../harness/seal.ts';
import { edited, hasKey, partsOf, withNewHash, withoutMac } from './edited-file.ts';
import { signal, startKeeper } from './keeper-fixture.ts';

type Keeper = Awaited<ReturnType<typeof startKeeper>>;
const KEYRING = systemKey(KEYRING_RECORD);
const CHANGED = 'its authentication does not match';
const REMOVED = 'its authentication was removed';

const put = ({ commit }: Keeper, key: Uint8Array, value: Uint8Array) =>
  commit({ reads: [], writes: [{ kind: 'put', key, value }] });

async function putSecret(keeper: Keeper, text: string): Promise<Uint8Array> {
  const barrier = keeper.keyring.barrier() ?? assert.fail();
  const location = { ...locationOf('a'), namespace: ROOT_NAMESPACE };
  const key = barrier.sealLocation(location);
  await put(keeper, key, barrier.sealValue(location, utf8Bytes(text)));
  return key;
}

async function warningsOf(
  { restore, keyring }: Keeper,
  ...[file, more]: Parameters<Keeper['restore']>
) {
  const warnings: string[] = [];
  await restore(file, { ...more, onWarning: (warning) => warnings.push(warning) });
  keyring.renew();
  return warnings.join('\n');
}

/** An edit that takes one record from another file. */
async function takenFrom(source: readonly Uint8Array[], key: Uint8Array) {
  const { records } = await partsOf(source);
  const taken = records.find((record) => hasKey(record, key)) ?? assert.fail();
  return (all: readonly (typeof taken)[]) =>
    all.map((record) => (hasKey(record, key) ? taken : record));
}

it('a snapshot is refused if any one record is missing, and nothing changes', async () => {
  const keeper = await startKeeper();
  await putSecret(keeper, 'deny');
  const file = await keeper.save();
  const { revision } = keeper.store;
  for (const at of (await partsOf(file)).records.keys()) {
    for (const edits of [{}, { header: withNewHash }, { header: withoutMac }]) {
      const changed = await edited(file, { ...edits, records: (all) => all.toSpliced(at, 1) });
      await expect(keeper.restore(changed)).rejects.toThrow(/nothing was changed/i);
    }
  }
  expect(keeper.store.revision).toBe(revision);
  expect(await warningsOf(keeper, await edited(file, {}))).not.toContain('authenticated');
});

it('a snapshot is refused with an older record or another date, also after a rotation of the root key', async () => {
  const keeper = await startKeeper();
  const key = await putSecret(keeper, 'allow');
  const records = await takenFrom(await keeper.save(), key);
  await putSecret(keeper, 'deny');
  const file = await keeper.save();
  await rotateRoot(keeper.seal, keeper.keyring, { compromise: false });
  const mixed = await edited(file, { records, header: withNewHash });
  const redated = await edited(file, { header: (header) => ({ ...header, takenAtMs: 1 }) });
  for (const changed of [mixed, redated])
    for (const foreign of [false, true])
      await expect(keeper.restore(changed, { foreign })).rejects.toThrow(CHANGED);
  expect(await warningsOf(keeper, file)).not.toMatch(/unrelated|leaked/);
});

it('a file of an earlier release restores with a warning, and a later one cannot pass as such', async () => {
  const keeper = await startKeeper();
  const random = new SystemRandom();
  const root = keeper.keyring.root ?? assert.fail();
  using earlier = addNamespaceKey(newKeyring(random), ROOT_NAMESPACE, random);
  await put(keeper, KEYRING, sealKeyring(root.key, earlier, contextOf(CLUSTER_ID, root), random));
  await keeper.records.update(new Map([[ALLOWED_FORMAT_RECORD, undefined]]), signal);
  keeper.keyring.renew();
  await putSecret(keeper, 'before');
  const old = await edited(await keeper.save(), { header: withoutMac });
  await keeper.keyring.upgrade();
  await putSecret(keeper, 'after');

  const stripped = async () => await edited(await keeper.save(), { header: withoutMac });
  await expect(keeper.restore(await stripped())).rejects.toThrow(REMOVED);
  const spliced = await edited(await stripped(), { records: await takenFrom(old, KEYRING) });
  await expect(keeper.restore(spliced)).rejects.toThrow(REMOVED);

  expect(await warningsOf(keeper, old)).toContain('not authenticated as a whole');
  await expect(keeper.restore(await stripped())).rejects.toThrow(REMOVED);
});

it("an unrelated state with the cluster's id and an RSA slot needs --foreign, and gets a warning", async () => {
  const own = await startKeeper();
  const other = await startKeeper();
  const { shares } = await other.seal.addSlot(
    { kind: 'shamir', name: 'people' },
    { shares: 1, threshold: 1 },
  );
  const stored = other.records.get(slotRecord('old')) ?? assert.fail();
  const envelope = decodeEnvelope(stored.value, 'old');
  const context = { ...envelope.context, mechanism: 'rsa-oaep-sha256' };
  await put(other, systemKey(slotRecord('old')), encodeEnvelope({ ...envelope, context }));
  const file = await other.save();
  await expect(own.restore(file, { shares })).rejects.toThrow('its keys are unrelated');
  expect(await warningsOf(own, file, { shares, foreign: true })).toContain('is not proved');
});

it('a snapshot under a root key that has leaked restores with a warning', async () => {
  const keeper = await startKeeper();
  const { seal, keyring } = keeper;
  const before = await keeper.save();
  await seal.rotateRoot({ reseal: (key, id) => keyring.resealedAfterLeak({ key, id }) });
  const after = await keeper.save();
  await rotateRoot(seal, keyring, { compromise: false });
  expect(await warningsOf(keeper, after)).not.toContain('forged');
  expect(await warningsOf(keeper, before)).toContain('forged');
});

it('a node without the root key writes no snapshot', async () => {
  const keeper = await startKeeper();
  keeper.keyring.close();
  await expect(keeper.save()).rejects.toMatchObject({ code: 'seal.sealed' });
});
