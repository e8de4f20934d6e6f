import { equalBytes, fromHex, hex, invalidRequest } from '../../lib/index.ts';
import { lifeTimesOf, lifeTimesOfTokens } from '../mounts/life-times.ts';
import { mountAt } from '../mounts/mount-at.ts';
import { read as readNamespace } from '../namespaces/stored-namespaces.ts';
import type { ImportContext, Importer } from '../plugin/hooks/importer.ts';
import { ROOT_POLICY_NAME } from '../policy/default-policies.ts';
import { checkPolicyName } from '../policy/policy-name.ts';
import { issuerOf } from '../records/mount-record.ts';
import { ROOT_NAMESPACE, systemArea, systemKind } from '../records/record-areas.ts';
import { TOKEN_DEPTH_MAX, type TokenRecord } from '../records/token-record.ts';
import { pathSegments } from '../storage/paths.ts';
import type { StorageView } from '../storage/storage.ts';
import type { Authenticator } from './authenticator.ts';
import { checkNetworks } from './bound-addresses.ts';
import { hasEndedEarly, isRevocationNoted } from './imported-revocations.ts';
import { storedUsers, USERS_METHOD } from './login-users.ts';
import { checkMeta } from './new-token.ts';
import {
  addToken,
  dropToken,
  locationOfAccessor,
  readToken,
  type TokenLocation,
} from './token-store.ts';
import { putToken } from './token-uses.ts';

/** The `subject` of a token whose proof the old vault has not stored. Its auth method then checks the token's metadata. */
export const IMPORTED_LOGIN = '{"imported":true}';

/** A token of another vault. Its name is its accessor. */
interface ImportedToken {
  readonly token: string;
  readonly parent?: string;
  /** The path of the auth method that issued it, such as "auth/approle"; absent for the token store. */
  readonly method?: string;
  readonly record: Omit<TokenRecord, 'accessor' | 'parent' | 'issuer'>;
}

/** Names an imported token without revealing it. */
export interface TokenName {
  /** The path of its namespace from the root. */
  readonly namespace: string;
  readonly accessor: string;
}

export function tokenImporter(authenticator: Authenticator): Importer<ImportedToken> {
  const locate = (token: string): TokenLocation => {
    const location = authenticator.locate(token);
    if (location === undefined) throw refused('it has a form that is not accepted here');
    return location;
  };
  return {
    // The source vault may have renewed the token since the last import. Its old expiry would end its children and leases.
    isAlwaysStored: true,
    exists({ storage, namespace }, accessor, { token }) {
      const here = readToken(storage, locate(token));
      // A token that an earlier run has removed stays stored until the leader deletes it.
      if (here !== undefined) return here.revoked === undefined || here.accessor !== accessor;
      return importedToken(storage, { namespace: namespace.path, accessor }) !== undefined;
    },
    isRevoked({ storage, namespace, nowMs }, accessor) {
      const location = importedToken(storage, { namespace: namespace.path, accessor });
      const record = location && readToken(storage, location);
      return record !== undefined && hasEndedEarly(record, nowMs);
    },
    isIncomplete: async ({ storage, namespace }, accessor) =>
      importedToken(storage, { namespace: namespace.path, accessor }) === undefined,
    put(c, accessor, { token, parent, method, record }) {
      const location = locate(token);
      if (!equalBytes(location.namespace, c.namespace.uuid))
        throw refused('its text names another namespace');
      const before = readToken(c.storage, location);
      check(record, before);
      const above = parent === undefined ? undefined : locate(parent);
      const stored: TokenRecord = {
        ...record,
        ...issuedBy(c, method, record),
        accessor,
        ...(above && { parent: { namespace: hex(above.namespace), hash: above.hash } }),
      };
      if (before !== undefined) dropToken(c.storage, location, before);
      addToken(c.storage, location, stored);
    },
    remove({ storage, namespace }, accessor) {
      const location = importedToken(storage, { namespace: namespace.path, accessor });
      const record = location && readToken(storage, location);
      if (location === undefined || record === undefined) return;
      putToken(storage, location.namespace, location.hash, { ...record, revoked: 'with-children' });
    },
  };
}

/** Finds a token that an import has stored; undefined if it isn't here. */
export function importedToken(
  storage: StorageView,
  { namespace: path, accessor }: TokenName,
): TokenLocation | undefined {
  const uuid = namespaceIdOf(storage, path);
  if (uuid === undefined || !storage.has(systemArea(uuid, systemKind.accessor), [accessor]))
    return undefined;
  return locationOfAccessor(storage, { uuid, path }, accessor);
}

/** Whether an imported token was revoked here. The items of a run come after their tokens, whose notes know it by then. */
export function isRevokedHere(storage: StorageView, { namespace, accessor }: TokenName): boolean {
  const uuid = namespaceIdOf(storage, namespace);
  return uuid !== undefined && isRevocationNoted(storage, uuid, accessor);
}

function namespaceIdOf(storage: StorageView, path: string): Uint8Array | undefined {
  const id = path === '' ? hex(ROOT_NAMESPACE) : readNamespace(storage, path.split('/'))?.uuid;
  return id === undefined ? undefined : fromHex(id);
}

function check(record: ImportedToken['record'], before: TokenRecord | undefined): void {
  const policies = [...record.policies, ...(before?.policies ?? [])];
  if (policies.some((name) => checkPolicyName(name, 'policies').toLowerCase() === ROOT_POLICY_NAME))
    throw refused('root tokens are never imported or replaced');
  if (record.depth > TOKEN_DEPTH_MAX)
    throw refused(`it has more than ${TOKEN_DEPTH_MAX} ancestors`);
  pathSegments(record.path, 'path');
  checkMeta(record.meta);
  checkNetworks(record.boundCidrs ?? []);
}

/** Ties a token to its auth method, whose maximum TTL limits its renewals. */
function issuedBy(
  { storage, namespace }: ImportContext,
  method: string | undefined,
  record: ImportedToken['record'],
): Pick<TokenRecord, 'issuer' | 'maxTtlMs'> {
  const mount = method === undefined ? undefined : mountAt(storage, namespace.uuid, method)?.mount;
  if (method !== undefined && mount === undefined) throw refused('its auth method is not here');
  const { maxMs } = mount ? lifeTimesOf(storage, mount) : lifeTimesOfTokens(storage, namespace);
  // A renewal never ends a token earlier than the old vault has promised.
  const maxTtlMs = Math.max(
    Math.min(record.maxTtlMs || maxMs, maxMs),
    record.expiresAtMs - record.createdAtMs,
  );
  if (mount === undefined) return { maxTtlMs };
  const issuer = issuerOf(namespace.uuid, mount);
  const name = record.meta['username']?.toLowerCase();
  if (mount.type !== USERS_METHOD || !name) return { maxTtlMs, issuer };
  // The import has created the user, so they are newer than their token.
  const user = storedUsers(storage, namespace.uuid, issuer.mount)(name);
  return { maxTtlMs, issuer: { ...issuer, userCreatedAtMs: user?.createdAtMs } };
}

function refused(why: string) {
  return invalidRequest(`Cannot import the token: ${why}`);
}
