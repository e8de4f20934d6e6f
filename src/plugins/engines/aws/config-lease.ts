import { goDuration } from '../../../lib/index.ts';
import {
  defineOperation,
  lifeTimeWarnings,
  type Operation,
  revision,
} from '../../../vault/index.ts';
import { mountField, warningsField } from '../common-fields.ts';

import { ONLY, times } from './records.ts';

const toHttp = (seconds: number) => goDuration(seconds * 1000);
const fields = {
  leaseMs: {
    type: 'uint64',
    toHttp,
    about: 'Lease TTL of IAM users; 0: as set for the mount',
  },
  leaseMaxMs: { type: 'uint64', toHttp, about: 'Their maximum TTL; 0: as set for the mount' },
} as const;

/** The operations that set and show the lifetime of IAM users. Sessions have their own lifetime, which AWS enforces. */
export function leaseOperations(): readonly Operation[] {
  const face = { pathTemplate: '{mount}/config/lease', engine: 'awscredentials' } as const;
  return [
    defineOperation({
      ...face,
      name: 'awscredentials.putTimes',
      setting: {},
      summary: 'Sets the lease TTL of IAM users',
      capability: 'update',
      request: { mount: mountField, ...fields },
      response: { revision, warnings: warningsField },
      run: {
        kind: 'write',
        handle(c, { leaseMs: ttlMs, leaseMaxMs: maxTtlMs }) {
          times.write(c, [ONLY], { ttlMs, maxTtlMs });
          return { warnings: lifeTimeWarnings(c.mount, { defaultTtlMs: ttlMs, maxTtlMs }) };
        },
      },
    }),
    defineOperation({
      ...face,
      name: 'awscredentials.getTimes',
      summary: 'Shows the lease TTL of IAM users',
      capability: 'read',
      request: { mount: mountField },
      response: { revision, ...fields },
      run: {
        kind: 'read',
        handle(c) {
          const { ttlMs = 0, maxTtlMs = 0 } = times.read(c, ONLY) ?? {};
          return { leaseMs: ttlMs, leaseMaxMs: maxTtlMs };
        },
      },
    }),
  ];
}
