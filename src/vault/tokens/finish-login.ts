import type { Random } from '../../lib/index.ts';
import { activePerson } from '../identity/active-person.ts';
import { readEntity } from '../identity/entities.ts';
import { submitFactor } from '../identity/factors/submit-factor.ts';
import {
  dropWaiting,
  locationOfWaiting,
  readWaiting,
  type WantedFactor,
} from '../identity/factors/waiting-login.ts';
import { readGroup } from '../identity/groups.ts';
import { isBlocked } from '../identity/identity-records.ts';
import { identityOf } from '../identity/known-identity.ts';
import type { MountTable } from '../mounts/mount-table.ts';
import type { NamespaceRegistry } from '../namespaces/namespace-registry.ts';
import type { FactorContext } from '../plugin/logins/proof.ts';
import type { TokenGrant } from '../plugin/logins/token-grant.ts';
import type { Operation } from '../plugin/operations/define-operation.ts';
import { MountStorage } from '../storage/mount-storage.ts';
import type { StorageTransaction } from '../storage/storage.ts';
import type { Authenticator } from './authenticator.ts';
import { type IssuedToken, makeLoginToken } from './issue-token.ts';

export interface FinishDeps {
  readonly authenticator: Authenticator;
  readonly namespaces: NamespaceRegistry;
  readonly mounts: MountTable;
  readonly random: Random;
  operations(): ReadonlyMap<string, Operation>;
}

export type FinishedLogin =
  | { readonly kind: 'let-in'; readonly answer: IssuedToken }
  | { readonly kind: 'refused'; readonly why: 'unknown' | 'missing' | 'wrong' | 'paused' };

/**
 * Issues the token of a login that waited for its second factor. A refusal is returned instead of thrown, because the
 * failed attempt must be committed.
 * @param codes by the id or the name of their method.
 */
export function finishLogin(
  deps: FinishDeps,
  storage: StorageTransaction,
  request: { readonly id: string; readonly codes: Readonly<Record<string, string>> },
  nowMs: number,
): FinishedLogin {
  const location = locationOfWaiting(request.id);
  const namespace = location === undefined ? undefined : deps.namespaces.byUuid(location.namespace);
  if (location === undefined || namespace === undefined) return refused('unknown');
  const login = readWaiting<TokenGrant>(storage, location);
  if (login === undefined || login.expiresAtMs <= nowMs) return refused('unknown');
  const { path, uuid, type } = login.mount;
  const mount = deps.mounts.isThere(namespace, path, uuid)
    ? deps.mounts.find(namespace, path, type)
    : undefined;
  const entity = readEntity(storage, namespace.uuid, login.entityId);
  // Mounts and entities may have changed while the person looked for their phone.
  if (mount === undefined || entity === undefined || isBlocked(entity)) return refused('unknown');
  const proven = new Set<string>();
  for (const factor of login.wanted) {
    const input = codeFor(factor, request.codes);
    if (input === undefined) return refused('missing');
    // Several rules may name one method, whose code works only once.
    if (proven.has(input.method)) continue;
    const verdict = submitFactor(storage, {
      namespace: namespace.uuid,
      entity: entity.id,
      nowMs,
      ...input,
    });
    if (verdict !== 'right') return refused(verdict);
    proven.add(input.method);
  }
  // Each login issues only one token, so the same code can't be used for another.
  dropWaiting(storage, location);
  const { deferred } = login.grant;
  if (deferred !== undefined) {
    const context: FactorContext = {
      storage: new MountStorage(storage, mount.area(0)),
      mount,
      nowMs,
      activePerson: (home, id) => activePerson(storage, home, id),
    };
    const isApplied = [...deps.operations().values()].some(
      ({ engine, run }) =>
        engine === type && run.kind === 'login' && run.afterFactor?.(context, deferred),
    );
    if (!isApplied) return refused('unknown');
  }
  const identity = identityOf(entity, (id) => readGroup(storage, namespace.uuid, id));
  const issuer = { ...deps, namespace, mount, nowMs };
  return { kind: 'let-in', answer: makeLoginToken(storage, issuer, login.grant, identity) };
}

function codeFor(
  { methods }: WantedFactor,
  codes: Readonly<Record<string, string>>,
): { readonly method: string; readonly code: string } | undefined {
  for (const { id, name } of methods) {
    const code = codes[id] ?? codes[name];
    if (code !== undefined) return { method: id, code };
  }
  return undefined;
}

function refused(why: Extract<FinishedLogin, { kind: 'refused' }>['why']): FinishedLogin {
  return { kind: 'refused', why };
}
