import { createHash } from 'node:crypto';
import type { Uuid } from '../../../barrier/index.ts';
import { equalBytes, newUuid, type Random } from '../../../lib/index.ts';
import type { KnownIdentity } from '../../records/known-identity.ts';
import { decodeRecord, encodeRecord, ROOT_NAMESPACE } from '../../records/record-areas.ts';
import type { StorageTransaction, StorageView } from '../../storage/storage.ts';
import { type AliasMount, identityArea, identityKind } from '../identity-records.ts';
import { type FactorRule, readMethod, readRules } from './factor-records.ts';

/** How long a login waits for its second factor, so that people have time to find their phone. */
const WAITS_MS = 5 * 60_000;

/** A second factor that a login needs. Any one of its methods is enough. */
export interface WantedFactor {
  readonly name: string;
  readonly methods: readonly { readonly id: string; readonly name: string }[];
}

/** A successful login that still needs its second factor. */
export interface WaitingLogin<Grant = unknown> {
  readonly entityId: string;
  readonly mount: AliasMount;
  readonly wanted: readonly WantedFactor[];
  /** The token to issue, as decided by the auth method. */
  readonly grant: Grant;
  readonly expiresAtMs: number;
}

/** The second factors that a login at this mount needs. Callers without an identity can't provide any. */
export function wantedFactors(
  storage: StorageView,
  namespace: Uuid,
  mount: Pick<AliasMount, 'accessor' | 'type'>,
  identity: KnownIdentity | undefined,
): readonly WantedFactor[] {
  return readRules(storage, namespace)
    .filter((rule) => isMeant(rule, mount, identity))
    .map(({ name, methodIds }) => ({
      name,
      methods: methodIds.flatMap((id) => {
        const method = readMethod(storage, namespace, id);
        return method === undefined ? [] : [{ id, name: method.name }];
      }),
    }));
}

function isMeant(
  rule: FactorRule,
  mount: Pick<AliasMount, 'accessor' | 'type'>,
  identity: KnownIdentity | undefined,
): boolean {
  if (rule.accessors.includes(mount.accessor) || rule.types.includes(mount.type)) return true;
  if (identity === undefined) return false;
  return (
    [identity.id, ...identity.mergedIds].some((id) => rule.entityIds.includes(id)) ||
    identity.groups.some(({ id }) => rule.groupIds.includes(id))
  );
}

/** Stores a login until its second factor is provided. @returns its id */
export function putWaiting<Grant>(
  storage: StorageTransaction,
  namespace: Uuid,
  random: Random,
  nowMs: number,
  login: Omit<WaitingLogin<Grant>, 'expiresAtMs'>,
): string {
  const id = newUuid(random);
  const expiresAtMs = nowMs + WAITS_MS;
  const area = identityArea(namespace, identityKind.waitingLogin);
  storage.put(area, [hashOf(id)], encodeRecord({ ...login, expiresAtMs }), { expiresAtMs });
  return equalBytes(namespace, ROOT_NAMESPACE)
    ? id
    : `${id}.${Buffer.from(namespace).toString('hex')}`;
}

/** The location of a waiting login; undefined if the id is malformed. */
export function locationOfWaiting(
  id: string,
): { readonly namespace: Uuid; readonly path: readonly string[] } | undefined {
  const [, bare, hex] = /^([0-9a-f-]{36})(?:\.([0-9a-f]{32}))?$/.exec(id) ?? [];
  if (bare === undefined) return undefined;
  const namespace = hex === undefined ? ROOT_NAMESPACE : new Uint8Array(Buffer.from(hex, 'hex'));
  return { namespace, path: [hashOf(bare)] };
}

export function readWaiting<Grant>(
  storage: StorageTransaction,
  { namespace, path }: NonNullable<ReturnType<typeof locationOfWaiting>>,
): WaitingLogin<Grant> | undefined {
  const bytes = storage.get(identityArea(namespace, identityKind.waitingLogin), path);
  return bytes === undefined ? undefined : decodeRecord<WaitingLogin<Grant>>(bytes);
}

export function dropWaiting(
  storage: StorageTransaction,
  { namespace, path }: NonNullable<ReturnType<typeof locationOfWaiting>>,
): void {
  storage.delete(identityArea(namespace, identityKind.waitingLogin), path);
}

/** Hashes the id of a waiting login. It needs no key, because the id is random. */
function hashOf(id: string): string {
  return createHash('sha256').update(id).digest('base64url');
}
