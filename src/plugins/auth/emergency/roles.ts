import { invalidRequest } from '../../../lib/index.ts';
import { type Operation } from '../../../vault/index.ts';
import { loginRoles } from '../login-records.ts';
import { mountField } from '../names.ts';
import { role, roleFields } from './messages.ts';
import { kinds, type Role } from './records.ts';

const TTL_DEFAULT_MS = 3_600_000;
const TTL_MAX_MS = 24 * 3_600_000;
const WAIT_MAX_MS = 7 * 24 * 3_600_000;
const APPROVALS_MAX = 10;

export const roles = loginRoles<Role>('emergency', kinds.role, {
  path: 'auth/{mount}/role/{role}',
  request: { mount: mountField, role },
  readableFields: roleFields,
});

/** Operations on roles, which define what an emergency token can do. */
export function roleOperations(): readonly Operation[] {
  return [
    roles.put({
      summary: 'Defines an emergency role and how many people must approve it',
      requestFields: roleFields,
      defaults: { approvals: 1, ttlMs: TTL_DEFAULT_MS, waitMs: TTL_MAX_MS },
      changed: (_, request) => roleFrom(request),
    }),
    ...roles.others({
      get: 'Shows the settings of a role',
      delete: 'Deletes a role; its open requests can no longer be used',
    }),
  ];
}

function roleFrom(request: Role): Role {
  const policies = request.policies.map((name) => name.trim().toLowerCase()).filter(Boolean);
  const refuse = (why: string) => {
    throw invalidRequest(`Cannot create the role: ${why}`);
  };
  if (policies.length === 0) refuse('at least one policy is required');
  if (policies.includes('root')) refuse('a login cannot issue a root token');
  if (request.approvals > APPROVALS_MAX)
    refuse(`it can require at most ${APPROVALS_MAX} approvals`);
  if (request.ttlMs > TTL_MAX_MS) refuse('its token TTL must be at most one day');
  if (request.waitMs > WAIT_MAX_MS) refuse('its requests must expire within one week');
  return {
    policies,
    approvals: request.approvals || 1,
    ttlMs: request.ttlMs || TTL_DEFAULT_MS,
    waitMs: request.waitMs || TTL_MAX_MS,
  };
}
