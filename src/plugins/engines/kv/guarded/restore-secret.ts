import { equalBytes } from '../../../../lib/index.ts';
import {
  type BackedUpSecret,
  type CopiedRecord,
  DAMAGED,
  pathSegments,
  permissionDenied,
  type RestoredSecrets,
  type SecretContext,
  type SecretPlan,
  unlessDamaged,
  unlessProvedDamaged,
} from '../../../../vault/index.ts';
import type { RotationOrder } from '../../../account-rotation/index.ts';
import { mayPurgeDamaged, PURGED, purgeSecret } from '../damaged-secret.ts';
import { withPresentLinks } from '../links/write-linked.ts';
import { isDeleted, kinds, Secret, storedConfig, versionOf } from '../secret.ts';
import {
  decodeSecret,
  encodeSecret,
  type SecretRecord,
  type StoredVersion,
} from '../secret-record.ts';
import { decodeContent, encodeContent } from '../version-content.ts';
import { DAMAGED_IN_SNAPSHOT, WOULD_REVEAL, writeRefusal } from './restore-rights.ts';
import { writeSecret } from './write-secret.ts';

const DENIED: SecretPlan = { state: 'hidden', refusal: 'permission denied' };

type Present = SecretRecord | typeof DAMAGED | undefined;

/** Restores a version from a backup as a new version, under the rules of a rollback. */
export function restoredSecrets(order: RotationOrder): RestoredSecrets {
  return {
    kind: kinds.metadata,
    plan: (c, source, path) => planSecretRestore(order, c, source, path),
    copy: copiedRecord,
  };
}

/** See `RestoredSecrets.plan`. */
function planSecretRestore(
  order: RotationOrder,
  c: SecretContext,
  source: BackedUpSecret,
  path: string,
): SecretPlan {
  const { secrets, mount, storage } = c;
  const target = { mount, path };
  const found = unlessDamaged(() => backedUp(source));
  const as = (['getMetadata', 'get'] as const).find((one) => secrets.may(source, { as: one }));
  if (as !== undefined) secrets.read(source, 'inspect', { as });
  else if (
    ![true, false].some((creates) => secrets.mightIfApproved(source, { as: 'put', creates }))
  )
    return DENIED;
  if (found === DAMAGED) return { state: 'gone', obstacle: DAMAGED_IN_SNAPSHOT };
  const { stored, encoded, version } = found;
  if (stored === undefined || encoded === undefined)
    return as === undefined ? DENIED : { state: 'gone', shown: { version, createdAtMs: 0 } };
  const original = new Original(c, source);
  const isReader = original.allows('may', 'get', stored);
  const present = unlessProvedDamaged(() => new Secret(storage, mount, path).record());
  const destruction = original.destruction(stored);
  const old = decodeContent(encoded);
  const content = withPresentLinks(c, path, old);
  const state = stateOf(c, path, present, isReader ? encodeContent(content) : undefined);
  const isKnown = as !== undefined && present !== DAMAGED && !source.isBeside;
  const facts = {
    state: isKnown && destruction !== undefined ? 'destroyed' : state,
    shown:
      as === 'getMetadata' || isReader ? { version, createdAtMs: stored.createdAtMs } : undefined,
  } as const;
  if (destruction !== undefined && !source.reviveDestroyed)
    return { ...facts, obstacle: `${destruction}; add --revive-destroyed` };
  const record = present === DAMAGED ? undefined : present;
  const cas = record?.currentVersion ?? 0;
  // A version comes back with its own links only if their sources allow them now.
  const fields = { data: content.data, links: Object.fromEntries(content.links) };
  const reveals = !isReader && (source.isBeside || original.becomesReadable(stored, cas + 1));
  const needsCas = record?.casRequired === true || storedConfig(storage, mount).casRequired;
  const puts = [{ ...fields, cas }, ...(needsCas ? [] : [fields])];
  return {
    ...facts,
    refusal: reveals
      ? WOULD_REVEAL
      : (writeRefusal(secrets, target, present === undefined, puts) ?? content.refusal?.message),
    isRotated: storage.has(mount.area(kinds.rotation), pathSegments(path, 'path')),
    value: {
      reveal() {
        original.read(stored);
        return old.data;
      },
      async write({ retainsAll }) {
        if (source.isBeside) original.read(stored);
        const purges = mayPurgeDamaged(c, path);
        if (purges) await purgeSecret(order, c, path);
        const { version, warnings = [] } = writeSecret(c, path, { content, cas, retainsAll });
        return { version: version.version, warnings: purges ? [PURGED] : warnings };
      },
    },
  };
}

/** Reads the wanted version of a secret from a backup. */
function backedUp(source: BackedUpSecret) {
  const segments = pathSegments(source.path, 'path');
  const bytes = source.read(kinds.metadata, segments);
  const history = bytes && decodeSecret(bytes);
  const version = source.version || (history?.currentVersion ?? 0);
  const stored = history && versionOf(history, version);
  if (stored === undefined || isDeleted(stored, source.takenAtMs)) return { version };
  return { version, stored, encoded: source.read(kinds.data, [...segments, `v${stored.place}`]) };
}

/** @param encoded the value in the backup, if the caller may read it. Otherwise a comparison would confirm a guess. */
function stateOf(
  { secrets, storage, mount, nowMs }: SecretContext,
  path: string,
  present: Present,
  encoded: Uint8Array | undefined,
): SecretPlan['state'] {
  const target = { mount, path };
  const as = (['get', 'getMetadata'] as const).find((one) => secrets.may(target, { as: one }));
  if (as === undefined) return 'hidden';
  secrets.read(target, 'inspect', { as });
  if (present === undefined) return 'missing';
  if (present === DAMAGED) return DAMAGED;
  const current = versionOf(present, present.currentVersion);
  if (current === undefined || isDeleted(current, nowMs)) return 'deleted';
  if (as !== 'get' || encoded === undefined) return 'hidden';
  const value = unlessDamaged(() => new Secret(storage, mount, path).encoded(current));
  if (value === DAMAGED) return DAMAGED;
  const isSame = value !== undefined && equalBytes(value, encoded);
  value?.fill(0);
  return isSame ? 'same' : 'changed';
}

/** See `RestoredSecrets.copy`. Versions that were destroyed since, or that the caller must not get, arrive destroyed. */
function copiedRecord(c: SecretContext, at: BackedUpSecret, record: CopiedRecord) {
  const { kind, value } = record;
  if (kind !== kinds.metadata && kind !== kinds.data) return value;
  const segments = kind === kinds.data ? record.path.slice(0, -1) : record.path;
  const source = { ...at, path: segments.join('/') };
  const original = new Original(c, source);
  const isWithheld = (one: StoredVersion) =>
    (!source.reviveDestroyed && original.destruction(one) !== undefined) ||
    (source.isBeside && !original.allows('may', 'get', one));
  const bytes = kind === kinds.data ? source.read(kinds.metadata, segments) : value;
  if (bytes === undefined) return undefined;
  const history = decodeSecret(bytes);
  const target = { mount: c.mount, path: source.path };
  if (kind === kinds.data) {
    const stored = history.versions.find(({ place }) => `v${place}` === record.path.at(-1));
    if (stored === undefined || isWithheld(stored)) return undefined;
    const { data } = decodeContent(value);
    if (writeRefusal(c.secrets, target, true, [{ data }, { data, cas: 0 }]))
      throw permissionDenied();
    return value;
  }
  if (source.isBeside) c.secrets.read(source, record.isPreview ? 'inspect' : 'read');
  c.secrets[record.isPreview ? 'require' : 'write'](target, { as: 'putMetadata', creates: true });
  const versions = history.versions.map((one) =>
    isWithheld(one) ? { ...one, destroyed: true } : one,
  );
  // A copy beside the original has no rotation that could finish a change.
  return encodeSecret({ ...history, versions, isChanging: history.isChanging && !source.isBeside });
}

/** The present secret at the path from which a version comes. Its rules decide who may get that version. */
class Original {
  readonly #c: SecretContext;
  readonly #source: BackedUpSecret;
  readonly #record: Present;

  constructor(c: SecretContext, source: BackedUpSecret) {
    const { present, path } = source;
    this.#c = c;
    this.#source = source;
    this.#record =
      present && unlessProvedDamaged(() => new Secret(c.storage, present, path).record());
  }

  /** Why a version counts as destroyed since the backup, if it does. */
  destruction(stored: StoredVersion): string | undefined {
    const { present, path } = this.#source;
    if (this.#same(stored)?.destroyed === true) return 'it was destroyed since';
    if (this.#record !== DAMAGED || present === undefined) return undefined;
    // Without the metadata, the only trace of a destruction is that the version's data is gone.
    const { storage } = this.#c;
    const dataPath = new Secret(storage, present, path).dataPath(stored);
    return storage.has(present.area(kinds.data), dataPath)
      ? undefined
      : 'it may have been destroyed since';
  }

  allows(
    check: 'may' | 'mightIfApproved',
    as: 'get' | 'getSubkeys',
    stored: StoredVersion,
  ): boolean {
    const { secrets, nowMs } = this.#c;
    const same = this.#same(stored);
    const undelete = { as: 'undelete', fields: { versions: [stored.version] } } as const;
    if (same !== undefined && isDeleted(same, nowMs) && secrets.forbids(this.#source, undelete))
      return false;
    return secrets[check](this.#source, { as, fields: this.#fieldsOf(stored) });
  }

  /** Whether the caller could get more of a version once it is the current one. */
  becomesReadable(stored: StoredVersion, version: number): boolean {
    return (['get', 'getSubkeys'] as const).some(
      (as) =>
        [{ as }, { as, fields: { version } }].some((plain) =>
          this.#c.secrets.mightIfApproved(this.#source, plain),
        ) && !this.allows('mightIfApproved', as, stored),
    );
  }

  /** Records that the value goes to the caller, or to a path of their choice. */
  read(stored: StoredVersion): void {
    if (!this.allows('may', 'get', stored)) throw permissionDenied();
    this.#c.secrets.read(this.#source, 'read', { as: 'get', fields: this.#fieldsOf(stored) });
  }

  /** The fields of a plain read of this version. */
  #fieldsOf(stored: StoredVersion) {
    const same = this.#same(stored);
    const current = this.#record === DAMAGED ? undefined : this.#record?.versions.at(-1);
    return same !== undefined && same === current ? {} : { version: stored.version };
  }

  /** A secret that was erased and written again has other versions with the same numbers. */
  #same({ version, createdAtMs }: StoredVersion): StoredVersion | undefined {
    if (this.#record === undefined || this.#record === DAMAGED) return undefined;
    const same = versionOf(this.#record, version);
    return same?.createdAtMs === createdAtMs ? same : undefined;
  }
}
