import { fromHex, hex } from '../../../lib/index.ts';
import type { ApprovalRequest } from '../../../vault/core-operations/index.ts';
import { type EntityRecord, identityArea, identityKind } from '../../../vault/identity/index.ts';
import {
  decodeRecord,
  type MountRef,
  mountsOf,
  mountsWithDeleted,
  type NamespaceRef,
  type Plugin,
  peopleOf,
  type RecordKind,
  systemKind,
} from '../../../vault/index.ts';
import { CUBBYHOLE } from '../../../vault/leases/index.ts';
import { deletedNamespacesIn, namespacesWithin } from '../../../vault/namespaces/index.ts';
import {
  type LeaseRecord,
  mountedKind,
  systemArea,
  type TokenRecord,
} from '../../../vault/records/index.ts';
import {
  DAMAGED,
  type RecordArea,
  type StorageView,
  unlessDamaged,
} from '../../../vault/storage/index.ts';
import { childrenOf, type TokenLocation } from '../../../vault/tokens/index.ts';

/** A record that ends when a person leaves. */
export interface PersonalRecord {
  readonly area: RecordArea;
  readonly path: readonly string[];
}

interface MadeCredential extends PersonalRecord {
  readonly mount: MountRef;
  readonly kind: RecordKind;
  /** Its mount or namespace is deleted, and may return. */
  readonly isWaiting: boolean;
}

/** Everything that a person holds, in their namespace and those below it. */
export interface PersonalAccess {
  /** The person's tokens, and those from credentials that they created. */
  readonly tokens: readonly TokenLocation[];
  /** The person's tokens, and all tokens that were created with them. */
  readonly allTokens: readonly TokenLocation[];
  /** The leases of these tokens. */
  readonly leases: readonly PersonalRecord[];
  /** Their open requests that need approval. Approvals by the person don't count any more once they are disabled. */
  readonly requests: readonly PersonalRecord[];
  /** Credentials that the person created for programs, such as secret ids and ACME accounts. */
  readonly secretIds: readonly MadeCredential[];
  /** The keys of their second factors. */
  readonly factors: readonly PersonalRecord[];
}

/** A token's reference to a lease. */
interface LeaseEntry {
  readonly namespace: string;
  readonly mount: string;
  readonly path: readonly string[];
}

/** Limit for the tokens of one person, which protects the node's memory. */
const TOKENS_MAX = 200_000;
const CHILDREN_MAX = 10_000;
const LEASES_MAX = 10_000;

export async function accessOf(
  storage: StorageView,
  plugins: readonly Plugin[],
  namespace: NamespaceRef,
  { id, mergedIds }: EntityRecord,
): Promise<PersonalAccess> {
  const ids = new Set([id, ...mergedIds]);
  const tokens: TokenLocation[] = [];
  const [requests, secretIds, leases]: [PersonalRecord[], MadeCredential[], PersonalRecord[]] = [
    [],
    [],
    [],
  ];
  for await (const within of namespacesWithin(storage, namespace)) {
    const { uuid } = within;
    for await (const { path, value } of storage.walk(systemArea(uuid, systemKind.token), [])) {
      const record = unlessDamaged(() => decodeRecord<TokenRecord>(value));
      if (record === DAMAGED || !isTokenOf(record, ids)) continue;
      if (tokens.length < TOKENS_MAX) tokens.push({ namespace: uuid, hash: path[0] ?? '' });
    }
    const requestArea = systemArea(uuid, systemKind.askedRequest);
    for await (const { path, value } of storage.walk(requestArea, []))
      if (isRequestOf(decodeRecord<ApprovalRequest>(value), ids))
        requests.push({ area: requestArea, path });
    secretIds.push(...(await madeIn(storage, plugins, uuid, ids)));
    for await (const deleted of deletedNamespacesIn(storage, within))
      for (const made of await madeIn(storage, plugins, deleted.uuid, ids))
        secretIds.push({ ...made, isWaiting: true });
    leases.push(...(await leasesOfBatchTokens(storage, uuid, ids)));
  }
  const allTokens = await withChildren(storage, tokens);
  return {
    tokens,
    allTokens,
    leases: [...leases, ...(await leasesOf(storage, allTokens))],
    requests,
    secretIds,
    factors: await factorsOf(storage, namespace, id),
  };
}

function isTokenOf(record: TokenRecord, ids: ReadonlySet<string>): boolean {
  return record.revoked === undefined && peopleOf({ record }).some((id) => ids.has(id));
}

function isRequestOf(
  { asked, refused, usedAtMs }: ApprovalRequest,
  ids: ReadonlySet<string>,
): boolean {
  return refused === undefined && usedAtMs === undefined && ids.has(asked.entityId);
}

async function withChildren(
  storage: StorageView,
  tokens: readonly TokenLocation[],
): Promise<readonly TokenLocation[]> {
  const known = new Map(tokens.map((token) => [hex(token.namespace) + token.hash, token]));
  // The map grows during the loop, so this also finds the children of children.
  for (const location of known.values())
    for (const child of await childrenOf(storage, location, CHILDREN_MAX))
      if (known.size < TOKENS_MAX) known.set(hex(child.namespace) + child.hash, child);
  return [...known.values()];
}

async function leasesOf(
  storage: StorageView,
  tokens: readonly TokenLocation[],
): Promise<readonly PersonalRecord[]> {
  const found: PersonalRecord[] = [];
  for (const { namespace, hash } of tokens) {
    const held = systemArea(namespace, systemKind.ofToken);
    const { names } = await storage.list(held, [hash], { limit: LEASES_MAX });
    for (const name of names) {
      const bytes = name === `${CUBBYHOLE}/` ? undefined : storage.get(held, [hash, name]);
      if (bytes === undefined) continue;
      const at = decodeRecord<LeaseEntry>(bytes);
      const location = { namespace: fromHex(at.namespace), mount: fromHex(at.mount) };
      found.push({ area: { ...location, kind: mountedKind.lease }, path: at.path });
    }
  }
  return found;
}

async function madeIn(
  storage: StorageView,
  plugins: readonly Plugin[],
  namespace: Uint8Array,
  ids: ReadonlySet<string>,
): Promise<readonly MadeCredential[]> {
  const found: MadeCredential[] = [];
  for await (const mount of mountsWithDeleted(storage, namespace)) {
    const { records = {} } = plugins.find(({ type }) => type === mount.type) ?? {};
    for (const kind of Object.values(records)) {
      if (kind.endsWithMaker !== true) continue;
      const area = mount.area(kind.number);
      for await (const { path, value } of storage.walk(area, []))
        if (ids.has(decodeRecord<{ readonly madeBy?: string }>(value).madeBy ?? ''))
          found.push({ area, path, mount, kind, isWaiting: mount.isDeleted === true });
    }
  }
  return found;
}

/** Finds leases of batch tokens. These tokens aren't stored, so the entity in each lease is checked. */
async function leasesOfBatchTokens(
  storage: StorageView,
  namespace: Uint8Array,
  ids: ReadonlySet<string>,
): Promise<readonly PersonalRecord[]> {
  const found: PersonalRecord[] = [];
  for await (const mount of mountsOf(storage, namespace)) {
    const area = mount.area(mountedKind.lease);
    for await (const { path, value } of storage.walk(area, [])) {
      const lease = unlessDamaged(() => decodeRecord<LeaseRecord>(value));
      if (lease === DAMAGED) continue;
      const { entityId = '', actorId = '' } = lease;
      if (ids.has(entityId) || ids.has(actorId)) found.push({ area, path });
    }
  }
  return found;
}

async function factorsOf(
  storage: StorageView,
  { uuid }: NamespaceRef,
  entity: string,
): Promise<readonly PersonalRecord[]> {
  const area = identityArea(uuid, identityKind.factorSecret);
  const { names } = await storage.list(area, [], { limit: 1000 });
  return names
    .map((name) => ({ area, path: [name.replace(/\/$/, ''), entity] }))
    .filter(({ path }) => storage.has(area, path));
}
