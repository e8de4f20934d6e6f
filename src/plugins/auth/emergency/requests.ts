import { invalidRequest, newUuid } from '../../../lib/index.ts';
import {
  activePerson,
  approvalSteps,
  defineOperation,
  describeProgress,
  longPageFields,
  type MessageSpec,
  message,
  moreField,
  type Operation,
  pageOfItems,
  participantOf,
  pluginError,
  type ReadContext,
  revision,
} from '../../../vault/index.ts';
import { mountField } from '../names.ts';
import { noteStep } from './emergency-events.ts';
import { id, key, requestFields, role } from './messages.ts';
import {
  type EmergencyRequest,
  emergencyRequests,
  hashOfKey,
  isOpen,
  kinds,
  readRequest,
  stateOf,
} from './records.ts';
import { roles } from './roles.ts';

const auth = 'emergency';
const NOT_FOUND = 'emergency.not-found';
/** The parts of a request's context that are needed to look up people's current entities. */
type IdentityView = Pick<ReadContext, 'storage' | 'namespace'>;

const reason = { type: 'string', max: 1024, about: 'The reason that was given' } as const;

export function requestOperations(): readonly Operation[] {
  return [createOperation(), get(), getOwn(), list(), ...steps()];
}

function createOperation(): Operation {
  return defineOperation({
    name: 'emergency.ask',
    summary: 'Requests a role and gives a reason; others must approve it',
    pathTemplate: 'auth/{mount}/ask/{role}',
    capability: 'update',
    auth,
    addsData: true,
    request: { mount: mountField, role, reason },
    response: {
      revision,
      id,
      key: { ...key, about: 'Shown only once; needed to use the request after its approval' },
      approvals: { type: 'uint32', about: 'Number of people who must approve a request' },
      endsAtMs: {
        type: 'uint64',
        about: 'When the request expires, and can no longer be approved or used',
      },
    },
    run: {
      kind: 'write',
      handle(c, input) {
        const { storage, mount, caller, nowMs, random } = c;
        const name = roles.spelled(input.role);
        const found = roles.read(c, name);
        if (found === undefined)
          throw pluginError(NOT_FOUND, 'Cannot request the role: it does not exist');
        if (input.reason.trim() === '')
          throw invalidRequest('Cannot request the role: a reason is required');
        const requestId = newUuid(random);
        const newKey = Buffer.from(random.bytes(32)).toString('base64url');
        const endsAtMs = nowMs + found.waitMs;
        const request: EmergencyRequest = {
          role: { ...found, name },
          reason: input.reason,
          asked: participantOf(auth, caller, nowMs),
          keyHash: hashOfKey(newKey),
          approved: [],
        };
        emergencyRequests.write({ storage, mount }, [requestId], request, endsAtMs);
        noteStep({ storage, mount }, 'requested', requestId, request, nowMs);
        return { id: requestId, key: newKey, approvals: found.approvals, endsAtMs };
      },
    },
  });
}

function steps(): readonly Operation[] {
  // A policy can allow each step by role: `auth/emergency/approve/ROLE/*` allows approving requests for that role.
  const at = (step: string) => `auth/{mount}/${step}/{role}/{id}`;
  return approvalSteps<EmergencyRequest>({
    type: auth,
    auth,
    paths: { approve: at('approve'), refuse: at('refuse'), review: at('review') },
    request: { mount: mountField, role, id },
    response: { revision, ...requestFields },
    find(c, input) {
      const { storage, mount, nowMs } = c;
      const requestId = String(input['id']);
      const request = readRequest({ storage, mount }, requestId);
      if (request === undefined || request.role.name !== String(input['role']).toLowerCase())
        throw pluginError(
          NOT_FOUND,
          'Cannot find the request: the role has no request with this id',
        );
      return {
        request,
        state: stateNow(c, request),
        endsAtMs: endOf(request),
        save(step, next, endsAtMs) {
          emergencyRequests.write({ storage, mount }, [requestId], next, endsAtMs);
          noteStep({ storage, mount }, step, requestId, next, nowMs);
        },
        response: (next) => toResponse(c, requestId, next),
        objection(step) {
          const hasEnded = nowMs >= (request.usedAtMs ?? 0) + request.role.ttlMs;
          return step === 'approve' || hasEnded ? undefined : 'its token is still valid';
        },
      };
    },
  });
}

function get(): Operation {
  return defineOperation({
    name: 'emergency.get',
    summary: 'Shows a request for a role',
    pathTemplate: 'auth/{mount}/requests/{id}',
    capability: 'read',
    auth,
    request: { mount: mountField, id },
    response: { revision, ...requestFields },
    run: {
      kind: 'read',
      handle(c, request) {
        const { storage, mount } = c;
        const found = readRequest({ storage, mount }, request.id);
        if (found !== undefined) return toResponse(c, request.id, found);
        throw pluginError(NOT_FOUND, 'Cannot find the request: it does not exist');
      },
    },
  });
}

function getOwn(): Operation {
  return defineOperation({
    name: 'emergency.getOwn',
    summary: "Shows one of the caller's own requests. Policies are checked at `ask/{role}`",
    pathTemplate: 'auth/{mount}/own/{role}/{id}',
    policyPath: (request) => `auth/${request.mount}/ask/${request.role.toLowerCase()}`,
    capability: 'update',
    auth,
    request: { mount: mountField, role, id },
    response: { revision, ...requestFields },
    run: {
      kind: 'read',
      handle(c, request) {
        const found = readRequest(c, request.id);
        const { id: me, mergedIds = [] } = c.caller.identity ?? {};
        const isOwn = found !== undefined && [me, ...mergedIds].includes(found.asked.entityId);
        if (isOwn && found.role.name === request.role.toLowerCase())
          return toResponse(c, request.id, found);
        throw pluginError(NOT_FOUND, 'Cannot find the request: you have none with this id');
      },
    },
  });
}

const listed = message('EmergencyRequest', requestFields);

function list(): Operation {
  return defineOperation({
    name: 'emergency.list',
    summary: 'Lists requests with their requesters, approvals and pending reviews',
    pathTemplate: 'auth/{mount}/requests',
    capability: 'list',
    auth,
    request: { mount: mountField, ...longPageFields } satisfies MessageSpec,
    response: {
      revision,
      keys: { type: { list: 'string' }, about: 'Ids of the requests' },
      requests: { type: { list: { message: listed } }, about: 'The requests with their details' },
      more: moreField,
    },
    run: {
      kind: 'read',
      async handle(c, request) {
        const { storage, mount, nowMs } = c;
        const { items, more } = await pageOfItems(
          storage,
          mount.area(kinds.request),
          request,
          (name) => {
            const found = readRequest({ storage, mount }, name);
            const isOver = found !== undefined && isOpen(found) && endOf(found) <= nowMs;
            return found === undefined || isOver ? undefined : toResponse(c, name, found);
          },
        );
        return { keys: items.map((item) => item.id), requests: items, more };
      },
    },
  });
}

/** The deadline for approving and using a request. */
function endOf({ asked, role: { waitMs } }: EmergencyRequest): number {
  return asked.atMs + waitMs;
}

function stateNow({ storage, namespace }: IdentityView, request: EmergencyRequest) {
  return stateOf(request, namespace, (home, id) => activePerson(storage, home, id)?.id);
}

function toResponse(c: IdentityView, requestId: string, request: EmergencyRequest) {
  return {
    id: requestId,
    role: request.role.name,
    state: stateNow(c, request),
    reason: request.reason,
    approvals: request.role.approvals,
    policies: request.role.policies,
    ...describeProgress(request),
  };
}
