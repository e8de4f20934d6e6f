import type { Uuid } from '../../../barrier/index.ts';
import { identityKind } from '../../../vault/identity/index.ts';
import { type NamespaceRef } from '../../../vault/index.ts';
import { NamespaceRecords } from '../../../vault/records/index.ts';
import type { StorageTransaction, StorageView } from '../../../vault/storage/index.ts';
import type { SigningKey } from './signing-key.ts';

/** Limit for the signing keys of a namespace, because each request for the public keys reads all of them. */
export const KEYS_MAX = 64;

/** The contents and audience of one kind of token. */
export interface TokenRole {
  readonly key: string;
  readonly clientId: string;
  /** Template for additional claims; "": none. */
  readonly template: string;
  readonly ttlMs: number;
}

interface IssuerRecord {
  /** The issuer's address, such as "https://vault.example:8200"; "": the cluster's own address. */
  readonly address: string;
}
const ONLY = ['issuer'] as const;

export const signingKeys = new NamespaceRecords<SigningKey>(identityKind.signingKey);
export const tokenRoles = new NamespaceRecords<TokenRole>(identityKind.tokenRole);
const issuers = new NamespaceRecords<IssuerRecord>(identityKind.issuer);

/** Stores a key, which expires when it is time to rotate it. */
export function putKey(
  storage: StorageTransaction,
  namespace: Uuid,
  name: string,
  key: SigningKey,
): void {
  signingKeys.write(storage, namespace, [name], key, key.rotatesAtMs);
}

export async function allKeys(
  storage: StorageView,
  namespace: Uuid,
): Promise<readonly SigningKey[]> {
  const keys: SigningKey[] = [];
  for await (const [key] of signingKeys.walk(storage, namespace)) keys.push(key);
  return keys;
}

/** The configured address; "": none. */
export function configuredAddress(storage: StorageView, namespace: Uuid): string {
  return issuers.read(storage, namespace, ONLY)?.address ?? '';
}

export function putAddress(storage: StorageTransaction, namespace: Uuid, address: string): void {
  issuers.write(storage, namespace, ONLY, { address });
}

/** The issuer named in a namespace's tokens, which is the address at which it publishes its keys. */
export function issuerAt(address: string, { path }: Pick<NamespaceRef, 'path'>): string {
  return `${address}/v1/${path === '' ? '' : `${path}/`}identity/oidc`;
}
