import { isSealWrapped, newMountId, type Uuid } from '../../../barrier/index.ts';
import { fromHex, hex } from '../../../lib/index.ts';
import { identityKind } from '../../../vault/identity/index.ts';
import {
  decodeRecord,
  encodeRecord,
  type MountRef,
  type NamespaceRef,
  SYSTEM_MOUNT,
  systemKind,
} from '../../../vault/index.ts';
import {
  type LeaseRecord,
  type MountRecord,
  mountedKind,
  storedMounts,
  type TokenRecord,
} from '../../../vault/records/index.ts';
import type { ExportDeps } from './export-deps.ts';
import { kindName } from './kind-name.ts';

export interface PlainRecord {
  readonly mount: Uuid;
  readonly kind: number;
  readonly path: readonly string[];
  readonly value: Uint8Array;
  readonly expiresAtMs: number | undefined;
}

/** A namespace of a transfer, with its mounts by their ids in hex. */
export interface SentNamespace {
  readonly ref: NamespaceRef;
  readonly mounts: ReadonlyMap<string, MountRef>;
}

/** Decides how a record arrives; undefined if it stays behind. */
export type Carry = (from: SentNamespace, record: PlainRecord) => PlainRecord | undefined;
/** Counts something that doesn't arrive as it was. */
export type Report = (where: string, why: string) => void;

const SYSTEM = hex(SYSTEM_MOUNT);
const TOKEN_KIND = systemKind.token;
const PASSING: readonly number[] = [
  identityKind.waitingLogin,
  identityKind.client,
  identityKind.loginCode,
];
/** A namespace's own records that a copy contains. */
const COPIED: ReadonlySet<number> = new Set([
  ...Object.values(identityKind).filter((kind) => !PASSING.includes(kind)),
  systemKind.policy,
  systemKind.policyHistory,
  mountedKind.settingHistory,
  systemKind.mount,
  systemKind.ownMount,
  systemKind.tokenRole,
  systemKind.brokeredService,
]);
const DELETED: readonly number[] = [
  systemKind.deletedItem,
  systemKind.deletedSetting,
  systemKind.deletedGroupAlias,
];
const LEASE_KINDS: readonly number[] = [
  mountedKind.lease,
  mountedKind.stuckLease,
  mountedKind.waitingLease,
  mountedKind.awayServer,
];

/**
 * Carries everything of a namespace that moves, and cuts its ties to the namespaces that stay.
 * @param moving the ids of the namespaces that move, in hex.
 */
export function carryMoved(deps: ExportDeps, moving: ReadonlySet<string>, report: Report): Carry {
  const isOutside = (tie?: { readonly namespace: string }) =>
    tie !== undefined && !moving.has(tie.namespace);
  return ({ ref }, record) => {
    const { kind } = record;
    if (hex(record.mount) !== SYSTEM) {
      if (kind !== mountedKind.lease) return record;
      const { token, ...lease } = decodeRecord<LeaseRecord>(record.value);
      if (!isOutside(token)) return record;
      report(ref.path, 'leases of tokens that stay here: they move, and last until they expire');
      return { ...record, value: encodeRecord(lease) };
    }
    if (kind === systemKind.deletedItem && record.path[0] === 'namespace') {
      report(ref.path, 'deleted namespaces do not move: they are purged here');
      return undefined;
    }
    if (kind !== TOKEN_KIND) return record;
    const token = decodeRecord<TokenRecord>(record.value);
    const ties = (['parent', 'issuer', 'holder'] as const).filter((tie) => isOutside(token[tie]));
    if (ties.length === 0) return record;
    const { authenticator, clock } = deps.core;
    if (authenticator.findByHash(record.path[0] ?? '', ref, clock.wallMs()) === undefined) {
      // It has ended with its parent. It arrives as revoked, so that the other cluster revokes its leases.
      const ended = { ...token, parent: undefined, revoked: token.revoked ?? 'with-children' };
      return { ...record, value: encodeRecord(ended), expiresAtMs: 1 };
    }
    report(ref.path, 'tokens that a token or login outside has created: they move as orphans');
    const expiresAtMs = authenticator.endOf(token);
    const cut = Object.fromEntries(ties.map((tie) => [tie, undefined]));
    const value = encodeRecord({ ...token, ...cut, expiresAtMs });
    return { ...record, value, expiresAtMs: expiresAtMs === 0 ? record.expiresAtMs : expiresAtMs };
  };
}

/** Carries what two clusters can have at the same time: no tokens, no leases, and nothing that rotates accounts. */
export class Copy {
  readonly #deps: ExportDeps;
  readonly #report: Report;
  readonly #newIds = new Map<string, Uuid>();

  constructor(deps: ExportDeps, report: Report) {
    this.#deps = deps;
    this.#report = report;
  }

  isCopyable({ path, type }: Pick<MountRef, 'path' | 'type'>): boolean {
    return this.#deps.exported[type]?.isCopyable ?? path.startsWith('auth/');
  }

  /** The record of a mount's copy. An engine gets a new id. An auth method keeps its own, because aliases name it. */
  mountRecord(path: string, record: MountRecord): MountRecord {
    return { ...record, uuid: hex(this.#idOf(path, fromHex(record.uuid))) };
  }

  readonly carry: Carry = ({ ref, mounts }, record) => {
    const { kind } = record;
    const id = hex(record.mount);
    if (kind === mountedKind.savedSetting) return undefined;
    if (id === SYSTEM ? DELETED.includes(kind) : kind === mountedKind.deletedKey) return undefined;
    if (id === SYSTEM) return this.#own(ref, record);
    const mount = mounts.get(id);
    if (mount === undefined || !this.isCopyable(mount)) return undefined;
    const { uncopiedKinds = [] } = this.#deps.exported[mount.type] ?? {};
    if (!LEASE_KINDS.includes(kind) && !uncopiedKinds.includes(kind))
      return { ...record, mount: this.#idOf(mount.path, mount.uuid) };
    this.#report(`${ref.path}/${mount.path}`, this.#notCopied(mount.type, kind));
    return undefined;
  };

  #own(namespace: NamespaceRef, record: PlainRecord): PlainRecord | undefined {
    const { kind, path } = record;
    if (kind === systemKind.mount) {
      const [at, mount] = [path.join('/'), storedMounts.decode(record.value)];
      if (this.isCopyable({ path: at, type: mount.type }))
        return { ...record, value: encodeRecord(this.mountRecord(at, mount)) };
      this.#report(`${namespace.path}/${at}`, whyUncopied(this.#deps, mount.type));
      return undefined;
    }
    if (isCopiedOwn(kind, path)) return record;
    this.#report(namespace.path, this.#notCopied(undefined, kind));
    return undefined;
  }

  #notCopied(type: string | undefined, kind: number): string {
    return `records of the kind "${kindName(this.#deps.core, type, kind)}" are not part of a copy`;
  }

  #idOf(path: string, uuid: Uuid): Uuid {
    if (path.startsWith('auth/')) return uuid;
    const id =
      this.#newIds.get(hex(uuid)) ?? newMountId(this.#deps.core.random, isSealWrapped(uuid));
    this.#newIds.set(hex(uuid), id);
    return id;
  }
}

/** Whether a copy of a namespace contains this one of its own records. */
export function isCopiedOwn(kind: number, path: readonly string[]): boolean {
  return COPIED.has(kind) || (kind === systemKind.single && path[0] === 'password-policies');
}

export function whyUncopied({ exported }: ExportDeps, type: string): string {
  const { actsOutside = 'this engine manages accounts on other servers' } = exported[type] ?? {};
  return `${actsOutside}, which two clusters must not do; it only moves with its namespace`;
}
