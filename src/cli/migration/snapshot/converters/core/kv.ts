import { createHash } from 'node:crypto';
import { type ProtoFields } from '../../../../../lib/index.ts';
import {
  type Converter,
  eachEntry,
  type Item,
  type OldMount,
  whyUnreadable,
} from '../../converter.ts';
import { badSnapshot } from '../../reader/bad-snapshot.ts';
import { entryFields } from '../../reader/entry-fields.ts';
import type { OldStorage } from '../../reader/old-storage.ts';

const what = 'secrets';
/** The most versions of a secret that can be stored here. */
const VERSIONS_MAX = 1000;
/** The most data in one item. A secret with more is sent in several. */
const PART = { versionsMax: 200, bytesMax: 512 * 1024 };
const YEARS_100_MS = 100 * 365 * 86_400_000;

/** KV version 1, which stores each secret as JSON under its path. */
export const plainConverter: Converter = {
  knows: [''],
  isShared: true,
  // The leases of such secrets only tell clients when to read again.
  hasLeases: true,
  convert: ({ storage }) =>
    eachEntry(storage, '', what, (entry) => {
      const value = { data: entry.bytes().toString().trimEnd() };
      return { kind: 'record', what, importer: 'kv1.secret', name: entry.name, value };
    }),
};

/** KV version 2. The paths of its entries are encrypted or hashed, but a secret's metadata contains its name. */
export const versionedConverter: Converter = {
  knows: ({ backendUuid }) =>
    ['archive/', 'policy/', 'metadata/', 'versions/', 'config', 'salt', 'upgrading'].map(
      (path) => `${backendUuid}/${path}`,
    ),
  isShared: true,
  convert: versionedItems,
};

function* versionedItems(mount: OldMount): Generator<Item> {
  const storage = mount.storage.within(`${mount.backendUuid}/`);
  const [config, salt] = [storage.bytes('config'), storage.bytes('salt')?.toString() ?? ''];
  if (config !== undefined) yield configItem(entryFields(config));
  for (const entry of storage.entries('metadata/')) {
    let path = `metadata/${entry.name}`;
    try {
      const metadata = entryFields(entry.bytes());
      path = metadata.text(1);
      yield* secretItems(metadata, (version) => dataOf(storage, salt, path, version));
    } catch (error) {
      yield { kind: 'left', what, path, why: whyUnreadable(error) };
    }
  }
}

function configItem(config: ProtoFields): Item {
  const body = {
    max_versions: Math.min(config.number(1), VERSIONS_MAX),
    cas_required: config.number(2) === 1,
    delete_version_after: `${Math.floor(Math.min(config.ms(3), YEARS_100_MS) / 1000)}s`,
  };
  return { kind: 'write', what: 'settings', path: 'config', body, stays: true };
}

/** Yields a secret with all its versions, also the deleted ones, which can then be undeleted here. */
function* secretItems(metadata: ProtoFields, read: (version: number) => string): Generator<Item> {
  const path = metadata.text(1);
  const all = metadata
    .messages(2)
    .map((pair) => {
      const facts = pair.message(2);
      const times = { createdAtMs: facts.ms(1), deletedAtMs: facts.ms(2) };
      return { version: pair.number(1), ...times, destroyed: facts.number(3) === 1 };
    })
    .sort((a, b) => a.version - b.version);
  const history = all.slice(-VERSIONS_MAX);
  const secret = {
    path,
    createdAtMs: metadata.ms(5),
    updatedAtMs: metadata.ms(6),
    maxVersions: Math.min(metadata.number(7), VERSIONS_MAX),
    casRequired: metadata.number(8) === 1,
    deleteVersionAfterMs: Math.min(metadata.ms(9), YEARS_100_MS),
    customMetadata: Object.fromEntries(Object.entries(metadata.map(10)).sort(byName)),
  };
  let [versions, bytes, count, parts]: [object[], number, number, number] = [[], 0, 0, 0];
  for (const [at, version] of history.entries()) {
    const data = version.destroyed ? undefined : read(version.version);
    const size = Buffer.byteLength(data ?? '');
    if (count === PART.versionsMax || (count > 0 && bytes + size > PART.bytesMax)) {
      // Each part cuts the history short, so all must be sent again if anything has changed.
      const value = { ...secret, versions, whole: history };
      yield {
        kind: 'record',
        what: '',
        importer: 'kv.part',
        name: `${path} (part ${++parts})`,
        value,
      };
      [versions, bytes, count] = [history.slice(0, at), 0, 0];
    }
    versions.push({ ...version, data });
    [bytes, count] = [bytes + size, count + 1];
  }
  yield { kind: 'record', what, importer: 'kv.secret', name: path, value: { ...secret, versions } };
  const why = `only its latest ${VERSIONS_MAX} versions of ${all.length} are imported`;
  if (all.length > VERSIONS_MAX) yield { kind: 'left', what: '', path, why };
}

function byName([a]: readonly [string, string], [b]: readonly [string, string]): number {
  return a < b ? -1 : 1;
}

function dataOf(storage: OldStorage, salt: string, path: string, version: number): string {
  const hash = createHash('sha256').update(`${salt}${path}|${version}`).digest('hex');
  const bytes = storage.bytes(`versions/${hash.slice(0, 3)}/${hash.slice(3)}`);
  if (bytes === undefined) throw badSnapshot(`the data of its version ${version} is missing`);
  return entryFields(bytes).text(1);
}
