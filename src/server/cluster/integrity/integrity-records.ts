import * as z from 'zod';
import { invalidRequest } from '../../../lib/index.ts';

/** Records about the integrity of the nodes' states. All nodes apply them in the same order, through the log. */
export const INTEGRITY_PREFIX = 'integrity/';
export const VERDICT_RECORD = `${INTEGRITY_PREFIX}verdict`;
export const DISPUTE_RECORD = `${INTEGRITY_PREFIX}dispute`;
export const SCRUB_RECORD = `${INTEGRITY_PREFIX}scrub`;

/**
 * Digests of different formats must not be compared. Raise this number whenever the running digest or the digest of the
 * content changes.
 */
export const DIGEST_FORMAT = 1;

const digest = z.string().regex(/^[0-9a-f]{64}$/);
const revision = z.number().int().nonnegative();

const verdictSchema = z.strictObject({
  format: z.number(),
  /** `history`: the running digest. `content`: the digest of all records. */
  of: z.enum(['history', 'content']),
  revision,
  /** The digest that a majority of the voters has. Every other one is wrong. */
  digest,
});
export type Verdict = z.infer<typeof verdictSchema>;

const disputeSchema = z.strictObject({
  of: z.enum(['history', 'content']),
  revision,
  /** Each node's digest in a dispute, by node id. None of them has a majority. */
  digests: z.record(z.string().regex(/^\d+$/), digest),
});
export type Dispute = z.infer<typeof disputeSchema>;

/** Every node reads its whole state as of this record's revision. */
const scrubSchema = z.strictObject({ startedAtMs: z.number() });

export const parseVerdict = (bytes: Uint8Array) => parse(bytes, verdictSchema);
export const parseDispute = (bytes: Uint8Array) => parse(bytes, disputeSchema);
export const parseScrub = (bytes: Uint8Array) => parse(bytes, scrubSchema);

function parse<T>(bytes: Uint8Array, schema: z.ZodType<T>): T {
  try {
    return schema.parse(JSON.parse(new TextDecoder().decode(bytes)));
  } catch (error) {
    throw invalidRequest(
      'Cannot read an integrity record: it is malformed; are the versions too far apart?',
      { cause: error },
    );
  }
}
