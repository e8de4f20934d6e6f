import * as z from 'zod';
import { isLoopback } from '../../lib/index.ts';
import { name } from './fields.ts';

const identity = z
  .enum(['environment', 'instance'])
  .optional()
  .describe('Whose credentials the node uses: those in its environment, or those of its machine');
/** A private endpoint of the key service. Plain HTTP is for a service on this machine, such as a proxy. */
const endpoint = z
  .url({ protocol: /^https?$/ })
  .max(300)
  .refine(isSafe, 'must begin with https://, or be on this machine')
  .optional();
const region = z
  .string()
  .regex(/^[a-z0-9-]{1,64}$/, 'must be the name of a region')
  .optional();
/** Limit for the name of a cloud key. Key services use its full name, which is stored in each envelope. */
const NAME_CHARS_MAX = 256;

/** Seal slots with a key in a cloud's key management service. */
export const kmsSlots = [
  z.strictObject({
    name,
    kind: z.literal('awskms'),
    key: z.string().min(1).max(NAME_CHARS_MAX).describe('Its ARN, its id, or alias/NAME'),
    region,
    endpoint,
    identity,
  }),
  z.strictObject({
    name,
    kind: z.literal('gcpckms'),
    key: z
      .string()
      .max(NAME_CHARS_MAX)
      .regex(
        /^projects\/[^/\s]+\/locations\/[^/\s]+\/keyRings\/[^/\s]+\/cryptoKeys\/[^/\s]+$/,
        'must be projects/P/locations/L/keyRings/R/cryptoKeys/K',
      ),
    endpoint,
    identity,
  }),
  z.strictObject({
    name,
    kind: z.literal('azurekeyvault'),
    key: z
      .url({ protocol: /^https?$/ })
      .max(NAME_CHARS_MAX)
      .regex(/\/keys\/[^/?#]+(?:\/[^/?#]+)?$/, 'must be https://VAULT.vault.azure.net/keys/NAME')
      .refine(isSafe, 'must begin with https://, or be on this machine'),
    identity,
  }),
] as const;

function isSafe(text: string): boolean {
  const { protocol, hostname } = new URL(text);
  return protocol === 'https:' || isLoopback(hostname);
}
