import { invalidRequest, StrongroomError } from '../../../lib/index.ts';
import { durationInWords } from '../../consents/words.ts';
import { lifeTimesOfTokens } from '../../mounts/life-times.ts';
import { relativePath } from '../../namespaces/namespace-registry.ts';
import { authResponse } from '../../plugin/logins/auth-response.ts';
import type { MessageOf } from '../../plugin/messages/message.ts';
import { absentPolicies } from '../../plugin/operations/absent-policies.ts';
import type { ReadContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import { ROOT_POLICY_NAME } from '../../policy/default-policies.ts';
import type { Caller } from '../../records/caller.ts';
import type { TokenRecord } from '../../records/token-record.ts';
import type { StorageTransaction, StorageView } from '../../storage/storage.ts';
import { permissionDenied } from '../authenticator.ts';
import { countClient } from '../client-records.ts';
import { describedToken, endOfParent } from '../describe-token.ts';
import { locationOf, type TokenDeps } from '../find-token.ts';
import {
  createPath,
  decideToken,
  latestExpiryOf,
  outlivesCreator,
  tokenText,
} from '../new-token.ts';
import { identityOfNewToken } from '../new-token-identity.ts';
import * as messages from '../token-messages.ts';
import { tokenRoles } from '../token-role.ts';
import { addToken, limitsOfRoot, readToken, rootTokenEffect } from '../token-store.ts';

/** The warning for a token with a chosen id. */
const GUESSED = 'Anyone who guesses this token can use it: for development only';

export function createOperation(deps: TokenDeps): Operation {
  return defineOperation({
    name: 'token.create',
    summary: 'Creates a token as a child of the calling one',
    pathTemplate: 'auth/token/create',
    policyPath: createPath,
    // A request with a role has no other path, because the role limits what can be created.
    alsoAt: ({ role, noParent, asOrphan }) =>
      role === '' && (noParent || asOrphan)
        ? ['auth/token/create', 'auth/token/create-orphan']
        : [],
    alsoInPath: ['role', 'asOrphan'],
    capability: 'update',
    addsData: true,
    requestsSudo: (request) => outlivesCreator(request) || request.id !== '',
    request: messages.createRequest,
    response: authResponse,
    consent(context, request) {
      if (!context.caller.acl.isRoot) return undefined;
      const { record } = decide(context, request).decided;
      if (!record.policies.includes(ROOT_POLICY_NAME)) return undefined;
      const life =
        record.creationTtlMs === 0
          ? 'never expires'
          : `is valid for ${record.creationTtlMs / 1000} s${record.renewable ? ', and can be renewed' : ''}`;
      return {
        effects: [rootTokenEffect(record)],
        terms: {
          grant: `The requester gets a root token${record.parent === undefined ? ' without a parent' : ''}.`,
          lifetime: lifetimeInWords(record),
        },
        consequence: `The requester gets a new root token, which reads and changes every secret. It ${life}.`,
        facts: { limits: limitsOfRoot(record) },
      };
    },
    run: {
      kind: 'write',
      handle(context, request) {
        const { caller, namespace, nowMs, random } = context;
        const { hasSudo, role, decided } = decide(context, request);
        const { warnings } = decided;
        const { record, identity } = identityOfNewToken(
          context,
          role,
          request.entityAlias,
          decided.record,
        );
        const isBatch = record.type === 'batch';
        const token = isBatch
          ? deps.authenticator.sealBatch(random, namespace, record)
          : tokenText(request.id, {
              hasSudo,
              namespace,
              newToken: () => deps.authenticator.newToken(random, namespace),
            });
        const location = { namespace: namespace.uuid, hash: deps.authenticator.hash(token) };
        if (request.id !== '' && readToken(context.storage, location) !== undefined)
          throw idInUse();
        // This read causes a conflict if the parent is revoked at the same time.
        if (record.parent !== undefined) requireAlive(context.storage, caller);
        if (!isBatch) addToken(context.storage, location, record);
        countClient(context.storage, namespace.uuid, record, nowMs);
        const absent = absentPolicies(context.storage, namespace, record.policies);
        const endsAtMs = deps.authenticator.endOf(record);
        const early = request.ttlMs > 0 ? endOfParent(record, endsAtMs, nowMs) : [];
        return {
          ...describedToken(
            record,
            endsAtMs,
            nowMs,
            record.entityId === undefined ? undefined : identity,
          ),
          token,
          warnings: [...warnings, ...(request.id === '' ? [] : [GUESSED]), ...early, ...absent],
        };
      },
    },
  });
}

function decide(context: ReadContext, request: MessageOf<typeof messages.createRequest>) {
  const { caller, namespace, nowMs, random } = context;
  const hasSudo = mayWithSudo(context, createPath(request));
  const role = request.role === '' ? undefined : tokenRoles.require(context, request.role);
  const decided = decideToken({
    request,
    role,
    caller,
    namespace,
    hasSudo,
    lifeTimes: lifeTimesOfTokens(context.storage, namespace),
    nowMs,
    random,
  });
  return { hasSudo, role, decided };
}

function lifetimeInWords(record: TokenRecord): string {
  // A role can get a period later, which lifts every maximum but the explicit one.
  const longestMs =
    record.role !== undefined && record.renewable
      ? record.explicitMaxTtlMs || Infinity
      : latestExpiryOf(record) - record.createdAtMs;
  if (longestMs === Infinity)
    return `It ${record.renewable ? 'can be renewed' : 'is valid'} FOR EVER, until it is revoked.`;
  const renewals = record.renewable ? ', including renewals' : ', and cannot be renewed';
  return `It is valid for at most ${durationInWords(longestMs)}${renewals}.`;
}

function idInUse(): StrongroomError {
  return invalidRequest('Cannot create the token: its id is in use');
}

function requireAlive(storage: StorageView | StorageTransaction, caller: Caller): void {
  const record = readToken(storage, locationOf(caller));
  if (record === undefined || record.revoked !== undefined) throw permissionDenied('bad-token');
}

function mayWithSudo(context: ReadContext, path: string): boolean {
  const { caller, namespace, wrapMs } = context;
  if (caller.acl.isRoot) return true;
  const below = relativePath(caller.namespace, namespace);
  const full = below === undefined || below === '' ? path : `${below}/${path}`;
  return caller.acl.allows({
    path: full,
    capability: 'update',
    sudo: true,
    wrapMs,
    isUse: true,
    parameters: () => ({}),
  });
}
