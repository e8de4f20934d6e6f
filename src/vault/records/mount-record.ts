import type { Uuid } from '../../barrier/index.ts';
import { type Cancellation, hex } from '../../lib/index.ts';
import { closedEgress, type Egress } from '../egress/egress.ts';
import type { RecordArea, StorageView } from '../storage/storage.ts';
import type { ManagedKey } from './managed-key.ts';
import { NamespaceRecords } from './namespace-records.ts';
import { systemKind } from './record-areas.ts';

/** Settings of a mount that differ from the vault's defaults. */
export interface MountTuning {
  /** The lifetime of the mount's tokens and leases if the request doesn't set one. */
  readonly defaultTtlMs?: number;
  /** Longest lifetime, including all renewals. */
  readonly maxTtlMs?: number;
  /** `unauth`: unauthenticated clients can see the mount, so that they can choose it to log in. */
  readonly listingVisibility?: string;
  /** For an auth method: `service` or `batch` tokens. */
  readonly tokenType?: string;
  /** For an auth method: failed logins until a name is locked out. */
  readonly lockoutFailures?: number;
  /** How long a name stays locked out. */
  readonly lockoutMs?: number;
  /** Failed logins are forgotten after this time without another one. */
  readonly lockoutForgottenMs?: number;
  /** Turns the lockout off. */
  readonly lockoutOff?: boolean;
  /** Lists that clients of Vault's API set and read back, by field name. */
  readonly lists?: Readonly<Record<string, readonly string[]>>;
}

export interface TuningInForce extends MountTuning {
  /** The longest lifetime in the tenant's profile, which no setting of the mount or its roles lifts. */
  readonly ceilingMs?: number;
}

/** The external plug-in that serves a mount. */
export interface ExternalRef {
  readonly name: string;
  /** Such as "v1.2.0"; "" if it was registered without one. */
  readonly version: string;
  /** The paths below the mount that need no token, as the plug-in last reported them. */
  readonly openPaths?: readonly string[];
}

/** Whether a path matches one of a plug-in's patterns, where "+" is one segment and a final "*" is any rest. */
export function isAmongPaths(patterns: readonly string[], path: string): boolean {
  const segments = path.split('/');
  return patterns.some((pattern) => {
    const isPrefix = pattern.endsWith('*');
    const filled = (isPrefix ? pattern.slice(0, -1) : pattern)
      .split('/')
      .map((part, at) => (part === '+' ? (segments[at] ?? part) : part))
      .join('/');
    return isPrefix ? path.startsWith(filled) : path === filled;
  });
}

/** A mount as it is stored, under its path. */
export interface MountRecord {
  /** The mount's id in hex. */
  readonly uuid: string;
  readonly type: string;
  readonly description: string;
  readonly options: Readonly<Record<string, string>>;
  readonly createdAtMs: number;
  readonly tuning?: MountTuning;
  /** For a copy from a backup: the id of its original, and the time of the backup. */
  readonly restoredFrom?: string;
  /** The mount's previous path, if it was moved. */
  readonly movedFrom?: string;
  /** The type in the accessor of an imported auth method, if the old vault had another name for it. */
  readonly accessorType?: string;
  /** Vault's older name of the type, if the mount was created with that. Terraform replaces a mount whose type differs. */
  readonly typeAlias?: string | undefined;
  /** Flags of an imported mount that have no effect here, such as "local". They are shown for the same reason. */
  readonly inertFlags?: readonly string[] | undefined;
  readonly plugin?: ExternalRef;
  /** Changes with each undelete. Tokens of another incarnation are refused. */
  readonly incarnation?: string;
  /** Set if the migration could not read the mount's roles. Those without a mark then have the meaning of 0.2.0. */
  readonly hasRolesOf020?: true;
}

/** The mounts of a namespace, by the segments of their paths. */
export const storedMounts = new NamespaceRecords<MountRecord>(systemKind.mount);

/** A mount that a request was routed to. */
export interface MountRef {
  readonly uuid: Uuid;
  readonly path: string;
  readonly type: string;
  /** Identifies the mount in identities, even after a move. Absent for the vault's own records. */
  readonly accessor?: string;
  readonly options: Readonly<Record<string, string>>;
  readonly tuning?: TuningInForce;
  readonly plugin?: ExternalRef | undefined;
  readonly incarnation?: string | undefined;
  readonly hasRolesOf020?: true | undefined;
  /** The mount's only way to other servers, and to the node's identities, HSM keys and programs. */
  readonly egress: Egress;
  /** Finds an HSM key that the mount may use, by name or id. Only for engines that declare managed keys. */
  managedKey?(storage: Pick<StorageView, 'get'>, named: string, signal?: Cancellation): ManagedKey;
  /** The area of one kind of the engine's records. */
  area(kind: number): RecordArea;
}

/** The mount that contains a path. */
export interface MountOfPath {
  readonly mount: string;
  readonly type: string;
  /** For an external plug-in: its name, and whether it serves this path without a token. */
  readonly external?: { readonly name: string; readonly isOpen: boolean };
}

const AUTH = /^auth\//;

/** A mount as storage has it. Before its plug-in runs, `EgressSource.open` gives it its way out. */
export function mountRef(namespace: Uuid, path: string, record: MountRecord): MountRef {
  const uuid = new Uint8Array(Buffer.from(record.uuid, 'hex'));
  const areas: RecordArea[] = [];
  return {
    uuid,
    path,
    type: record.type,
    accessor: accessorOf(path, record),
    options: record.options,
    tuning: record.tuning ?? {},
    plugin: record.plugin,
    incarnation: record.incarnation,
    hasRolesOf020: record.hasRolesOf020,
    egress: closedEgress.of(namespace),
    area(kind) {
      areas[kind] ??= { namespace, mount: uuid, kind, owner: { type: record.type, path } };
      return areas[kind];
    },
  };
}

/** Whether an accessor belongs to the mount with this id, given in hex. */
export function isAccessorOf(accessor: string, uuid: string): boolean {
  return accessor.endsWith(`_${uuid.slice(0, 8)}`);
}

export function accessorOf(path: string, { type, accessorType = type, uuid }: MountRecord): string {
  return `${AUTH.test(path) ? 'auth_' : ''}${accessorType}_${uuid.slice(0, 8)}`;
}

/** Names an auth method in the tokens that it issues. */
export function issuerOf(namespace: Uuid, { path, uuid, incarnation }: MountRef) {
  const issuer = { namespace: hex(namespace), path, mount: hex(uuid) };
  return incarnation === undefined ? issuer : { ...issuer, incarnation };
}

/** Identifies the tokens that an auth method has issued since its last undelete. @param mount its id in hex */
export function issuerId(mount: string, incarnation = ''): string {
  return mount + incarnation;
}
