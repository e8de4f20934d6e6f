/**
 * Writes snapshots in the format of OpenBao, for what the real ones in the fixtures can't have: other seals, the layout
 * of Vault, servers that a test has started, and many secrets.
 */
import { createCipheriv, createHash, randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { openArchive } from '../../src/cli/migration/snapshot/reader/archive.ts';
import { OldBarrier } from '../../src/cli/migration/snapshot/reader/old-barrier.ts';
import { shamirSeal } from '../../src/cli/migration/snapshot/reader/old-seals.ts';

/** The decrypted entries of a vault, by path. */
export type Entries = Map<string, Buffer | string>;

export interface WrittenSeal {
  readonly type: string;
  /** Returns a `BlobInfo` of go-kms-wrapping. */
  encrypt(plain: Buffer): Buffer | Promise<Buffer>;
}

const UNSEAL_KEY = Buffer.alloc(32, 7);
/** The only share of the default seal. */
export const ONLY_SHARE = UNSEAL_KEY.toString('base64');
export const oneShare: WrittenSeal = {
  type: 'shamir',
  encrypt(plain) {
    const iv = randomBytes(12);
    return proto([1, Buffer.concat([iv, gcm(UNSEAL_KEY, iv, plain)])]);
  },
};

export function fixtureFile(name: string): string {
  return fileURLToPath(new URL(`../fixtures/openbao-snapshot/${name}`, import.meta.url));
}

/** The entries of the real snapshot, without those of its seal. */
export async function realEntries(): Promise<Entries> {
  using archive = await openArchive(fixtureFile('openbao.snap'));
  const shares = readFileSync(fixtureFile('shares.txt'), 'utf8').trim().split('\n');
  await using seal = await shamirSeal(
    shares.map((one) => new Uint8Array(Buffer.from(one, 'base64'))),
  );
  using barrier = await OldBarrier.open(archive.state, '', seal);
  const entries: Entries = new Map();
  for (const { path, value } of archive.state.below(''))
    if (!/^core\/(?:hsm\/|keyring|seal-config|.*lock$|shamir-kek)/.test(path))
      entries.set(path, barrier?.decrypt(path, value) ?? '');
  return entries;
}

/** An empty vault with a KV 2 engine at "many/", and these secrets with their versions. */
export function kvEntries(secrets: Iterable<readonly [string, readonly string[]]>): Entries {
  const mount = {
    table: 'mounts',
    path: 'many/',
    type: 'kv',
    description: '',
    accessor: 'kv_0123abcd',
    uuid: 'm',
    backend_aware_uuid: 'b',
    options: { version: '2' },
    config: {},
  };
  const entries: Entries = new Map([
    ['core/cluster/local/info', '{"id":"with-many-secrets"}'],
    ['core/root-key', '{}'],
    ['core/mounts/m', JSON.stringify(mount)],
    ['logical/m/b/salt', 'salt'],
  ]);
  const time = proto([1, 1_700_000_000]);
  for (const [name, versions] of secrets) {
    const facts = versions.map((data, at) => {
      const hash = sha256(`salt${name}|${at + 1}`);
      entries.set(`logical/m/b/versions/${hash.slice(0, 3)}/${hash.slice(3)}`, proto([1, data]));
      return [2, proto([1, at + 1], [2, proto([1, time])])] as const;
    });
    const metadata = proto([1, name], ...facts, [3, versions.length], [5, time], [6, time]);
    entries.set(`logical/m/b/metadata/${sha256(name)}`, metadata);
  }
  return entries;
}

/** Returns the files of a snapshot's archive. */
export async function snapshotFiles(entries: Entries, index = 1, seal = oneShare) {
  const [root, key] = [randomBytes(32), randomBytes(32)];
  const keyring = JSON.stringify({ Keys: [{ Term: 1, Value: key.toString('base64') }] });
  const rootKeys = Buffer.from(JSON.stringify([root.toString('base64')]));
  const special: Entries = new Map<string, Buffer | string>([
    ['core/seal-config', JSON.stringify({ type: seal.type, secret_threshold: 1 })],
    ['core/hsm/barrier-unseal-keys', await seal.encrypt(rootKeys)],
    ['core/keyring', barrierValue(root, 'core/keyring', keyring)],
  ]);
  const state = Buffer.concat(
    [...entries.keys(), ...special.keys()].sort().map((path) => {
      const value = special.get(path) ?? barrierValue(key, path, entries.get(path) ?? '');
      const record = proto([1, path], [2, value]);
      return Buffer.concat([varint(record.length), record]);
    }),
  );
  const meta = Buffer.from(JSON.stringify({ Version: 1, Index: index }));
  const sums = sumsOf(meta, state);
  // OpenBao writes the lines of each list in a random order.
  const [first, second] = sums.toString().split('\n');
  const sealed = await seal.encrypt(Buffer.from(`${second}\n${first}\n`));
  return { 'meta.json': meta, 'state.bin': state, SHA256SUMS: sums, 'SHA256SUMS.sealed': sealed };
}

export function sumsOf(meta: Buffer, state: Buffer): Buffer {
  return Buffer.from(`${sha256(meta)}  meta.json\n${sha256(state)}  state.bin\n`);
}

/** Packs files as a gzipped tar. */
export function packed(files: Readonly<Record<string, Buffer>>): Buffer {
  const parts = Object.entries(files).flatMap(([name, bytes]) => {
    const header = Buffer.alloc(512);
    header.write(name);
    header.write(bytes.length.toString(8).padStart(11, '0'), 124);
    header.write('ustar', 257);
    return [header, bytes, Buffer.alloc((512 - (bytes.length % 512)) % 512)];
  });
  return gzipSync(Buffer.concat([...parts, Buffer.alloc(1024)]), { level: 0 });
}

/** Encodes a protobuf message of numbers and bytes. */
export function proto(...fields: readonly (readonly [number, Uint8Array | string | number])[]) {
  return Buffer.concat(
    fields.flatMap(([number, value]) => {
      if (typeof value === 'number') return [varint(8 * number), varint(value)];
      const bytes = typeof value === 'string' ? Buffer.from(value) : value;
      return [varint(8 * number + 2), varint(bytes.length), bytes];
    }),
  );
}

export function gcm(key: Buffer, iv: Buffer, plain: Buffer | string, associated = ''): Buffer {
  const cipher = createCipheriv('aes-256-gcm', key, iv).setAAD(Buffer.from(associated));
  return Buffer.concat([cipher.update(plain), cipher.final(), cipher.getAuthTag()]);
}

function barrierValue(key: Buffer, path: string, plain: Buffer | string): Buffer {
  const iv = randomBytes(12);
  return Buffer.concat([Buffer.of(0, 0, 0, 1, 2), iv, gcm(key, iv, plain, path)]);
}

function varint(value: number): Buffer {
  const bytes: number[] = [];
  let rest = value;
  for (; rest >= 128; rest = Math.floor(rest / 128)) bytes.push(128 + (rest % 128));
  return Buffer.from([...bytes, rest]);
}

function sha256(data: Buffer | string): string {
  return createHash('sha256').update(data).digest('hex');
}
