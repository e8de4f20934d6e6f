import { pageOf } from '../../plugin/messages/common-fields.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { Plugin } from '../../plugin/plugin.ts';
import { spendableRule } from '../../plugin/records/restore-rules.ts';
import { decodeRecord, systemArea, systemKind } from '../../records/record-areas.ts';
import { applyOperation } from './apply-operation.ts';
import { configOperations } from './approval-config.ts';
import { type ApprovalDeps, finderIn } from './approval-deps.ts';
import { noteStep, notifier } from './approval-events.ts';
import * as messages from './approval-messages.ts';
import {
  type ApprovalRequest,
  currentState,
  isApproverFor,
  readApprovalRequest,
  withoutPayload,
  writeApprovalRequest,
} from './approval-request.ts';
import { approvalSteps } from './approval-steps.ts';
import { askOperation } from './ask-operation.ts';
import { changesOperation } from './changes-operation.ts';
import { describeRequest, requireApprovalRequest } from './describe-request.ts';

/** The most requests in one list, because each result may be as large as the request that needs approval. */
const LISTED_MAX = 100;

const BELOW = 'sys/control-group';

/** The plug-in `approval.*`, for single requests that a policy allows once others have approved them. */
export function approvalPlugin(deps: ApprovalDeps): Plugin {
  return {
    kind: 'system',
    type: 'approval',
    about: 'Requests that need the approval of others.',
    forms: { configure: { title: 'Approvals', section: 'Access' } },
    actions: ['ask', 'apply', 'approve', 'refuse', 'review'],
    operations: [
      askOperation(deps),
      get(deps),
      changesOperation(deps),
      applyOperation(deps),
      list(deps),
      ...steps(deps),
      ...configOperations(),
    ],
    errors: {
      'approval.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
      'approval.not-possible': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },
    },
    records: {
      request: {
        number: systemKind.askedRequest,
        inRestore: {
          revocation: spendableRule(
            ['request for approval', 'sys/control-group/request'],
            (_, __, value) => decodeRecord<ApprovalRequest>(value).payload !== undefined,
          ),
        },
        async ended({ namespace, nowMs, settle }, path, value) {
          const [accessor = ''] = path;
          const approval = decodeRecord<ApprovalRequest>(value);
          await settle((storage) => {
            storage.delete(systemArea(namespace, systemKind.askedRequest), path);
            if (approval.payload !== undefined)
              noteStep(storage, namespace, 'expired', accessor, approval, nowMs);
          });
        },
      },
      ...notifier.records(deps.outlet),
    },
  };
}

function steps(deps: ApprovalDeps): readonly Operation[] {
  return approvalSteps<ApprovalRequest>({
    type: 'approval',
    paths: {
      approve: `${BELOW}/authorize`,
      refuse: `${BELOW}/refuse`,
      review: `${BELOW}/review`,
    },
    request: messages.one,
    response: messages.approvalResponse,
    find(c, { accessor: input }) {
      const { storage, nowMs } = c;
      const accessor = String(input);
      const { approval, home } = requireApprovalRequest(c, accessor);
      const find = finderIn(deps, home);
      return {
        request: approval,
        state: currentState(approval, find, nowMs),
        endsAtMs: approval.endsAtMs,
        save(step, next, endsAtMs) {
          const stored = step === 'refused' ? withoutPayload(next) : next;
          writeApprovalRequest(storage, home, accessor, stored, endsAtMs);
          noteStep(storage, home, step, accessor, stored, nowMs);
        },
        response: (request) => describeRequest(deps, home, accessor, request, nowMs),
        objection(step, { entityId }) {
          const who = find(entityId);
          const isWanted =
            who !== undefined && approval.factors.some((factor) => isApproverFor(factor, who));
          return step === 'review' || isWanted
            ? undefined
            : 'you are in none of the groups that must approve it';
        },
      };
    },
  });
}

function get(deps: ApprovalDeps): Operation {
  return defineOperation({
    name: 'approval.get',
    summary: 'Shows a request and its approvals',
    pathTemplate: `${BELOW}/request`,
    // Vault's policies use the same capability.
    capability: 'update',
    request: messages.one,
    response: messages.approvalResponse,
    run: {
      kind: 'read',
      handle(c, { accessor }) {
        const { approval, home } = requireApprovalRequest(c, accessor);
        return describeRequest(deps, home, accessor, approval, c.nowMs);
      },
    },
  });
}

function list(deps: ApprovalDeps): Operation {
  return defineOperation({
    name: 'approval.list',
    summary: 'Lists requests with their approvals and pending reviews',
    pathTemplate: `${BELOW}/requests`,
    capability: 'list',
    request: messages.listRequest,
    response: messages.listResponse,
    run: {
      kind: 'read',
      async handle({ storage, namespace: { uuid }, nowMs }, approval) {
        const area = systemArea(uuid, systemKind.askedRequest);
        const page = pageOf(approval);
        const limit = Math.min(page.limit, LISTED_MAX);
        const { names, more } = await storage.list(area, [], { ...page, limit });
        const requests = names.flatMap((accessor) => {
          const found = readApprovalRequest(storage, uuid, accessor);
          return found === undefined
            ? []
            : [{ ...describeRequest(deps, uuid, accessor, found, nowMs), details: '' }];
        });
        return { keys: names, requests, more };
      },
    },
  });
}
