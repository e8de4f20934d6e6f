import { hex, invalidRequest, type Payload } from '../../../lib/index.ts';
import { checkMessage } from '../../plugin/messages/message.ts';
import { messageJson, messageOfJson } from '../../plugin/messages/message-json.ts';
import type { WriteContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { Controlled, Factor, IsApproved } from '../../policy/policy-rule.ts';
import type { RefusedQuestion } from '../../policy/refused-question.ts';
import { isOfTerraform } from '../../records/terraform-run.ts';
import { permissionDenied } from '../../tokens/authenticator.ts';
import { notPossible, participantOf } from './approvable-request.ts';
import { waitMsMax } from './approval-config.ts';
import type { ApprovalDeps } from './approval-deps.ts';
import { noteStep } from './approval-events.ts';
import * as messages from './approval-messages.ts';
import { type ApprovalRequest, newRequestToken, writeApprovalRequest } from './approval-request.ts';

const TYPE = 'approval';
const WAIT_DEFAULT_MS = 24 * 3_600_000;

export function askOperation(deps: ApprovalDeps): Operation {
  return defineOperation({
    name: 'approval.ask',
    summary: 'Submits a request for approval, with a reason',
    pathTemplate: 'sys/control-group/ask',
    // Policies are checked for the requested operation instead.
    capability: 'none',
    addsData: true,
    request: messages.askRequest,
    response: messages.askResponse,
    run: {
      kind: 'write',
      handle(c, request) {
        const { storage, caller, namespace, nowMs } = c;
        const person = participantOf(TYPE, caller, nowMs);
        const operation = deps.operations().get(request.operation);
        if (operation === undefined || operation.streams !== undefined)
          throw invalidRequest('Cannot request approval: no such operation');
        const payload = checkMessage(
          operation.request,
          messageOfJson(operation.request, jsonOf(request.request)),
        );
        const { refusals, factors, rules } = requiredApprovals(deps, c, operation, payload);
        const [refused] = refusals;
        if (refused === undefined)
          throw notPossible(
            TYPE,
            'request approval',
            'it needs no approval; send the request directly',
          );
        if (request.form !== '' && isOfTerraform(c.caller.record))
          throw notPossible(
            TYPE,
            'request approval',
            'Terraform would report the waiting request as done. Make it with the command line',
          );
        const controls = [...refusals.map(({ grant }) => grant?.controlled), ...rules];
        const reason = request.reason.trim();
        if (controls.some((control) => control?.needsReason === true) && reason === '')
          throw notPossible(TYPE, 'request approval', 'the policy requires a reason');
        const ttlMs = Math.min(
          ...controls.map((control) => control?.ttlMs || WAIT_DEFAULT_MS),
          waitMsMax(storage),
        );
        const { record, hash, namespace: home } = caller;
        const { token, accessor } = newRequestToken(() =>
          deps.authenticator.newToken(c.random, home),
        );
        const stored: ApprovalRequest = {
          operation: operation.name,
          namespace: hex(namespace.uuid),
          path: refused.path,
          capability: refused.capability,
          details: deps.detailsOf(operation, payload),
          payload: JSON.stringify(messageJson(payload)),
          form: request.form,
          reason,
          asked: person,
          token: { hash, ...(record.type === 'batch' ? { batch: record } : {}) },
          factors,
          revision: storage.revision,
          endsAtMs: nowMs + ttlMs,
          approved: [],
        };
        writeApprovalRequest(storage, home.uuid, accessor, stored, stored.endsAtMs);
        noteStep(storage, home.uuid, 'requested', accessor, stored, nowMs);
        return { token, accessor, ttlMs, createdAtMs: nowMs, path: refused.path };
      },
    },
  });
}

/**
 * Collects the approvals for all paths of a request. Policies report only the first obstacle, so they are checked again
 * as if it had been approved. @throws StrongroomError `auth.permission-denied` if no approval would help.
 */
function requiredApprovals(
  deps: ApprovalDeps,
  { caller, namespace, nowMs }: WriteContext,
  operation: Operation,
  payload: Payload,
) {
  const refusals: RefusedQuestion[] = [];
  const factors = new Map<string, Factor>();
  // A rule whose approvers another has already named causes no refusal, but its time limit and reason still apply.
  const rules: Controlled[] = [];
  const isApproved: IsApproved = (needed, rule) => {
    const isMet = refusals.length > 0 && needed.every((one) => factors.has(JSON.stringify(one)));
    if (isMet && rule !== undefined) rules.push(rule);
    return isMet;
  };
  const approved = { caller: () => caller, isApproved };
  for (;;) {
    const refused = deps.judge({ operation, payload, namespace, approved }, nowMs);
    if (refused !== undefined && refused.because !== 'approval') throw permissionDenied();
    if (refused === undefined || isApproved(refused.factors))
      return { refusals, rules, factors: [...factors.values()] };
    refusals.push(refused);
    for (const factor of refused.factors) factors.set(JSON.stringify(factor), factor);
  }
}

function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw invalidRequest('Cannot request approval: "request" is not JSON');
  }
}
