import * as z from 'zod';
import { utf8Bytes } from '../../../lib/index.ts';
import { isSignedByCa, type Statement, signAsCa } from './ca-signature.ts';

const DOMAIN = 'strongroom/end-notice/v1';

const noticeSchema = z.object({
  atMs: z.number(),
  /** The CA's signature in base64; absent until the cluster's CA can sign. */
  signature: z.string().max(200).optional(),
  /** Whether the node has been marked as gone in the HSMs, too. */
  isMarked: z.boolean().optional(),
  /** Whether the node was not lost, but removed because an orchestrator no longer wanted it. */
  isSurplus: z.boolean().optional(),
});

/**
 * States that a node was written off while the cluster had no majority, or removed as surplus. Nodes that left together
 * believe one another, so a node that comes back needs more than another node's word to retire. That is why the CA signs
 * this notice.
 */
export type EndNotice = z.infer<typeof noticeSchema>;

export interface Ended {
  readonly clusterId: string;
  readonly node: number;
}

/** The header with the notice, which is sent with each refusal of a written-off node's call. */
export const NOTICE_HEADER = 'strongroom-end-notice';
export const NOTICE_RECORDS = 'cluster/written-off/';
export const noticeRecord = (node: number) => `${NOTICE_RECORDS}${node}`;

export function encodeNotice(notice: EndNotice): Uint8Array {
  return utf8Bytes(JSON.stringify(notice));
}

/** @returns undefined if the text is not a notice. */
export function decodeNotice(text: string): EndNotice | undefined {
  try {
    return noticeSchema.parse(JSON.parse(text));
  } catch {
    return undefined;
  }
}

export function signNotice(ended: Ended, notice: EndNotice, privateKeyPem: string): EndNotice {
  return { ...notice, signature: signAsCa(statementOf(ended, notice), privateKeyPem) };
}

/** @param trustedPem the CAs that the node trusts. */
export function isSigned(ended: Ended, notice: EndNotice, trustedPem: string): boolean {
  return isSignedByCa(statementOf(ended, notice), notice.signature ?? '', trustedPem);
}

function statementOf({ clusterId, node }: Ended, { atMs }: EndNotice): Statement {
  return [DOMAIN, clusterId, String(node), String(atMs)];
}
