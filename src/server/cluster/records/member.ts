import * as z from 'zod';

/** A member of the cluster. It is stored in the replicated state in clear, so it must not contain secrets. */
export const memberSchema = z.strictObject({
  node: z.number().int().positive(),
  name: z.string(),
  region: z.string(),
  /** The intended role. A `voter` that has not caught up yet is a Raft learner for a while. */
  kind: z.enum(['voter', 'learner', 'replica']),
  apiAddress: z.string(),
  peerAddress: z.string(),
  metricsAddress: z.string(),
  version: z.string(),
});

export type Member = z.infer<typeof memberSchema>;
