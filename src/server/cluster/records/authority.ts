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
