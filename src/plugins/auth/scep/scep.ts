import { createHash, timingSafeEqual } from 'node:crypto';
import { invalidRequest, type Payload } from '../../../lib/index.ts';
import {
  authResponse,
  defineOperation,
  type MessageOf,
  type MessageSpec,
  type Operation,
  type Plugin,
  wrongCredentials,
} from '../../../vault/index.ts';
import { grantKind, loginRoles } from '../login-records.ts';
import { mountField, nameField } from '../names.ts';
import { requireSamePolicies } from '../renewal.ts';
import {
  grantOf,
  readableTokenSettings,
  settingsFrom,
  type TokenSettings,
  tokenSettings,
} from '../token-settings.ts';

const auth = 'scep';
/** The record kind of roles. On disk: never renumber. */
const ROLE = 1;
/** Maximum number of roles that are tried if a login names none. */
const ROLES_TRIED_MAX = 100;
const CHALLENGE_MIN = 16;

const fields = {
  authType: {
    type: 'string',
    max: 64,
    about: '"static-challenge": all devices of the role send the same text',
  },
  displayName: { type: 'string', max: 128, about: 'Display name of its tokens; empty: the role' },
} as const satisfies MessageSpec;
const challenge = {
  type: 'string',
  max: 255,
  sensitive: true,
  isTyped: true,
  about: 'The text that devices send as their challenge password',
} as const;

type Role = TokenSettings & MessageOf<typeof fields> & { readonly challenge: string };

const roles = loginRoles<Role>(auth, ROLE, {
  setting: {
    credentials: { fields: ['challenge'], boundTo: {} },
    undelete: {
      save: (c, { name }): Payload => ({ challenge: roles.require(c, String(name)).challenge }),
      adapt: (_c, _values, values) => ({ values, warnings: [] }),
    },
  },
  // Terraform's provider takes the name from the response.
  readableFields: { ...fields, name: nameField, ...readableTokenSettings },
});

/** Logs devices in with a shared challenge password, which they send to the PKI engine by SCEP. */
export function scep(): Plugin {
  return {
    kind: 'auth',
    type: auth,
    about: 'Logs SCEP devices in with a shared challenge.',
    forms: { putRole: { common: ['challenge', 'tokenPolicies', 'tokenTtlMs'] } },
    operations: [
      login,
      putRole,
      ...roles.others({
        describe: ({ challenge: _challenge, ...role }, _, name) => ({ ...role, name }),
      }),
    ],
    errors: { 'scep.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' } },
    records: {
      role: grantKind(ROLE),
    },
  };
}

const login: Operation = defineOperation({
  name: 'scep.login',
  summary: 'Exchanges the shared challenge of devices for a token',
  pathTemplate: 'auth/{mount}/login',
  capability: 'update',
  auth,
  request: {
    mount: mountField,
    role: { ...nameField, about: 'The role; by default, the first one with this challenge' },
    challenge,
  },
  response: authResponse,
  run: {
    kind: 'login',
    async handle(c, request) {
      const area = c.mount.area(ROLE);
      const names =
        request.role === ''
          ? (await c.storage.list(area, [], { limit: ROLES_TRIED_MAX })).names
          : [request.role.toLowerCase()];
      for (const name of names) {
        const role = roles.read(c, name);
        if (role === undefined || !isSame(request.challenge, role.challenge)) continue;
        return c.issueToken({
          ...grantOf(role),
          meta: { role: name },
          displayName: role.displayName || name,
          alias: { name },
        });
      }
      throw wrongCredentials('No role has this challenge');
    },
    renew(c, { meta, policies }) {
      const role = roles.read(c, meta['role'] ?? '');
      if (role === undefined) throw wrongCredentials('The role was deleted');
      requireSamePolicies(role, policies);
      return grantOf(role);
    },
  },
});

/** Compares hashes, so that the duration reveals nothing about the challenge. */
function isSame(input: string, stored: string): boolean {
  const hash = (text: string) => createHash('sha256').update(text).digest();
  return stored !== '' && timingSafeEqual(hash(input), hash(stored));
}

const putRole: Operation = roles.merge({
  summary: 'Creates a role for devices, or changes the given settings',
  fields: { ...fields, challenge },
  moreFields: tokenSettings,
  checked({ authType, displayName, ...changed }, { request, before }) {
    if (authType !== 'static-challenge')
      throw invalidRequest(
        'auth_type must be "static-challenge": checking devices at other services is not supported',
      );
    if (changed.challenge.length < CHALLENGE_MIN)
      throw invalidRequest(
        `challenge must have at least ${CHALLENGE_MIN} characters, so that it cannot be guessed`,
      );
    return { ...changed, authType, displayName, ...settingsFrom(request, before) };
  },
});
