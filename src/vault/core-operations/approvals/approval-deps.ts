import type { Uuid } from '../../../barrier/index.ts';
import type { Payload } from '../../../lib/index.ts';
import type { ApprovedRun } from '../../contract/vault.ts';
import type { IdentitySource } from '../../identity/identity-source.ts';
import type { NamespaceRegistry } from '../../namespaces/namespace-registry.ts';
import type { CallContext } from '../../plugin/operations/contexts.ts';
import type { Operation } from '../../plugin/operations/define-operation.ts';
import type { Plugin } from '../../plugin/plugin.ts';
import type { RefusedQuestion } from '../../policy/refused-question.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';
import type { StorageAccess } from '../../storage/storage-access.ts';
import type { TransactionRunner } from '../../storage/transaction-runner.ts';
import type { Authenticator } from '../../tokens/authenticator.ts';
import type { FindPerson } from './approval-request.ts';
import type { StepListener } from './step-events.ts';

/** A parsed request, and the rights with which it runs. */
export interface RequestOnBehalf {
  readonly operation: Operation;
  readonly payload: Payload;
  readonly namespace: NamespaceRef;
  readonly approved: ApprovedRun;
}

/** The call that runs an approved request. */
export type Opener = Pick<CallContext, 'signal' | 'nowMs' | 'correlationId' | 'remoteAddress'>;

export interface ApprovalDeps {
  readonly plugins: () => readonly Plugin[];
  readonly operations: () => ReadonlyMap<string, Operation>;
  readonly namespaces: NamespaceRegistry;
  readonly authenticator: Authenticator;
  readonly identities: IdentitySource;
  readonly storage: StorageAccess;
  readonly runner: Pick<TransactionRunner, 'run'>;
  readonly outlet: StepListener;
  /** The request's fields as JSON for its approvers, with a salted hash in place of each secret. */
  readonly detailsOf: (operation: Operation, payload: Payload) => string;
  /** Returns why policies reject the request, or undefined if they allow it. @throws StrongroomError */
  readonly judge: (request: RequestOnBehalf, nowMs: number) => RefusedQuestion | undefined;
  /** Runs and audits an approved request like any other. @throws StrongroomError */
  readonly run: (request: RequestOnBehalf, by: Opener) => Promise<Payload>;
}

/** Finds people in the namespace whose policy requires the approvals. */
export function finderIn(
  { identities, namespaces }: Pick<ApprovalDeps, 'identities' | 'namespaces'>,
  uuid: Uuid,
): FindPerson {
  const namespace = namespaces.byUuid(uuid);
  return (entityId) => (namespace && identities.find(namespace, entityId)) || undefined;
}
