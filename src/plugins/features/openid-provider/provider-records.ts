import { createHash } from 'node:crypto';
import type { Uuid } from '../../../barrier/index.ts';
import { identityKind } from '../../../vault/identity/index.ts';
import { grantRule, type NamespaceRef } from '../../../vault/index.ts';
import { type KnownIdentity, NamespaceRecords } from '../../../vault/records/index.ts';
import type { StorageTransaction, StorageView } from '../../../vault/storage/index.ts';

/** An OpenID Connect provider, with which applications log in their users (OpenID Connect Core 1.0). */
export interface Provider {
  /** The issuer's scheme, host and port; "": the cluster's own address. */
  readonly issuer: string;
  /** The applications that may use the provider; "*": all. */
  readonly allowedClientIds: readonly string[];
  readonly scopesSupported: readonly string[];
}

/** Claims that an application can request by one name. */
export interface Scope {
  readonly template: string;
  readonly description: string;
}

/** The people who may log in to an application. */
export interface Assignment {
  readonly entityIds: readonly string[];
  readonly groupIds: readonly string[];
}

export interface Application {
  readonly clientId: string;
  /** The application's secret; "" for a public client, such as a mobile app, which can't protect one. */
  readonly clientSecret: string;
  readonly clientType: 'confidential' | 'public';
  readonly key: string;
  readonly redirectUris: readonly string[];
  readonly assignments: readonly string[];
  readonly idTokenTtlMs: number;
  readonly accessTokenTtlMs: number;
}

/** An authorization code. The browser brings it to the application, which can exchange it for tokens once. */
export interface LoginCode {
  readonly provider: string;
  readonly clientId: string;
  readonly entityId: string;
  readonly redirectUri: string;
  readonly scopes: readonly string[];
  readonly nonce: string;
  /** SHA-256 of a secret of the application that started the login (RFC 7636); "": none. */
  readonly challenge: string;
  readonly authenticatedAtMs: number;
  readonly expiresAtMs: number;
}

/** Lifetime of an authorization code. RFC 6749 4.1.2 recommends at most 10 minutes. */
export const CODE_MS = 5 * 60_000;

export const applicationRecords = new NamespaceRecords<Application>(identityKind.application);
const clientIds = new NamespaceRecords<{ readonly name: string }>(identityKind.applicationId);
export const codes = new NamespaceRecords<LoginCode>(identityKind.loginCode);

export function putCode(
  storage: StorageTransaction,
  namespace: Uuid,
  text: string,
  code: LoginCode,
): void {
  codes.write(storage, namespace, [hashOf(text)], code, code.expiresAtMs);
}

/** Returns and deletes a code, because it can be used only once. */
export function takeCode(
  storage: StorageTransaction,
  namespace: Uuid,
  text: string,
  nowMs: number,
): LoginCode | undefined {
  const at = [hashOf(text)];
  const code = codes.read(storage, namespace, at);
  if (code === undefined) return undefined;
  codes.delete(storage, namespace, at);
  return code.expiresAtMs > nowMs ? code : undefined;
}

/** The name of the application with this client id. */
export function nameOfClient(
  storage: StorageView,
  namespace: Uuid,
  clientId: string,
): string | undefined {
  return clientId === '' ? undefined : clientIds.read(storage, namespace, [hashOf(clientId)])?.name;
}

export function putClientId(
  storage: StorageTransaction,
  namespace: Uuid,
  clientId: string,
  name: string,
): void {
  clientIds.write(storage, namespace, [hashOf(clientId)], { name });
}

export function dropClientId(storage: StorageTransaction, namespace: Uuid, clientId: string): void {
  clientIds.delete(storage, namespace, [hashOf(clientId)]);
}

export function isAssigned(
  { id, mergedIds, groups }: KnownIdentity,
  { entityIds, groupIds }: Assignment,
): boolean {
  return (
    [id, ...mergedIds].some((candidate) => entityIds.includes(candidate)) ||
    groups.some((group) => groupIds.includes(group.id))
  );
}

export function mayUse({ allowedClientIds }: Provider, clientId: string): boolean {
  return allowedClientIds.includes('*') || allowedClientIds.includes(clientId);
}

/** The issuer named in a provider's tokens, which is the address of its configuration. */
export function providerAt(
  address: string,
  { path }: Pick<NamespaceRef, 'path'>,
  name: string,
): string {
  return `${address}/v1/${path === '' ? '' : `${path}/`}identity/oidc/provider/${name}`;
}

/** Hashes a code. A plain hash reveals nothing, because the code is random. */
function hashOf(text: string): string {
  return createHash('sha256').update(text).digest('base64url');
}

export const applicationRule = grantRule<{ readonly clientId: string }>(
  ['OIDC client', 'identity/oidc/client/{name}'],
  ({ clientId }) => [{ kind: identityKind.applicationId, path: [hashOf(clientId)] }],
);
