import type { Payload } from '../../lib/index.ts';
import { revision, warnings } from '../plugin/messages/common-fields.ts';
import { message } from '../plugin/messages/message.ts';
import type { MessageSpec } from '../plugin/operations/operation.ts';

const name = { type: 'string', max: 128, about: 'The quota' } as const;
const scope = {
  path: {
    type: 'string',
    max: 1024,
    isHashed: true,
    about:
      'The path that it limits: "" for all, a namespace, a mount, or a path below one, which may end in "*"',
  },
  role: {
    type: 'string',
    max: 256,
    canonical: (role: string) => role.toLowerCase(),
    about: 'Only logins with this role',
  },
  identity: {
    type: 'string',
    max: 128,
    about: 'Only requests by this entity, or with the token of this accessor',
  },
  address: { type: 'string', max: 64, about: 'Only requests from this network: 10.0.0.0/8' },
} as const satisfies MessageSpec;
const rate = {
  type: 'string',
  isJson: true,
  max: 32,
  about: 'Requests in each interval: a number such as "100" or "0.5"',
} as const;
const intervalMs = {
  type: 'uint64',
  max: 86_400_000,
  about: 'Length of the interval; 0: one second',
} as const;
const blockMs = {
  type: 'uint64',
  httpName: 'block_interval',
  max: 86_400_000,
  about: 'How long a client is blocked after it exceeds the limit; 0: until the interval ends',
} as const;
const groupBy = {
  type: 'string',
  max: 32,
  about:
    'How requests are grouped: "ip" (by address), "none", "entity_then_ip" or "entity_then_none"',
} as const;

export const quotaRequest = message('QuotaRequest', { name });
export const rateChange = {
  ...scope,
  rate,
  intervalMs,
  blockMs,
  groupBy,
  inheritable: {
    type: 'bool',
    optional: true,
    about: 'Also limit the namespaces below; a quota for "" always does',
  },
} as const satisfies MessageSpec;
const isInherited = {
  type: 'bool',
  // Some clients compare the whole response with Vault's, so additional fields appear only if they are set.
  toHttp: (value: boolean, { path }: Payload) => (value && path !== '' ? true : undefined),
  about: 'Also limit the namespaces below',
} as const;
export const rateQuota = message(
  'RateQuota',
  {
    revision,
    name,
    ...scope,
    identity: { ...scope.identity, httpUnset: 'left-out' },
    address: { ...scope.address, httpUnset: 'left-out' },
    rate,
    intervalMs,
    blockMs,
    groupBy: { ...groupBy, toHttp: (value: string) => (value === 'ip' ? undefined : value) },
    inheritable: isInherited,
  },
  () => ({ type: 'rate-limit' }),
);
const max = {
  type: 'uint64',
  httpName: 'max_leases',
  max: 1_000_000_000,
  about: 'Maximum number of leases and tokens',
} as const;
export const leaseChange = {
  path: scope.path,
  max,
  inheritable: { ...isInherited, optional: true },
  role: scope.role,
} as const satisfies MessageSpec;
export const leaseQuota = message(
  'LeaseQuota',
  {
    revision,
    name,
    path: scope.path,
    max,
    inheritable: isInherited,
    role: scope.role,
  },
  () => ({ type: 'lease-count' }),
);
export const change = message('QuotaChangeResponse', {
  revision,
  warnings,
});

const headersAlways = {
  type: 'bool',
  httpName: 'enable_rate_limit_response_headers',
  about: 'Add headers with the remaining requests to every HTTP response, not only to refusals',
} as const;
const audits = {
  type: 'bool',
  httpName: 'enable_rate_limit_audit_logging',
  about: 'Record each refusal in the audit log',
} as const;
const exempt = {
  type: { list: 'string' },
  isHashed: true,
  httpName: 'rate_limit_exempt_paths',
  about: 'Paths without any quota; they may end in "*"',
} as const;
export const settingsRequest = {} as const satisfies MessageSpec;
export const settingsResponse = {
  revision,
  tellsAll: headersAlways,
  audits,
  exempt,
} as const satisfies MessageSpec;
export const putSettingsRequest = {
  tellsAll: { ...headersAlways, optional: true },
  audits: { ...audits, optional: true },
  exempt,
  setsExempt: {
    type: 'bool',
    httpName: exempt.httpName,
    fromHttp: () => true,
    inRules: { sentAt: exempt.httpName, sentValue: (isSet: boolean) => (isSet ? [] : undefined) },
    about: 'Use `exempt` as the list of paths, even if it is empty',
  },
} as const satisfies MessageSpec;
