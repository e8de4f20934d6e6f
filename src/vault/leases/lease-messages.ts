import {
  anyOrder,
  moreField,
  revision,
  sensitivePageFields,
} from '../plugin/messages/common-fields.ts';
import { message } from '../plugin/messages/message.ts';

const leaseId = {
  type: 'string',
  inRules: { names: ['lease_id', 'url_lease_id'] },
  sensitive: true,
  approversRead: true,
  max: 4096,
  about: 'The lease id, as returned when it was issued',
} as const;
const prefix = {
  type: 'string',
  sensitive: true,
  approversRead: true,
  max: 4096,
  about: 'Beginning of the paths, such as "database/creds"; "": all',
} as const;

export const leaseRequest = message('LeaseRequest', { leaseId });
export const lookupResponse = {
  revision,
  leaseId,
  issuedAtMs: { type: 'uint64', about: 'When it was issued' },
  expiresAtMs: { type: 'uint64', about: 'When it expires without renewal; 0: never' },
  lastRenewalAtMs: { type: 'uint64', about: '0: never' },
  renewable: { type: 'bool', about: 'Whether it can be renewed' },
  ttlMs: { type: 'uint64', about: 'Time left' },
  failures: { type: 'uint32', about: 'Number of failed attempts to revoke it' },
  why: { type: 'string', about: 'Why the last attempt failed' },
} as const;

export const listRequest = {
  prefix,
  ...sensitivePageFields,
  anyOrder,
} as const;
export const listResponse = {
  revision,
  keys: {
    type: { list: 'string' },
    sensitive: true,
    about: 'Folders end with "/"; sorted unless `anyOrder` is set',
  },
  more: moreField,
} as const;

export const renewRequest = {
  leaseId,
  incrementMs: { type: 'uint64', about: 'New duration from now on; 0: the original one' },
} as const;
export const renewResponse = {
  revision,
  leaseId,
  leaseTtlMs: { type: 'uint64', about: 'Time left, at most until the maximum TTL of its token' },
  leaseOwnTtlMs: { type: 'uint64', about: 'Time left, without regard to its token' },
  leaseRenewable: { type: 'bool', about: 'Whether it can be renewed again' },
  warnings: { type: { list: 'string' }, about: 'Warnings, if the result differs from the request' },
  data: {
    type: 'string',
    optional: true,
    sensitive: true,
    hasValues: true,
    isJson: true,
    about: 'What an external plug-in returned, as a JSON object',
  },
} as const;

const inBackground = {
  type: 'bool',
  inRules: { sentAt: 'sync', sentValue: (isSet: boolean) => (isSet ? false : undefined) },
  about: 'Respond once the revocation is certain, without waiting until it is finished',
} as const;
export const revokeRequest = { leaseId, inBackground } as const;
export const revokePrefixRequest = { prefix, inBackground } as const;
export const revokeForceRequest = { prefix } as const;
export const changeResponse = message('LeaseChangeResponse', {
  revision,
  warnings: {
    type: { list: 'string' },
    sensitive: true,
    about: 'Warnings, for example if no lease has this prefix',
  },
});

const count = message('LeaseCount', {
  mount: { type: 'string', about: "Path of the engine's mount" },
  leases: { type: 'uint64', about: 'Number of leases' },
});
export const countRequest = {
  stuck: {
    type: 'bool',
    inRules: { sentAt: 'type', sentValue: (isSet: boolean) => (isSet ? 'irrevocable' : undefined) },
    about: "Only leases that couldn't be revoked after many attempts",
  },
} as const;
export const countResponse = {
  revision,
  leases: { type: 'uint64', about: 'Number of leases' },
  mounts: { type: { list: { message: count } }, about: 'Sorted by mount' },
} as const;

const stuck = message('StuckLease', {
  leaseId,
  why: { type: 'string', about: 'Why the last attempt failed' },
  waits: { type: 'bool', about: 'It is revoked as soon as its server is reachable' },
});
const unreachableServer = message('AwayServer', {
  mount: { type: 'string', about: "Path of the engine's mount" },
  why: { type: 'string', about: 'The last attempt, and why it failed' },
  sinceMs: { type: 'uint64', about: 'Since when it has been unreachable' },
  triedAtMs: { type: 'uint64', about: 'When it was last tried, at least once a minute' },
  leases: { type: 'uint64', about: 'Number of leases that wait for it' },
});
export const stuckRequest = {
  limit: { type: 'uint32', about: "Maximum number of results; 0: the server's limit" },
} as const;
export const stuckResponse = {
  revision,
  leases: { type: { list: { message: stuck } }, about: 'Sorted by mount' },
  more: { type: 'bool', about: 'Whether there are more' },
  servers: {
    type: { list: { message: unreachableServer } },
    about: 'Unreachable servers, with the number of waiting leases',
  },
} as const;
export const tidyRequest = message('LeaseTidyRequest', {});
