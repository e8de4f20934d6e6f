import { isDeepStrictEqual } from 'node:util';
import { hex } from '../../../lib/index.ts';
import {
  authResponse,
  defineOperation,
  nobodyListens,
  type Operation,
  type Plugin,
  type StepListener,
  spendableRule,
  wrongCredentials,
} from '../../../vault/index.ts';
import { grantKind } from '../login-records.ts';
import { mountField } from '../names.ts';
import { noteStep, notifier } from './emergency-events.ts';
import { id, key } from './messages.ts';
import {
  emergencyRequests,
  type FindActive,
  isKey,
  isOpen,
  kinds,
  namespaceOf,
  readRequest,
  stateOf,
} from './records.ts';
import { requestOperations } from './requests.ts';
import { roleOperations, roles } from './roles.ts';

const status = (http: number, grpc: 'NOT_FOUND' | 'FAILED_PRECONDITION') =>
  ({ grpc, http, retry: 'never' }) as const;

/**
 * Emergency access ("break glass"). The requester gives a reason, others approve the request, and the token expires by
 * itself. The request stays open until somebody else has reviewed it.
 */
export function emergency(outlet: StepListener = nobodyListens): Plugin {
  return {
    kind: 'auth',
    type: 'emergency',
    about:
      'Emergency (break-glass) access: grants extra permissions for a short time, after others have approved it; each use is reviewed.',
    actions: ['ask', 'approve', 'refuse', 'review'],
    operations: [...roleOperations(), ...requestOperations(), login()],
    errors: {
      'emergency.not-found': status(404, 'NOT_FOUND'),
      'emergency.not-possible': status(400, 'FAILED_PRECONDITION'),
    },
    records: {
      role: grantKind(kinds.role),
      request: {
        number: kinds.request,
        inRestore: {
          revocation: spendableRule(['emergency request', 'request'], (_, __, value) =>
            isOpen(emergencyRequests.decode(value)),
          ),
        },
        async ended(c, path, value) {
          const request = emergencyRequests.decode(value);
          await c.settle((storage) => {
            storage.delete(c.mount.area(kinds.request), path);
            if (isOpen(request))
              noteStep({ storage, mount: c.mount }, 'expired', path[0] ?? '', request, c.nowMs);
          });
        },
      },
      ...notifier.records(outlet),
    },
  };
}

function login(): Operation {
  return defineOperation({
    name: 'emergency.login',
    summary: 'Exchanges an approved request for a token, once',
    pathTemplate: 'auth/{mount}/login',
    capability: 'update',
    auth: 'emergency',
    request: { mount: mountField, id, key },
    response: authResponse,
    run: {
      kind: 'login',
      handle(c, input) {
        const { storage, mount: at, nowMs } = c;
        const request = readRequest({ storage, mount: at }, input.id);
        if (request === undefined || !isKey(request, input.key))
          throw wrongCredentials('There is no such request, or the key does not belong to it');
        const { name, ...approved } = request.role;
        // The approval is only valid for this exact role. If the role has changed since, a new request is needed.
        const isSame = isDeepStrictEqual(roles.read(c, name), approved);
        const find: FindActive = (home, id) => c.activePerson(home, id)?.id;
        const state = stateOf(request, c.namespace, find);
        if (state !== 'approved')
          throw wrongCredentials(`The request is not approved: its state is ${state}`);
        if (!isSame) throw wrongCredentials('The role was changed after the request');
        // The deadline applies even if the request has not been deleted yet.
        if (request.asked.atMs + approved.waitMs <= nowMs)
          throw wrongCredentials('The request has expired');
        const used = { ...request, usedAtMs: nowMs };
        emergencyRequests.write({ storage, mount: at }, [input.id], used);
        noteStep(c, 'used', input.id, used, nowMs);
        for (const event of ['ended', 'to-review'] as const)
          noteStep(c, event, input.id, used, nowMs + approved.ttlMs);
        return c.issueToken({
          policies: approved.policies,
          ttlMs: approved.ttlMs,
          explicitMaxTtlMs: approved.ttlMs,
          meta: { emergency: input.id, role: name, entity: request.asked.entityId },
          holder: {
            namespace: hex(namespaceOf(request.asked, c.namespace, find)),
            entityId: request.asked.entityId,
          },
          displayName: `emergency-${name}-${request.asked.name}`,
        });
      },
      renew(c, { meta }) {
        const role = roles.read(c, meta['role'] ?? '');
        if (role === undefined) throw wrongCredentials('The role was deleted');
        return { policies: role.policies, explicitMaxTtlMs: role.ttlMs };
      },
    },
  });
}
