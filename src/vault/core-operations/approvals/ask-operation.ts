import { hex, invalidRequest } from '../../../lib/index.ts';
import { defineOperation, type Operation } from '../../plugin/define-operation.ts';
import { checkMessage } from '../../plugin/message.ts';
import { messageJson, messageOfJson } from '../../plugin/message-json.ts';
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
        const refused = deps.judge(
          {
            operation,
            payload,
            namespace,
            approved: { caller: () => caller, isApproved: () => false },
          },
          nowMs,
        );
        if (refused === undefined)
          throw notPossible(
            TYPE,
            'request approval',
            'it needs no approval; send the request directly',
          );
        if (refused.because !== 'approval' || refused.grant === undefined) throw permissionDenied();
        const { controlled } = refused.grant;
        const reason = request.reason.trim();
        if (controlled?.needsReason === true && reason === '')
          throw notPossible(TYPE, 'request approval', 'the policy requires a reason');
        const ttlMs = Math.min(controlled?.ttlMs || WAIT_DEFAULT_MS, waitMsMax(storage));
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
          factors: refused.factors,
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

function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw invalidRequest('Cannot request approval: "request" is not JSON');
  }
}
