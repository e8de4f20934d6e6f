import { createHash } from 'node:crypto';
import { MountRecords, pluginError, type ReadsMount } from '../../../vault/index.ts';
import { recordNames } from '../common-fields.ts';

/** On disk: never renumber. The paths of roles, credentials, objects and the index begin with the scope. */
export const kinds = {
  config: 1,
  ca: 2,
  listener: 3,
  scope: 4,
  role: 5,
  credential: 6,
  revocation: 7,
  object: 8,
  index: 9,
  ended: 10,
} as const;

export const CONFIG = 'config';

/** A CA whose key the mount has. */
export interface GeneratedCa {
  readonly certificate: string;
  /** PKCS#8 in base64. */
  readonly privateKey: string;
}

/** A CA of clients. Scope and role are each fixed, or a part of the client's subject. */
interface ImportedCa {
  readonly certificate: string;
  readonly scopeName: string;
  readonly scopeField: string;
  readonly roleName: string;
  readonly roleField: string;
}

export type Ca = GeneratedCa | ImportedCa;

interface ServerSettings {
  readonly serverHostnames: readonly string[];
  readonly serverIps: readonly string[];
  readonly tlsMinVersion: string;
}

export interface Config extends ServerSettings {
  readonly listenAddrs: readonly string[];
  readonly tlsCaKeyType: string;
  readonly tlsCaKeyBits: number;
  readonly defaultTlsClientKeyType: string;
  readonly defaultTlsClientKeyBits: number;
  readonly defaultTlsClientTtlMs: number;
  /** The default CA, which Vault calls the legacy CA. */
  readonly ca: GeneratedCa;
}

export interface Listener extends ServerSettings {
  readonly ca: string;
  readonly address: string;
  readonly additionalClientCas: readonly string[];
  readonly alsoUseLegacyCa: boolean;
  readonly tlsMaxVersion: string;
}

interface Scope {
  readonly createdAtMs: number;
  readonly uniqueNames?: boolean | undefined;
}

export interface Role {
  /** The flags that are set, such as "operationGet". */
  readonly operations: readonly string[];
  /** Whether Import may replace an object. A stored `replaceExisting` doesn't count, because it was set unasked. */
  readonly mayReplace?: true;
  readonly ca: string;
  readonly tlsClientKeyType: string;
  readonly tlsClientKeyBits: number;
  readonly tlsClientTtlMs: number;
}

/** An issued certificate, at scope, role and serial number. A revocation deletes it. */
export interface Credential {
  readonly certificate: string;
  readonly caCertificate: string;
  readonly createdAtMs: number;
  readonly expiresAtMs: number;
}

/** The revocation of a certificate from an imported CA, at the id of that CA's key and the serial number. */
export interface Revocation {
  readonly atMs: number;
}

/** A managed object, at scope and `objectName`. Attributes and content are TTLV in base64. */
export interface StoredObject {
  readonly attributes: string;
  /** Absent once the object is destroyed. */
  readonly content?: string | undefined;
  /** The last event, which 0.2.1 reports if it restores a snapshot. */
  readonly event?:
    | { readonly kind: 'created' | 'revoked' | 'destroyed'; readonly atMs: number }
    | undefined;
}

export const configs = new MountRecords<Config>(kinds.config);
export const cas = new MountRecords<Ca>(kinds.ca);
export const listeners = new MountRecords<Listener>(kinds.listener);
export const scopes = new MountRecords<Scope>(kinds.scope);
export const roles = new MountRecords<Role>(kinds.role);
export const credentials = new MountRecords<Credential>(kinds.credential);
export const revocations = new MountRecords<Revocation>(kinds.revocation);
/** When a credential, or all of a role or scope, were last revoked. It keeps another state from carrying them back. */
export const endings = new MountRecords<Revocation>(kinds.ended);
export const objects = new MountRecords<StoredObject>(kinds.object);

/** An object's name in paths. It is its id, unless an imported id is unfit for paths or looks like such a hash. */
export function objectName(id: string): string {
  if (recordNames.isName(id) && !/^(@@|\.+$)/.test(id)) return id;
  return `@@${createHash('sha256').update(id).digest('hex')}`;
}

/** Reads a record whose path a caller has chosen, and which may therefore be invalid. */
export function find<Stored extends object>(
  records: MountRecords<Stored>,
  c: ReadsMount,
  ...path: readonly string[]
): Stored | undefined {
  return path.every((name) => recordNames.isName(name)) ? records.read(c, ...path) : undefined;
}

export function missing(what: string, why = 'it does not exist'): never {
  throw pluginError('kmip.not-found', `Cannot find the ${what}: ${why}`);
}

export const missingConfig = () => missing('configuration', 'write "config" of the mount first');

export function requireConfig(c: ReadsMount): Config {
  return configs.read(c, CONFIG) ?? missingConfig();
}

export function requireScope(c: ReadsMount, scope: string): Scope {
  return find(scopes, c, scope) ?? missing('scope');
}

export function requireRole(c: ReadsMount, scope: string, role: string): Role {
  return find(roles, c, scope, role) ?? missing('role');
}
