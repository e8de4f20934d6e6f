import { StrongroomError } from '../../../lib/index.ts';
import { locationOfWaiting } from '../../identity/factors/waiting-login.ts';
import { type IdentityKind, identityArea, identityKind } from '../../identity/identity-records.ts';
import { authResponse } from '../../plugin/logins/auth-response.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { Plugin, RecordKind } from '../../plugin/plugin.ts';
import { pluginError } from '../../plugin/plugin-errors.ts';
import { grantRule } from '../../plugin/records/restore-rules.ts';
import type { TransactionRunner } from '../../storage/transaction-runner.ts';
import { ANY_BYTES } from '../../tenants/byte-rule.ts';
import type { Tenants } from '../../tenants/tenants.ts';
import { type FinishDeps, finishLogin } from '../../tokens/finish-login.ts';
import { factorImporters } from './factor-importers.ts';
import * as messages from './factor-messages.ts';
import { factorOperations } from './factor-operations.ts';
import { factorRuleOperations } from './factor-rule-operations.ts';
import { ownFactorOperations } from './own-factor-operations.ts';

export interface FactorDeps extends FinishDeps {
  readonly runner: Pick<TransactionRunner, 'run'>;
  readonly tenants: Pick<Tenants, 'writes'>;
}

/** The plug-in `mfa.*`, for one-time passwords as a second factor of logins. */
export function factorPlugin(deps: FactorDeps): Plugin {
  return {
    kind: 'system',
    type: 'mfa',
    about: 'One-time passwords as a second factor of logins.',
    forms: {
      putMethod: {
        title: 'MFA method',
        section: 'Access',
        common: ['name', { name: 'issuer', label: 'Name in authenticator apps' }],
      },
      putRule: {
        title: 'MFA requirement',
        section: 'Access',
        common: [
          { name: 'methodIds', label: 'MFA methods' },
          { name: 'accessors', label: 'Auth methods' },
          'groupIds',
          'entityIds',
        ],
      },
    },
    actions: [
      'generate',
      'adminGenerate',
      'adminDestroy',
      'offerOwn',
      'proveOwn',
      'removeOwn',
      'validate',
    ],
    operations: [
      ...factorOperations(),
      ...ownFactorOperations(),
      ...factorRuleOperations(),
      validate(deps),
    ],
    importers: factorImporters,
    records: {
      waitingLogin: droppedWhenEnded(identityKind.waitingLogin),
      offeredFactor: droppedWhenEnded(identityKind.offeredFactor),
    },
    errors: {
      'mfa.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
      'mfa.refused': { grpc: 'PERMISSION_DENIED', http: 403, retry: 'never' },
    },
  };
}

function droppedWhenEnded(number: IdentityKind): RecordKind {
  return {
    number,
    inRestore: { revocation: grantRule(['unfinished MFA step', 'identity/mfa']) },
    ended: ({ namespace, transact }, at) =>
      transact((storage) => storage.delete(identityArea(namespace, number), at)),
  };
}

const REFUSALS = {
  unknown: 'the pending login was not found or has expired: log in again',
  missing: 'a code is missing',
  wrong: 'the code is incorrect, or was already used',
  paused: 'too many incorrect codes; wait 15 minutes',
} as const;

function validate(deps: FactorDeps): Operation {
  return defineOperation({
    name: 'mfa.validate',
    summary: 'Exchanges a pending login and its second factor for a token',
    pathTemplate: 'sys/mfa/validate',
    capability: 'update',
    access: 'anonymous',
    request: messages.validateRequest,
    response: authResponse,
    run: {
      kind: 'node',
      at: 'leader',
      finishesLoginIn: ({ requestId }) => locationOfWaiting(requestId)?.namespace,
      async handle({ signal, nowMs }, { requestId, codes }) {
        const location = locationOfWaiting(requestId);
        const namespace = location && deps.namespaces.byUuid(location.namespace);
        // The token counts for the tenant. The bytes are never refused, because each wrong code must be counted.
        const checks = namespace && (await deps.tenants.writes.checksOf(namespace, ANY_BYTES));
        const outcome = await deps.runner.run(
          (storage) => finishLogin(deps, storage, { id: requestId, codes }, nowMs),
          { signal, checks },
        );
        if (outcome.kind !== 'done')
          throw new StrongroomError('node.internal', 'A transaction without an id was a retry');
        const { result, revision } = outcome;
        if (result.kind === 'let-in') return { ...result.answer, revision };
        const { why } = result;
        const details = { because: why };
        throw pluginError('mfa.refused', `Cannot log in: ${REFUSALS[why]}`, { details });
      },
    },
  });
}
