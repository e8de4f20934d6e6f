import * as z from 'zod';
import { utf8Text } from '../../../lib/index.ts';
import { encodeJson, type SystemRecords } from './system-records.ts';

/** The record with the cluster's CA and the progress of its replacement. Absent until the first replacement. */
export const AUTHORITY_RECORD = 'cluster/authority';

/**
 * A CA is replaced in steps that every node has to follow, so that no node ever gets a certificate that it cannot
 * verify:
 *
 * - `trust`: all nodes trust both CAs, and still use certificates of the previous one. Clients get both CAs.
 * - `use`: all nodes trust both CAs, and get certificates of the new one.
 * - `done`: the previous CA is deleted.
 */
const authoritySchema = z.object({
  /** How often the CA was replaced. */
  rotation: z.number().int().positive(),
  stage: z.enum(['trust', 'use', 'done']),
  /** The current CA certificate, in PEM. */
  present: z.string(),
  /** The previous CA certificate, in PEM; several if a replacement was started again, and none once it is done. */
  former: z.string(),
  /** Whether the previous CA can no longer sign, so that the new one signs from the start. */
  isFormerKeyLost: z.boolean(),
  /** Whether clients have the new CA, so that the replacement waits only for nodes. */
  isFinishing: z.boolean(),
  startedAtMs: z.number(),
  stageAtMs: z.number(),
  /** Until when the replacement waits for clients, and for nodes that are off. */
  untilMs: z.number(),
  /** The epoch of the last compromise for which a replacement has begun. */
  compromise: z.number().optional(),
  /** The CAs that leaked in it, in PEM. */
  leaked: z.string().optional(),
  /**
   * Present while a leaked CA is still trusted, as it must be for absent nodes to come back. By node: the fingerprint of
   * the only certificate of that CA which counts for it. A node is added when it has proved the new keys.
   */
  pins: z.record(z.string(), z.string()).optional(),
  /** The nodes that still had a certificate of a leaked CA when that was dropped. */
  leftBehind: z.array(z.number()).optional(),
});

export type Authority = z.infer<typeof authoritySchema>;

export function readAuthority(records: Pick<SystemRecords, 'get'>): Authority | undefined {
  const record = records.get(AUTHORITY_RECORD);
  return record && authoritySchema.parse(JSON.parse(utf8Text(record.value)));
}

export const encodeAuthority = (authority: Authority): Uint8Array => encodeJson(authority);

/** Which of the two CAs signs certificates now. */
export function signerOf({ stage, isFormerKeyLost }: Authority): 'present' | 'former' {
  return stage === 'trust' && !isFormerKeyLost ? 'former' : 'present';
}

/** The CAs that nodes and clients must trust, PEM. The one that nodes have certificates of comes first. */
export function trustedOf({ stage, present, former }: Authority): string {
  return stage === 'trust' ? `${former}${present}` : `${present}${former}`;
}
