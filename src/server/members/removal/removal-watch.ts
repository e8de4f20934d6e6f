import type { Cancellation } from '../../../lib/index.ts';
import type { Needs } from '../../cluster/needs.ts';
import { decodeNotice, isSigned } from '../../cluster/records/end-notice.ts';
import { removed, wasRemoved } from '../../cluster/records/members.ts';
import { confirmRemoval, confirmWriteOff, retire } from './removal.ts';

/**
 * Asks the others whether this node was removed, and if so retires it for good.
 * @returns why the node ends; undefined if it is a member, or nobody knows.
 */
export async function retireIfRemoved(
  { config, identity, members, exchange, log }: Needs<'members' | 'exchange'>,
  signal: Cancellation,
): Promise<Error | undefined> {
  const { node } = identity;
  const query = (other: number, limit: Cancellation) => exchange.calls.report(other, limit);
  if (!(await confirmRemoval(node, members.all(), query, signal))) return undefined;
  await retire(config.dataDir, node);
  const because = removed(node);
  log.error({ code: because.code }, because.message);
  return because;
}

/** Retires this node for good if the CA has signed that it was written off, or removed as surplus. @returns why the node ends */
export async function retireIfWrittenOff(
  { config, identity, members, peers, exchange, log }: Needs<'members' | 'peers' | 'exchange'>,
  signal: Cancellation,
): Promise<Error | undefined> {
  let isSurplus = false;
  const isProof = (text: string) => {
    const notice = decodeNotice(text);
    if (notice === undefined || !isSigned(identity, notice, peers.tls().caPem)) return false;
    isSurplus = notice.isSurplus === true;
    return true;
  };
  const { node } = identity;
  const query = (other: number, limit: Cancellation) => exchange.calls.report(other, limit);
  if (!(await confirmWriteOff(node, members.all(), query, isProof, signal))) return undefined;
  await retire(config.dataDir, node);
  const because = removed(node);
  log.error(
    { code: because.code },
    isSurplus
      ? because.message
      : 'The cluster continued without this node, which was declared permanently lost',
  );
  return because;
}

/** Whether this node may have been removed, because the other nodes have stopped contacting it. */
export function seemsRemoved({
  records,
  identity,
  participation,
}: Needs<'records' | 'participation'>): boolean {
  const { healthy, isCatchingUp = false } = participation.position();
  return wasRemoved(records, identity.node) || !(healthy || isCatchingUp);
}
