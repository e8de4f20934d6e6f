import type { Cancellation } from '../../../lib/index.ts';
import { decodeNotice, isSigned } from '../../cluster/records/end-notice.ts';
import type { Exchange } from '../../node/exchange.ts';
import type { Foundation } from '../../node/foundation.ts';
import { confirmRemoval, confirmWriteOff, removed, retire, wasRemoved } from './removal.ts';

/**
 * Asks the others whether this node was removed, and if so retires it for good.
 * @returns why the node ends; undefined if it is a member, or nobody knows.
 */
export async function retireIfRemoved(
  { config, identity, members, log }: Foundation,
  { calls }: Pick<Exchange, 'calls'>,
  signal: Cancellation,
): Promise<Error | undefined> {
  const { node } = identity;
  const query = (other: number, limit: Cancellation) => calls.report(other, limit);
  if (!(await confirmRemoval(node, members.all(), query, signal))) return undefined;
  await retire(config.dataDir, node);
  const because = removed(node);
  log.error({ code: because.code }, because.message);
  return because;
}

/** Retires this node for good if it was written off while the cluster had no majority. @returns why the node ends */
export async function retireIfWrittenOff(
  { config, identity, members, peers, log }: Foundation,
  { calls }: Pick<Exchange, 'calls'>,
  signal: Cancellation,
): Promise<Error | undefined> {
  const isProof = (text: string) => {
    const notice = decodeNotice(text);
    return notice !== undefined && isSigned(identity, notice, peers.tls().caPem);
  };
  const { node } = identity;
  const query = (other: number, limit: Cancellation) => calls.report(other, limit);
  if (!(await confirmWriteOff(node, members.all(), query, isProof, signal))) return undefined;
  await retire(config.dataDir, node);
  const because = removed(node);
  log.error(
    { code: because.code },
    'The cluster continued without this node, which was declared permanently lost',
  );
  return because;
}

/** Whether this node may have been removed, because the other nodes have stopped contacting it. */
export function seemsRemoved({ records, identity, participation }: Foundation): boolean {
  const { healthy, isCatchingUp = false } = participation.position();
  return wasRemoved(records, identity.node) || !(healthy || isCatchingUp);
}
