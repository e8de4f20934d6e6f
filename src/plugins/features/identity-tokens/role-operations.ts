import { invalidRequest, randomLetters } from '../../../lib/index.ts';
import { identityArea, identityKind } from '../../../vault/identity/index.ts';
import {
  eachAlone,
  type MessageOf,
  NamedRecords,
  type Operation,
  type ReadContext,
  type WriteContext,
} from '../../../vault/index.ts';
import { ClaimsTemplate, plainTemplate } from './claims-template.ts';
import * as messages from './issuer-messages.ts';
import { signingKeys, type TokenRole } from './issuer-records.ts';
import { requireKey } from './key-operations.ts';
import { signsFor } from './signing-key.ts';

const TTL_MS = 86_400_000;

const roles = new NamedRecords<TokenRole, 'namespace'>({
  type: 'issuer',
  what: 'Role',
  path: 'identity/oidc/role/{name}',
  isCreatedByEither: true,
  request: messages.named,
  store: eachAlone(({ namespace }) => identityArea(namespace.uuid, identityKind.tokenRole)),
  readableFields: messages.role,
  setting: {
    refersTo: { key: 'issuer.putKey' },
    // The default TTL depends on the key.
    defaults: (_, { clientId, ttlMs }) => ({ clientId, ttlMs }),
  },
  answers: { put: messages.change },
});

/** Operations on roles, which define the contents and the audience of identity tokens. */
export function roleOperations(): readonly Operation[] {
  return [
    roles.put({
      summary: 'Defines the contents and audience of identity tokens',
      requestFields: messages.roleChange,
      changed: changedRole,
    }),
    ...roles.others(),
  ];
}

async function changedRole(
  c: WriteContext,
  request: MessageOf<typeof messages.roleChange>,
  before: TokenRole | undefined,
): Promise<TokenRole> {
  const keyName = request.key || (before?.key ?? '');
  if (keyName === '') throw invalidRequest('the key parameter is required');
  const key = await requireKey(c, keyName);
  const role: TokenRole = {
    key: keyName,
    template: plainTemplate(request.template ?? before?.template ?? ''),
    clientId: request.clientId || (before?.clientId ?? randomLetters(c.random, 26)),
    ttlMs: request.ttlMs ?? before?.ttlMs ?? Math.min(TTL_MS, key.verificationTtlMs),
  };
  if (role.template !== '') ClaimsTemplate.parse(role.template);
  if (role.ttlMs > key.verificationTtlMs)
    throw invalidRequest(
      "a role's token ttl cannot be longer than the verification_ttl of the key it references",
    );
  return role;
}

/** Returns the role and the key for a new token. @throws StrongroomError */
export function signingRole({ storage, namespace }: ReadContext, name: string) {
  const role = roles.read({ storage, namespace }, name);
  if (role === undefined) throw invalidRequest(`role "${name}" not found`);
  const key = signingKeys.read(storage, namespace.uuid, [role.key]);
  if (key === undefined) throw invalidRequest(`key "${role.key}" not found`);
  // The key may have changed since the role was written.
  if (!signsFor(key, role.clientId))
    throw invalidRequest(
      `the key "${role.key}" does not list the client ID of the role "${name}" as an allowed client ID`,
    );
  return { role, key };
}
