import { goDuration } from '../../../lib/index.ts';
import { lifeTimeWarnings, MountSetting } from '../../../vault/index.ts';

import { kinds } from './records.ts';

const toHttp = (seconds: number) => goDuration(seconds * 1000);
const fields = {
  leaseMs: {
    type: 'uint64',
    toHttp,
    about: 'Lease TTL of IAM users; 0: as set for the mount',
  },
  leaseMaxMs: { type: 'uint64', toHttp, about: 'Their maximum TTL; 0: as set for the mount' },
} as const;

/** The lifetime of IAM users. Sessions have their own lifetime, which AWS enforces. */
export const times = new MountSetting<{ readonly ttlMs: number; readonly maxTtlMs: number }>({
  type: 'awscredentials',
  path: '{mount}/config/lease',
  kind: kinds.times,
  what: 'Times',
  readableFields: fields,
  defaults: { ttlMs: 0, maxTtlMs: 0 },
  ifUnset: 'defaults',
  describe: ({ ttlMs, maxTtlMs }) => ({ leaseMs: ttlMs, leaseMaxMs: maxTtlMs }),
});

export const leaseOperations = [
  times.put({
    summary: 'Sets the lease TTL of IAM users',
    requestFields: fields,
    ignoresStored: true,
    changed: (_, { leaseMs, leaseMaxMs }) => ({ ttlMs: leaseMs, maxTtlMs: leaseMaxMs }),
    warnings: ({ mount }, { ttlMs, maxTtlMs }) =>
      lifeTimeWarnings(mount, { defaultTtlMs: ttlMs, maxTtlMs }),
  }),
  times.show('Shows the lease TTL of IAM users'),
];
