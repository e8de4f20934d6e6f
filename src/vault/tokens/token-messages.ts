import { tokenFields } from '../plugin/logins/auth-response.ts';
import { longPageFields, moreField, revision } from '../plugin/messages/common-fields.ts';
import { message } from '../plugin/messages/message.ts';
import type { MessageSpec } from '../plugin/operations/operation.ts';

const { token, accessor, meta, policies, entityId, identityPolicies } = tokenFields;

export const createRequest = {
  policies: { ...policies, about: 'Policies; none: those of the parent' },
  ttlMs: { type: 'uint64', httpName: ['ttl', 'lease'], about: 'TTL; 0: the default' },
  explicitMaxTtlMs: { type: 'uint64', about: 'Maximum TTL with renewals; 0: not limited' },
  periodMs: { type: 'uint64', about: 'Period of a periodic token; needs sudo' },
  numUses: { type: 'uint32', max: 1_000_000, about: 'Number of uses; 0: unlimited' },
  renewable: { type: 'bool', optional: true, about: 'Whether it can be renewed; default true' },
  noParent: { type: 'bool', about: 'Creates a token without a parent; needs sudo' },
  noDefaultPolicy: { type: 'bool', about: 'Don\'t add the policy "default"' },
  displayName: {
    type: 'string',
    max: 128,
    fromHttp: (sent) =>
      ['string', 'number'].includes(typeof sent)
        ? String(sent)
            .replace(/[^a-z0-9-]/gi, '-')
            .replace(/-$/, '')
        : (sent ?? ''),
    about: 'A description',
  },
  meta,
  id: {
    type: 'string',
    sensitive: true,
    max: 128,
    about: 'The text of the token, for development; needs sudo',
  },
  type: { type: 'string', max: 16, about: '"service" or "batch"; empty: as set for the role' },
  role: { type: 'string', httpName: [], max: 128, about: 'The token role' },
  asOrphan: {
    type: 'bool',
    httpName: [],
    about:
      'Like noParent, but for the path auth/token/create-orphan, which needs no sudo unless there is a role',
  },
  entityAlias: {
    type: 'string',
    max: 1024,
    // Roles store aliases in this form. A blank one stays, because "" means the caller's entity.
    canonical: (alias: string) => alias.trim().toLowerCase() || alias,
    about: "Entity alias of the token, if the role allows it; empty: the caller's entity",
  },
} as const satisfies MessageSpec;

export const tokenRequest = message('TokenRequest', {
  token,
  accessor: { ...accessor, sensitive: true },
});

export const selfRequest = message('TokenSelfRequest', {});

export const renewRequest = {
  ...tokenRequest,
  incrementMs: { type: 'uint64', about: 'Requested TTL; 0: that of the token' },
} as const satisfies MessageSpec;

export const renewSelfRequest = {
  incrementMs: renewRequest.incrementMs,
} as const satisfies MessageSpec;

export const lookupResponse = message('TokenLookupResponse', {
  revision,
  accessor: { ...accessor, sensitive: true },
  policies,
  path: { type: 'string', about: 'The path at which it was created' },
  meta,
  displayName: { type: 'string', about: 'A description' },
  name: { type: 'string', about: 'The name of the person or program behind it' },
  numUses: { type: 'uint32', about: 'Remaining uses; 0: unlimited' },
  orphan: { type: 'bool', about: 'Has no parent' },
  createdAtMs: { type: 'uint64', about: 'When it was created' },
  expiresAtMs: { type: 'uint64', about: '0: never' },
  ttlMs: { type: 'uint64', about: 'Time left' },
  creationTtlMs: { type: 'uint64', about: 'The TTL with which it was created' },
  explicitMaxTtlMs: { type: 'uint64', about: 'Maximum TTL that no renewal can exceed' },
  periodMs: { type: 'uint64', about: 'Period by which each renewal extends it' },
  renewable: { type: 'bool', about: 'Whether it can be renewed' },
  lastRenewedAtMs: { type: 'uint64', about: '0: never' },
  namespace: { type: 'string', about: 'Its namespace' },
  token: { ...token, about: 'The token; empty if it was looked up by accessor' },
  type: { type: 'string', about: '"service", or "batch" for a token that isn\'t stored' },
  role: { type: 'string', about: 'The role with which it was created' },
  boundCidrs: { type: { list: 'string' }, about: 'Networks from which it is accepted; none: all' },
  entityId,
  identityPolicies,
});

export const changeResponse = message('TokenChangeResponse', {
  revision,
  hadEnded: { type: 'bool', about: 'Whether the token had already expired or been revoked' },
});

export const listAccessorsRequest = {
  ...longPageFields,
  after: { ...longPageFields.after, sensitive: true },
} as const satisfies MessageSpec;

export const listAccessorsResponse = {
  revision,
  accessors: {
    type: { list: 'string' },
    sensitive: true,
    about: 'Sorted unless `anyOrder` is set',
  },
  more: moreField,
} as const satisfies MessageSpec;

export const capabilitiesRequest = {
  paths: {
    type: { list: 'string' },
    sensitive: true,
    max: 256,
    inRules: { names: ['paths', 'path'] },
    about: 'Paths, as in policies',
  },
  token: { ...token, about: 'The token; empty: the calling one' },
  accessor: { ...accessor, sensitive: true },
} as const satisfies MessageSpec;

const pathCapabilities = message('TokenPathCapabilities', {
  path: { type: 'string', sensitive: true, about: 'The requested path' },
  capabilities: { type: { list: 'string' }, about: 'The capabilities; "deny" if there are none' },
});

export const capabilitiesResponse = {
  revision,
  paths: { type: { list: { message: pathCapabilities } }, about: 'In the requested order' },
} as const satisfies MessageSpec;
