import { errorMessage } from '../../lib/index.ts';
import type { Needs } from '../cluster/needs.ts';
import type { PeerCalls } from '../cluster/peers/peer-exchange.ts';

const ALIVE_MS = 3_000;
const OBJECTION_CHARS_MAX = 300;

/**
 * Checks that the other voters can open a slot's next envelope. A voter that is down, sealed or older is only logged,
 * because a compromised key must be replaceable during an outage.
 */
export async function askVoters(
  { members, identity, log }: Needs<'members'>,
  calls: PeerCalls,
  slot: string,
  bytes: Uint8Array,
): Promise<readonly string[]> {
  const envelope = Buffer.from(bytes).toString('base64');
  const voters = members
    .all()
    .filter(({ kind, node }) => kind === 'voter' && node !== identity.node);
  const trials = voters.map(async ({ node, name }) => {
    try {
      await calls.request(node, { kind: 'alive' }, AbortSignal.timeout(ALIVE_MS));
      const { objection } = await calls.request(node, { kind: 'try-envelope', slot, envelope });
      if (typeof objection !== 'string' || objection === '') return [];
      return [`${name}: ${objection.slice(0, OBJECTION_CHARS_MAX)}`];
    } catch (error) {
      log.warn(
        { slot, voter: name, reason: errorMessage(error) },
        'A voter has not tried the new key of this slot',
      );
      return [];
    }
  });
  return (await Promise.all(trials)).flat();
}
