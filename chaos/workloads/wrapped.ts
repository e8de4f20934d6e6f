import { z } from 'zod';
import { hasCode } from '../../src/lib/index.ts';
import { duration } from '../scenario/units.ts';
import type { ActorBounds } from './actor.ts';
import { courseOf, orRefused, SharedUses } from './counted-uses.ts';
import { defineWorkload } from './workload.ts';

const parameters = z.strictObject({
  clients: z.int().min(1).max(50).default(2),
  pause: duration().default(100),
  timeout: duration().default(10_000),
});

const TTL_MS = 3_600_000;
/** Whether a wrapping token was refused. The error is the same for every reason. */
const isRefused = (error: unknown) => hasCode(error, 'request.invalid');

/** Several clients try to unwrap the same response-wrapping token. The check is `opened-once`. */
export const wrapped = defineWorkload<ActorBounds>({
  name: 'wrapped',
  summary: 'answers are wrapped, and opened by several who have their token',
  parameters: parameters as z.ZodType<ActorBounds>,
  ...courseOf(
    (work) =>
      new SharedUses<string>(work, {
        usesMax: 1,
        async make({ client }, _uses, options) {
          const request = { body: '{"kept":true}', ttlMs: TTL_MS, path: 'chaos' };
          return (await client.call('wrapping.wrap', request, options)).token;
        },
        use: ({ client }, token, options) =>
          orRefused(client.call('wrapping.unwrap', { token }, options), isRefused),
        async inspect({ client }, token, options) {
          const isThere = await orRefused(
            client.call('wrapping.lookup', { token }, options),
            isRefused,
          );
          return isThere ? 1 : 0;
        },
      }),
  ),
});
