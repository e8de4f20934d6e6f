import { fromHex, invalidRequest, type Payload, StrongroomError } from '../../../lib/index.ts';
import { messageJson, messageOfJson, requestText } from '../../plugin/messages/message-json.ts';
import type { Operation } from '../../plugin/operations/define-operation.ts';
import { permissionDenied } from '../../tokens/authenticator.ts';
import { namespaceOfToken } from '../../tokens/token-name.ts';
import { notPossible } from './approvable-request.ts';
import { type ApprovalDeps, finderIn, type Opener, type RequestOnBehalf } from './approval-deps.ts';
import { noteStep } from './approval-events.ts';
import {
  type ApprovalRequest,
  accessorOf,
  readApprovalRequest,
  unmetFactors,
  withoutPayload,
  writeApprovalRequest,
} from './approval-request.ts';

/** An approvable request, found by the token that opens its response. */
export interface OpenRequest {
  readonly approval: ApprovalRequest & { readonly payload: string };
  readonly accessor: string;
  readonly home: Uint8Array;
}

/** The operation that ran, with its request and response, and the stored `form`. */
interface ApprovedResponse {
  readonly operation: string;
  readonly request: string;
  readonly body: string;
  readonly form: string;
}

/** Maximum number of pages that are combined into one response. */
const PAGES_MAX = 100;

/** Finds the approvable request that a token opens; undefined if there is none that can still run. */
export function findOpen(
  { storage: port }: ApprovalDeps,
  token: string,
  nowMs: number,
): OpenRequest | undefined {
  const home = namespaceOfToken(token);
  if (home === undefined) return undefined;
  const accessor = accessorOf(token);
  using storage = port.view();
  const approval = readApprovalRequest(storage, home, accessor);
  if (approval?.payload === undefined || approval.endsAtMs <= nowMs) return undefined;
  return { approval: { ...approval, payload: approval.payload }, accessor, home };
}

/**
 * Runs an approved request once, exactly as submitted, with the requester's current rights.
 * @throws StrongroomError `approval.not-possible`, `auth.permission-denied`, and the errors of the request itself.
 */
export async function openApproved(
  deps: ApprovalDeps,
  c: Opener,
  found: OpenRequest,
): Promise<ApprovedResponse> {
  const { approval } = found;
  const request = requestOf(deps, c, found);
  const refused = deps.judge(request, c.nowMs);
  if (refused?.because === 'approval')
    throw notPossible('approval', 'unwrap it yet', 'the request needs further approval');
  if (refused !== undefined) throw permissionDenied();
  // Only one of two clients succeeds. A write uses up the approval first, because a failed one may have taken effect. A
  // failed read can be tried again.
  const isRead = request.operation.run.kind === 'read';
  if (!isRead) await take(deps, c, found);
  const response = await allPages(request, (requestOnBehalf) => deps.run(requestOnBehalf, c));
  if (isRead) await take(deps, c, found);
  const { promotedAtMs } = response;
  if (typeof promotedAtMs === 'number') await noteApplied(deps, c, found, promotedAtMs);
  return {
    operation: request.operation.name,
    request: requestText(request.operation.request, request.payload),
    body: JSON.stringify({ data: messageJson(response) }),
    form: approval.form ?? '',
  };
}

function requestOf(deps: ApprovalDeps, c: Opener, { approval, home }: OpenRequest) {
  const { authenticator, namespaces, operations } = deps;
  const operation = operations().get(approval.operation);
  const namespace = namespaces.byUuid(fromHex(approval.namespace));
  const at = namespaces.byUuid(home);
  if (operation === undefined || namespace === undefined || at === undefined)
    throw notPossible('approval', 'unwrap it', 'its operation or namespace no longer exists');
  const find = finderIn(deps, home);
  return {
    operation,
    namespace,
    payload: messageOfJson(operation.request, JSON.parse(approval.payload)),
    approved: {
      revision: approval.revision,
      caller() {
        const caller = authenticator.findAgain(approval.token, at, c.nowMs);
        if (caller !== undefined) return caller;
        throw notPossible(
          'approval',
          'unwrap it',
          "the requester's token has expired or was revoked",
        );
      },
      isApproved: (factors, rule) =>
        unmetFactors(approval, factors, find, c.nowMs).length === 0 &&
        (rule?.needsReason !== true || approval.reason !== '') &&
        (!rule?.ttlMs || c.nowMs < approval.asked.atMs + rule.ttlMs),
    },
  } satisfies RequestOnBehalf;
}

async function take(
  { runner }: ApprovalDeps,
  { signal, nowMs }: Opener,
  { accessor, home }: OpenRequest,
): Promise<void> {
  await runner.run(
    (storage) => {
      const approval = readApprovalRequest(storage, home, accessor);
      if (approval?.payload === undefined) throw notValid();
      const used = { ...withoutPayload(approval), usedAtMs: nowMs };
      writeApprovalRequest(storage, home, accessor, used);
      for (const event of ['used', 'to-review'] as const)
        noteStep(storage, home, event, accessor, used, nowMs);
    },
    { signal },
  );
}

/** A used request may have failed. Undoing it would then revert the version that somebody else has written. */
async function noteApplied(
  { runner }: ApprovalDeps,
  { signal }: Opener,
  { accessor, home }: OpenRequest,
  appliedAtMs: number,
): Promise<void> {
  await runner.run(
    (storage) => {
      const approval = readApprovalRequest(storage, home, accessor);
      if (approval !== undefined && approval.reviewed === undefined)
        writeApprovalRequest(storage, home, accessor, { ...approval, appliedAtMs });
    },
    { signal },
  );
}

/** The error for every token that opens no response, whatever the reason. */
export function notValid(): StrongroomError {
  return invalidRequest('wrapping token is not valid or does not exist');
}

/** Combines all pages of a list or steps of a move, because the whole was approved, unless the request has a limit. */
async function allPages(
  request: RequestOnBehalf,
  run: (request: RequestOnBehalf) => Promise<Payload>,
): Promise<Payload> {
  let response = await run(request);
  if (!isPaged(request.operation) || (request.payload['limit'] ?? 0) !== 0) return response;
  for (let pages = 1; response['more'] === true && pages < PAGES_MAX; pages++) {
    const last: unknown = response['after'] ?? Object.values(response).find(Array.isArray)?.at(-1);
    if (typeof last !== 'string') break;
    const next = await run({ ...request, payload: { ...request.payload, after: last } });
    response = joined(response, next);
  }
  return response;
}

function isPaged({ request, response }: Operation): boolean {
  return 'after' in request && 'more' in response;
}

function joined(previous: Payload, next: Payload): Payload {
  const members = Object.entries(next).map(([name, value]) => {
    const before = previous[name];
    if (name === 'carried') return [name, Number(before) + Number(value)];
    return [name, Array.isArray(value) && Array.isArray(before) ? [...before, ...value] : value];
  });
  return Object.fromEntries(members) as Payload;
}
