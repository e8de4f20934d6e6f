import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import { notPossible, requireState } from './approvable-request.ts';
import { type ApprovalDeps, finderIn } from './approval-deps.ts';
import { applyResponse, one } from './approval-messages.ts';
import { currentState } from './approval-request.ts';
import { requireApprovalRequest } from './describe-request.ts';
import { notValid, openApproved } from './open-approved.ts';

/**
 * Runs an approved write without the request's one-time token. Only the token that submitted it may do that, because
 * another token of the same person, such as an agent's, may have fewer rights.
 */
export function applyOperation(deps: ApprovalDeps): Operation {
  return defineOperation({
    name: 'approval.apply',
    summary: 'Runs an approved write that this token has submitted',
    pathTemplate: 'sys/control-group/apply',
    // Policies are checked for the approved operation instead.
    capability: 'none',
    repeat: 'never',
    makesNew: true,
    request: one,
    response: applyResponse,
    run: {
      kind: 'procedure',
      async handle(c, { accessor }) {
        const { namespace, caller, nowMs } = c;
        const { result } = await c.transact((storage) =>
          requireApprovalRequest({ storage, namespace, caller, nowMs }, accessor),
        );
        const { approval, home } = result;
        if (approval.token.hash !== caller.hash) throw needsToken('another login has submitted it');
        const declared = deps.operations().get(approval.operation);
        if (declared?.effect === 'read' && declared.capability === 'read')
          throw needsToken('it is a read');
        const state = currentState(approval, finderIn(deps, home), nowMs);
        requireState('approval', 'apply the request', state, 'approved');
        const { payload } = approval;
        if (payload === undefined) throw notValid();
        const found = { approval: { ...approval, payload }, accessor, home };
        const { operation, request, body } = await openApproved(deps, c, found);
        // The approved write has its own transaction. This one gives the response a revision that includes it.
        await c.transact(() => undefined);
        return { operation, request, body };
      },
    },
  });
}

function needsToken(why: string) {
  return notPossible('approval', 'apply the request', `${why}, so open it with its one-time token`);
}
