import type { ChannelCredentials, Server } from '@grpc/grpc-js';
import { FeedServer, type FeedServerOptions, followsAnother } from '../../../replication/index.ts';
import type { KeyProof } from '../peers/key-proof.ts';
import { hasRight } from '../peers/peer-rights.ts';
import type { Members } from '../records/members.ts';

interface FeedReplicasOptions extends Pick<FeedServerOptions, 'log' | 'metrics'> {
  readonly members: Members;
  readonly isCleared: (node: number) => boolean;
  readonly keys: Pick<KeyProof, 'of'>;
  readonly credentials: (peer: number) => ChannelCredentials;
  readonly peerServices: Pick<Server, 'addService'>;
}

/** Feeds the read replicas that follow this node. */
export function feedReplicas(
  feed: Pick<FeedServerOptions, 'self' | 'source' | 'store' | 'readIndex' | 'clock'>,
  { members, isCleared, keys, credentials, peerServices, log, metrics }: FeedReplicasOptions,
): Disposable {
  const { node } = feed.self;
  const server = new FeedServer({
    ...feed,
    log: log.child({ part: 'feed' }),
    metrics,
    requirePeerCertificate: true,
    resumesSnapshots: true,
    showKeys: (to, challenge) => keys.of({ as: 'asked', node, to, challenge })(),
    isMember: (replica) => isCleared(replica) && hasRight(members.get(replica), 'feed'),
    async hasMoved(replica) {
      if (members.get(replica)?.kind !== 'replica') return true;
      const address = members.peerAddressOf(replica);
      if (address === undefined) return false;
      return await followsAnother(node, address, credentials(replica), feed.clock);
    },
  });
  server.register(peerServices);
  return server;
}
