import * as z from 'zod';
import type { SnapshotMeta } from '../../../raft/index.ts';
import { invalid } from './snapshot-failure.ts';

const nodes = z.array(z.number().int().positive()).max(10_000);
/** The snapshot's header. Unknown fields are ignored, because any that a restore needs would be a new format. */
const headerSchema = z.object({
  clusterId: z.string(),
  takenAtMs: z.number(),
  index: z.number().int().nonnegative(),
  term: z.number().int().nonnegative(),
  membership: z.object({ voters: nodes, learners: nodes, removed: nodes }),
  /** See `snapshot-mac.ts`. */
  authentication: z.object({ sha256: z.string(), mac: z.string() }).optional(),
});

/** The header of a snapshot file, in clear. */
export type SnapshotHeader = z.infer<typeof headerSchema>;

export function snapshotHeader(
  clusterId: string,
  takenAtMs: number,
  { index, term, membership }: SnapshotMeta,
): SnapshotHeader {
  const { voters, learners, removed } = membership;
  return {
    clusterId,
    takenAtMs,
    index,
    term,
    membership: { voters: [...voters], learners: [...learners], removed: [...removed] },
  };
}

/** @throws StrongroomError `store.snapshot-invalid` */
export function parseHeader(bytes: Uint8Array): SnapshotHeader {
  try {
    return headerSchema.parse(JSON.parse(Buffer.from(bytes).toString('utf8')));
  } catch (error) {
    throw invalid('its header is damaged', error);
  }
}
