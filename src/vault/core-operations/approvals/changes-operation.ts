import { fromHex } from '../../../lib/index.ts';
import { requireUnlocked } from '../../namespaces/namespace-registry.ts';
import type { PendingChange } from '../../plugin/hooks/pending-change.ts';
import { messageOfJson } from '../../plugin/messages/message-json.ts';
import type { ReadContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import { type ApprovalDeps, finderIn } from './approval-deps.ts';
import { changesRequest, changesResponse } from './approval-messages.ts';
import { isApproverFor } from './approval-request.ts';
import { requireApprovalRequest } from './describe-request.ts';

/** This stays below the 4 MiB that gRPC clients accept by default. */
const RESPONSE_BYTES_MAX = 3 * 1024 * 1024;

/** The table is computed for each caller from the request that will run, so the requester can't forge it. */
export function changesOperation(deps: ApprovalDeps): Operation {
  return defineOperation({
    name: 'approval.getChanges',
    summary: 'Shows what a request would change, as far as the caller may read it',
    pathTemplate: 'sys/control-group/request',
    http: { alsoAt: ['sys/control-group/changes'] },
    capability: 'update',
    request: changesRequest,
    response: changesResponse,
    run: {
      kind: 'read',
      async handle(c, { accessor, values }) {
        const found = pendingRequest(deps, c, accessor);
        const changes: PendingChange[] = [];
        if (found === undefined) return { changes };
        let bytes = 0;
        for (const { changesOf } of deps.plugins())
          for await (const change of changesOf?.(c, { ...found, withValues: values }) ?? []) {
            bytes += Buffer.byteLength(JSON.stringify(change));
            if (bytes > RESPONSE_BYTES_MAX) return { changes, truncated: true };
            changes.push(change);
          }
        return { changes };
      },
    },
  });
}

function pendingRequest(deps: ApprovalDeps, c: ReadContext, accessor: string) {
  const { approval, home } = requireApprovalRequest(c, accessor);
  const operation = deps.operations().get(approval.operation);
  const namespace = deps.namespaces.byUuid(fromHex(approval.namespace));
  if (approval.payload === undefined || operation === undefined || namespace === undefined)
    return undefined;
  requireUnlocked(namespace);
  const { entityId } = c.caller.record;
  const person = entityId === undefined ? undefined : finderIn(deps, home)(entityId);
  const isApprover =
    person !== undefined && approval.factors.some((factor) => isApproverFor(factor, person));
  return {
    operation: operation.name,
    payload: messageOfJson(operation.request, JSON.parse(approval.payload)),
    namespace,
    isParticipant: isApprover || entityId === approval.asked.entityId,
  };
}
