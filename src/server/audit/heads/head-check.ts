import { verifyHead } from '../../../plugins/audit-sinks/index.ts';
import type { CommittedHead } from '../../cluster/peers/peer-request.ts';
import { signedHead } from './head-records.ts';

/** The committed state of a chain, which a new head has to fit. */
export interface KnownChain {
  /** The key that signs the chain's heads, in base64; undefined before the node's first head. */
  readonly publicKey: string | undefined;
  readonly newest: Pick<CommittedHead, 'sequence' | 'head' | 'committedAtMs'> | undefined;
}

/** Why a head must be rejected; undefined if it is valid. */
export function faultOfHead(
  head: CommittedHead,
  clusterId: string,
  known: KnownChain,
): string | undefined {
  if (!isSigned(head, clusterId)) return 'its signature is invalid';
  if (known.publicKey !== undefined && known.publicKey !== head.publicKey) {
    return 'it is signed with a different key than the heads before it';
  }
  const { newest } = known;
  if (newest === undefined) return undefined;
  if (head.sequence < newest.sequence) {
    return `it goes back to record ${head.sequence}, record ${newest.sequence} is committed`;
  }
  if (head.sequence === newest.sequence && head.head !== newest.head) {
    return `it has a different hash for record ${head.sequence} than was committed`;
  }
  return undefined;
}

function isSigned(head: CommittedHead, clusterId: string): boolean {
  try {
    return verifyHead(signedHead(head, clusterId));
  } catch {
    // A number or key is malformed.
    return false;
  }
}
