import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { SeededRandom } from '../../../../src/lib/index.ts';
import {
  EncryptionSampling,
  SAMPLED_MESSAGES,
  SAMPLES_MAX,
} from '../../../../src/plugins/engines/transit/keys/encryption-count.ts';
import {
  type KeyRecord,
  readVersion,
  type VersionRecord,
  writeKey,
  writeVersion,
} from '../../../../src/plugins/engines/transit/keys/key-record.ts';
import { readKey } from '../../../../src/plugins/engines/transit/keys/open-key.ts';
import { mountAt, ROOT_NAMESPACE } from '../../../../src/vault/index.ts';
import { changeStored } from '../../../harness/change-stored.ts';
import { base64, startTransit, type TransitVault } from './transit-vault.ts';

const HOUR_MS = 3_600_000;
const message = Buffer.from('a message');
const plaintext = base64('a message');

let t: TransitVault;

beforeEach(async () => {
  t = await startTransit();
});
afterEach(() => t[Symbol.asyncDispose]());

const latest = async (name: string) => (await t.tell(`GET keys/${name}`)).latest_version;

describe('a key rotates by itself', () => {
  it('after its period, and again after the next', async () => {
    await t.tell('POST keys/timed', { auto_rotate_period: '1h' });
    t.vault.vault.start();
    const untilVersion = async (version: number) => {
      while ((await latest('timed')) < version) {
        t.vault.clock.advance(60_000);
        for (let turn = 0; turn < 20; turn++) await new Promise((next) => setImmediate(next));
      }
      return t.vault.clock.nowMs;
    };
    const madeAtMs = t.vault.clock.nowMs;
    const first = await untilVersion(2);
    expect(first - madeAtMs).toBeGreaterThanOrEqual(HOUR_MS);
    expect((await untilVersion(3)) - first).toBeGreaterThanOrEqual(HOUR_MS);
  });

  it('before its cipher has encrypted too much', async () => {
    await t.tell('POST keys/busy', {});
    await hasSamples('busy', SAMPLES_MAX - 2);
    // A request from another node that has selected it as a sample.
    const sample = () =>
      t.vault.call(
        'transit.encrypt',
        { mount: 'transit', name: 'busy', plaintext: message },
        { needsWrite: true },
      );
    await sample();
    expect(await latest('busy')).toBe(1);
    expect(await sample()).toMatchObject({ keyVersion: 1 });
    expect(await latest('busy')).toBe(2);
    expect(await sample()).toMatchObject({ keyVersion: 2 });
  });

  it('unless it was imported, in which case it stops encrypting', async () => {
    await t.tell('POST keys/own', {});
    await hasSamples('own', SAMPLES_MAX - 1, { isImported: true });
    const asked = { mount: 'transit', name: 'own', plaintext: message };
    expect(await t.vault.codeOf('transit.encrypt', asked, { needsWrite: true })).toBe('ok');
    expect(await t.refusal('POST encrypt/own', { plaintext })).toMatch(/safe limit of encryptions/);
  });
});

it('sampled counts represent the messages between the samples, in batches too', () => {
  const sampling = new EncryptionSampling();
  const random = new SeededRandom(5);
  let samples = 0;
  for (let batch = 0; batch < 4_000_000; batch++)
    if (sampling.isDue('aes256-gcm96', 1000, random)) samples++;
  const counted = (samples * SAMPLED_MESSAGES) / 4e9;
  expect(counted).toBeGreaterThan(0.95);
  expect(counted).toBeLessThan(1.05);
  expect(sampling.isDue('xchacha20-poly1305', 1e9, random)).toBe(false);
});

type Stored = Parameters<typeof writeKey>[0];

/** Changes the stored record of a key with one version. */
async function change(
  name: string,
  edit: (c: Stored, key: KeyRecord, version: VersionRecord) => void,
): Promise<void> {
  await changeStored(t.vault, (storage) => {
    const mount = mountAt(storage, ROOT_NAMESPACE, 'transit')?.mount;
    if (mount === undefined) throw new Error('not mounted');
    const c = { storage, mount };
    const [key, version] = [readKey(c, name)?.record, readVersion(c, name, 1)];
    if (key === undefined || version === undefined) throw new Error('no such key');
    edit(c, key, version);
  });
}

/** Sets the number of counted samples. */
const hasSamples = (name: string, samples: number, more: Partial<KeyRecord> = {}) =>
  change(name, (c, key, version) => {
    writeVersion(c, name, 1, { ...version, samples });
    writeKey(c, name, { ...key, ...more });
  });

describe('a node that does not lead', () => {
  it('encrypts, decrypts, signs and verifies by itself', async () => {
    await t.tell('POST keys/far', {});
    await t.tell('POST keys/pair', { type: 'ed25519' });
    t.vault.set.leader = false;
    const { ciphertext } = await t.tell('POST encrypt/far', { plaintext });
    expect(await t.tell('POST decrypt/far', { ciphertext })).toEqual({ plaintext });
    expect(await t.tell('POST rewrap/far', { ciphertext })).toHaveProperty('ciphertext');
    expect(await t.tell('POST datakey/wrapped/far', {})).toHaveProperty('ciphertext');
    const { signature } = await t.tell('POST sign/pair', { input: plaintext });
    expect(await t.tell('POST verify/pair', { input: plaintext, signature })).toEqual({
      valid: true,
    });
    await t.tell('POST hmac/far', { input: plaintext });
    expect(t.vault.forwarded).toEqual([]);
  });

  it('has the leader create a missing key', async () => {
    t.vault.set.leader = false;
    t.vault.set.forward = async (request) => {
      t.vault.set.leader = true;
      const answer = await t.vault.vault.handle(request);
      t.vault.set.leader = false;
      return answer;
    };
    const { ciphertext } = await t.tell('POST encrypt/new', { plaintext });
    expect(t.vault.forwarded).toHaveLength(1);
    expect(await t.tell('POST decrypt/new', { ciphertext })).toEqual({ plaintext });
  });
});

describe('a cached key', () => {
  it('is forgotten when the node seals', async () => {
    const { ciphertext } = await t.tell('POST encrypt/sealed', { plaintext });
    t.vault.set.sealed = true;
    expect(await t.refusal('POST decrypt/sealed', { ciphertext })).toMatch(/^503/);
    t.vault.set.sealed = false;
    expect(await t.tell('POST decrypt/sealed', { ciphertext })).toEqual({ plaintext });
  });

  it('works before and after a rotation of the keyring', async () => {
    const { ciphertext } = await t.tell('POST encrypt/lasting', { plaintext });
    await t.vault.rotateKeyring();
    expect(await t.tell('POST decrypt/lasting', { ciphertext })).toEqual({ plaintext });
  });

  it('matches what is stored now, even if a new key has reused the name', async () => {
    const { ciphertext } = await t.tell('POST encrypt/name', { plaintext });
    await t.tell('POST keys/name/config', { deletion_allowed: true });
    await t.tell('DELETE keys/name');
    await t.tell('POST encrypt/name', { plaintext });
    expect(await t.refusal('POST decrypt/name', { ciphertext })).toMatch(/was changed/);
  });
});

it('a key in an HSM refuses settings that are only for other keys', async () => {
  await t.tell('POST keys/far', { type: 'ecdsa-p256' });
  await change('far', (c, key) => writeKey(c, 'far', { ...key, isManaged: true }));
  for (const [setting, why] of [
    [{ exportable: true }, 'never leaves the HSM'],
    [{ allow_plaintext_backup: true }, 'never leaves the HSM'],
    [{ auto_rotate_period: '2h' }, 'cannot rotate automatically'],
  ] as const)
    expect(await t.refusal('POST keys/far/config', setting)).toMatch(new RegExp(`^400 .*${why}`));
  await t.tell('POST keys/far/config', { deletion_allowed: true });
});

it('long contexts are not cached', async () => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  const heapBytes = () => (collect(), process.memoryUsage().heapUsed);
  await t.tell('POST keys/derived', { derived: true });
  const contexts = (from: number) =>
    Array.from({ length: 24 }, (_, at) => Buffer.alloc(1_000_000, from + at).toString('base64'));
  const encryptEach = async (some: readonly string[]) => {
    for (const context of some) await t.tell('POST encrypt/derived', { plaintext, context });
  };
  await encryptEach(contexts(0));
  const before = heapBytes();
  await encryptEach(contexts(24));
  expect(heapBytes() - before).toBeLessThan(8_000_000);
});

it('a key with thousands of versions encrypts as fast as a new one', async () => {
  await t.tell('POST keys/aged', {});
  await change('aged', (c, key, version) => {
    for (let number = 2; number <= 3000; number++) writeVersion(c, 'aged', number, version);
    writeKey(c, 'aged', { ...key, latest: 3000 });
  });
  const { store } = t.vault;
  const open = store.view.bind(store);
  let reads = 0;
  vi.spyOn(store, 'view').mockImplementation(() => {
    const view = open();
    const get = view.get.bind(view);
    return Object.assign(view, { get: (key: Uint8Array) => (reads++, get(key)) });
  });
  expect(await t.tell('POST encrypt/aged', { plaintext })).toMatchObject({ key_version: 3000 });
  expect(reads).toBeLessThan(10);
  expect(Object.keys((await t.tell('GET keys/aged')).keys)).toHaveLength(3000);
});
