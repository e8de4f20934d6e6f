import * as z from 'zod';
import { isLoopback } from '../../lib/index.ts';

/**
 * A receiver of POST requests. Never set by the API, because the machine's administrator decides what a node contacts.
 */
const fields = {
  name: z.string().regex(/^[a-z0-9][a-z0-9-]{0,63}$/, 'must be 1 to 64 of a-z, 0-9 and "-"'),
  to: z.url({ protocol: /^https?$/ }).max(2048),
  caFile: z.string().min(1).max(4096).optional(),
  tokenFile: z.string().min(1).max(4096).optional(),
  insecurePlaintext: z.boolean().default(false),
};

export const webhook = z.strictObject(fields).superRefine(requireSafe);

const { name: _, ...address } = fields;

/** An OpenTelemetry collector, and which requests are reported to it. */
export const tracing = z
  .strictObject({
    ...address,
    share: z.number().min(0).max(1).default(0),
    slowMs: z.int().min(1).max(3_600_000).default(200),
  })
  .superRefine(requireSafe);

/** A receiver that can verify the sender of a message. */
const signedFields = {
  ...fields,
  signingKeyFile: z.string().min(1).max(4096),
  namespace: z
    .string()
    .max(1024)
    .regex(/^(?:[^/]+(?:\/[^/]+)*)?$/, 'must be like "team-a/db"')
    .default(''),
};

/** A receiver of messages about things that expire soon, in a namespace and those inside it. */
export const endingWebhook = z.strictObject(signedFields).superRefine(requireSafe);

/** A receiver of messages about changed secrets. */
export const changeWebhook = z
  .strictObject({
    ...signedFields,
    path: z
      .string()
      .min(1)
      .max(4096)
      .regex(/^[^/]+(?:\/[^/]+)*\/?$/, 'must be a mount, or a path below one, like "secret/app"'),
  })
  .superRefine(requireSafe);

function requireSafe(
  { to, insecurePlaintext }: { readonly to: string; readonly insecurePlaintext: boolean },
  context: z.RefinementCtx,
): void {
  const issue = (message: string) => context.addIssue({ code: 'custom', path: ['to'], message });
  const { protocol, hostname, username, password } = new URL(to);
  if (username !== '' || password !== '') issue('contains credentials: use tokenFile instead');
  if (protocol === 'http:' && !insecurePlaintext && !isLoopback(hostname))
    issue('would send plaintext to another machine: use https, or set insecurePlaintext');
}
