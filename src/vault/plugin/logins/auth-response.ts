import { revision } from '../messages/common-fields.ts';
import { message } from '../messages/message.ts';

const token = {
  type: 'string',
  sensitive: true,
  max: 4096,
  about: 'The token; or give its accessor',
} as const;
const accessor = { type: 'string', max: 64, about: "The token's accessor" } as const;
const meta = {
  type: 'map',
  max: 64,
  about: 'Metadata, which also appears in audit records; at most 16 KiB',
} as const;
const policies = { type: { list: 'string' }, max: 1024, about: 'Names of policies' } as const;

const entityId = {
  type: 'string',
  about: 'The entity of the token; empty: none',
} as const;
const identityPolicies = {
  type: { list: 'string' },
  about: 'Policies of this entity and its groups',
} as const;

export const tokenFields = { token, accessor, meta, policies, entityId, identityPolicies } as const;

const factorMethod = message('TokenFactorMethod', {
  id: { type: 'string', about: 'Its id' },
  name: { type: 'string', about: 'Its name' },
});
const wantedFactor = message('TokenWantedFactor', {
  name: { type: 'string', about: 'The rule that requires it' },
  methods: { type: { list: { message: factorMethod } }, about: 'One of these methods is enough' },
});

/** Describes a new token to its owner. This is also the response to a login. */
export const authResponse = message('TokenAuthResponse', {
  revision,
  token: { ...token, about: 'Shown only once' },
  accessor: { ...accessor, sensitive: true },
  policies,
  ttlMs: { type: 'uint64', about: 'Time left; 0: unlimited' },
  renewable: { type: 'bool', about: 'Whether it can be renewed' },
  orphan: { type: 'bool', about: 'Has no parent' },
  numUses: { type: 'uint32', about: 'Remaining uses; 0: unlimited' },
  meta,
  entityId,
  identityPolicies,
  mfaRequestId: {
    type: 'string',
    sensitive: true,
    about: 'The id for mfa.validate, instead of a token, if a second factor is needed',
  },
  mfaConstraints: {
    type: { list: { message: wantedFactor } },
    about: 'The required second factors: one method of each',
  },
  warnings: { type: { list: 'string' }, about: 'Warnings, if the result differs from the request' },
  type: { type: 'string', about: '"service", or "batch" for a token that isn\'t stored' },
});
