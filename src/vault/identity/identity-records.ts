import type { Uuid } from '../../barrier/index.ts';
import { hex } from '../../lib/index.ts';
import type { MountRef } from '../records/mount-record.ts';
import type { RecordArea } from '../storage/storage.ts';
import { SYSTEM_MOUNT } from '../storage/system-record.ts';

/** Kinds of identity records, which are among the vault's own records. On disk: never renumber. */
export const identityKind = {
  /** Entities by id. A merged entity refers to the one that it was merged into. */
  entity: 30,
  /** Maps an entity's normalised name to its id. */
  entityName: 31,
  /** Maps an alias's id to the id of its entity. */
  alias: 32,
  /** Maps a mount and the hash of a name there to the id of an entity. Each name belongs to one entity. */
  aliasName: 33,
  group: 34,
  groupName: 35,
  /** Maps the id of a group's alias to the id of the group. */
  groupAlias: 36,
  /** Maps a mount and the hash of a group's name there to the id of the group. */
  groupAliasName: 37,
  /** The direct members of groups, keyed by group and entity. Also the index of their outer members. */
  member: 38,
  /** Second-factor methods, by id. */
  factorMethod: 39,
  /** All rules that require a second factor. They share one record, because they are few and each login checks them. */
  factorRules: 40,
  /** People's second-factor keys, keyed by method and entity. */
  factorSecret: 41,
  /** Logins that wait for their second factor, by the hash of their id. */
  waitingLogin: 42,
  /** Keys that sign identity tokens, by name. */
  signingKey: 43,
  /** Contents and audience of identity tokens, by role name. */
  tokenRole: 44,
  /** A single record with the issuer's address. */
  issuer: 45,
  /** Months of activity, by entity, or by the permissions of tokens without an identity. */
  client: 46,
  /** OpenID Connect providers, by name. */
  provider: 47,
  scope: 48,
  assignment: 49,
  application: 51,
  /** Maps the hash of a client id to the name of the application. */
  applicationId: 52,
  /** Authorization codes that browsers bring to applications, by hash. */
  loginCode: 53,
  /** Second-factor keys that become active once their owner has entered a code, keyed by method and entity. */
  offeredFactor: 54,
  /** The secrets that somebody has opened or marked, by their entity, or by the hash of a token without one. */
  bookmarks: 55,
  /** Maps the id of an agent's registration to the id of its entity. */
  agent: 56,
  /** Maps an agent's normalised name to the id of its entity. */
  agentName: 57,
  /** Trusted OAuth issuers by profile name. The next kind maps the hash of an issuer to that name. */
  oauthProfile: 58,
  oauthIssuer: 59,
} as const;
export type IdentityKind = (typeof identityKind)[keyof typeof identityKind];

/** The area of one kind of identity record. Each namespace has its own identities. */
export function identityArea(namespace: Uuid, kind: IdentityKind): RecordArea {
  return { namespace, mount: SYSTEM_MOUNT, kind };
}

/** The name of an entity at one auth method. */
export interface AliasRecord {
  readonly id: string;
  /** The alias's name, in the auth method's normalised spelling. */
  readonly name: string;
  readonly mount: AliasMount;
  /** Metadata that the auth method reported at the last login. */
  readonly metadata: Readonly<Record<string, string>>;
  /** Metadata that operators have set. */
  readonly customMetadata: Readonly<Record<string, string>>;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
  /** Entities to which the alias belonged before they were merged. */
  readonly mergedFrom?: readonly string[];
  /** The name is known not to be a misreading of other names. Absent in older records. */
  readonly isExact?: true;
  /** Somebody with another name has logged in, whom an earlier release would have given this alias. */
  readonly isShared?: true;
}

/** The auth method of an alias, as it was when the alias was created or last used. */
export interface AliasMount {
  /** The mount's id in hex, which is never reused. */
  readonly uuid: string;
  readonly type: string;
  readonly path: string;
  /** Identifies the mount for clients and policies. */
  readonly accessor: string;
}

/** A stand-in mount for tokens that are created directly for an entity, without an auth method. */
export const TOKEN_MOUNT: AliasMount = {
  uuid: 'token',
  type: 'token',
  path: 'auth/token',
  accessor: 'token_own',
};

export function aliasMountOf({ uuid, type, path, accessor = '' }: MountRef): AliasMount {
  return { uuid: hex(uuid), type, path, accessor };
}

export interface Membership {
  readonly group: string;
  /** Hex id of the mount whose logins report the membership; absent if people set it. */
  readonly mount?: string;
  /** Set with `mount`: the hash of the group's name there. The membership is valid while the group has that alias. */
  readonly name?: string;
  /** Set with `mount`: the id of the entity's alias, with which the membership is removed. Absent in older records. */
  readonly alias?: string;
}

/** Whether a membership was set by people, or reported for one of these aliases. */
export function isOfAlias(aliases: readonly AliasRecord[], { mount, alias }: Membership): boolean {
  return (
    mount === undefined ||
    aliases.some((record) => record.mount.uuid === mount && (alias ?? record.id) === record.id)
  );
}

/** A person or program, with all its auth methods. */
export interface EntityRecord {
  readonly id: string;
  readonly name: string;
  readonly policies: readonly string[];
  readonly metadata: Readonly<Record<string, string>>;
  readonly disabled: boolean;
  readonly aliases: readonly AliasRecord[];
  /** Direct memberships. A deleted group stays listed until the record is next written. */
  readonly groups: readonly Membership[];
  /** Entities that were merged into this one. */
  readonly mergedIds: readonly string[];
  /** Set if the entity is registered as an agent. */
  readonly agent?: AiAgentRecord;
  /** When the entity was last unregistered as an agent. Its older tokens are refused: their ceiling is gone. */
  readonly agentUntilMs?: number;
  /** The `agentUntilMs` after which the entity was released. A later deletion stops it again, in any release. */
  readonly releasedFromMs?: number | undefined;
  /** Whether it came from the snapshot of another vault. */
  readonly isImported?: boolean;
  /** An administrator has written the entity or its alias. Absent in older records. */
  readonly isManaged?: true;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
}

/** Whether an agent's registration was deleted, and the entity was neither registered again nor released. */
export function isStoppedAgent({ agent, agentUntilMs, releasedFromMs }: EntityRecord): boolean {
  return agentUntilMs !== undefined && agent === undefined && releasedFromMs !== agentUntilMs;
}

/** Whether an entity's logins and tokens are refused. */
export function isBlocked(entity: EntityRecord): boolean {
  return entity.disabled || isStoppedAgent(entity);
}

/** An agent's registration. It is part of the entity, so it needs no further lookup, and both end together. */
export interface AiAgentRecord {
  readonly id: string;
  readonly displayName: string;
  readonly description: string;
  readonly owner: string;
  /** The policies that limit the agent, without the default ones. */
  readonly ceilingPolicies: readonly string[];
  readonly noDefaultCeilingPolicy: boolean;
  readonly optionalAuthorizationDetails: boolean;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
}

/** The record that remains of an entity that was merged into another. */
export interface MergedEntity {
  readonly mergedInto: string;
}

export interface GroupAlias {
  readonly id: string;
  /** The group's name at the auth method. */
  readonly name: string;
  readonly mount: AliasMount;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
}

export interface GroupRecord {
  readonly id: string;
  readonly name: string;
  /** Members of an external group follow what its auth method reports at each login. */
  readonly type: 'internal' | 'external';
  readonly policies: readonly string[];
  readonly metadata: Readonly<Record<string, string>>;
  /** Groups whose members also belong to this one. */
  readonly memberGroups: readonly string[];
  /** The reverse: groups to which members of this one also belong. */
  readonly parents: readonly string[];
  /** Members that belong to a namespace above. They stay listed when they are deleted or merged there. */
  readonly outerEntities?: readonly string[];
  readonly outerGroups?: readonly string[];
  readonly alias?: GroupAlias;
  /** How often the group has been changed. */
  readonly changes: number;
  /** Whether it came from the snapshot of another vault. */
  readonly isImported?: boolean;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
}
