import { credentials } from '@grpc/grpc-js';
import { asBuffer, hasCode } from '../../../lib/index.ts';
import { quietLogger } from '../../../lib/telemetry/index.ts';
import { decodeMessage, encodeMessage, type messages, methods } from '../../../lib/wire/index.ts';
import { type NodeId, openPeerClient } from '../../../raft/index.ts';
import type { Needs } from '../../cluster/needs.ts';
import { peerChannelCredentials } from '../../cluster/peers/peer-credentials.ts';
import { PeerCalls } from '../../cluster/peers/peer-exchange.ts';
import { PeerLinks } from '../../cluster/peers/peer-links.ts';
import { contactsSchema } from '../../cluster/peers/peer-request.ts';
import type { PeerContact } from '../../cluster/records/members.ts';
import { Search } from './search.ts';

/** Timeout of a query: enough for the handshakes and a response from the other side of the world. */
const RESPONSE_MS = 2_000;

type NodeParts = Needs<'members' | 'participation' | 'peers'>;

/** Finds members whose addresses differ from their records, and sends this node's address to all of them. */
export function openMemberSearch(parts: NodeParts): Search {
  const { config, identity, members, participation, clock, log, metrics } = parts;
  const self = {
    node: identity.node,
    peerAddress: config.peer.advertise ?? config.peer.listen,
  };
  return new Search({
    self,
    members,
    isParticipating() {
      const { healthy, isCatchingUp = false } = participation.position();
      return healthy || isCatchingUp;
    },
    announce: (contact) => report(parts, contact, self.peerAddress),
    contacts: config.join?.addresses ?? [],
    locate: (address) => locate(parts, address),
    clock,
    log,
    metrics,
  });
}

/** Sends this node's address to a member, on a separate connection, because all others go to its known address. */
async function report(
  { participation, identity, peers, clock }: NodeParts,
  { node, peerAddress }: PeerContact,
  ownAddress: string,
): Promise<readonly PeerContact[] | undefined> {
  const { clusterId } = identity;
  await using links = new PeerLinks({
    self: participation.self,
    credentials: () => peerChannelCredentials(peers.tls(), { clusterId, node }),
    addressOf: () => peerAddress,
    connectTimeoutMs: RESPONSE_MS,
    clock,
    log: quietLogger,
  });
  try {
    const response = await new PeerCalls(links).request(
      node as NodeId,
      { kind: 'here-i-am', peerAddress: ownAddress },
      AbortSignal.timeout(RESPONSE_MS),
    );
    return contactsSchema.parse(response).places;
  } catch (error) {
    // The member is there, but its version does not know this request.
    return hasCode(error, 'request.invalid') ? [] : undefined;
  }
}

type Located = messages.ClusterLocateResponse;

/** Finds the member behind an API address. The response is not trusted: the member must show its certificate there. */
async function locate(
  { config, identity, peers }: NodeParts,
  apiAddress: string,
): Promise<PeerContact | undefined> {
  const { clusterId } = identity;
  const isPlain = config.api.insecurePlaintext || config.join?.insecurePlaintext === true;
  const channel = isPlain
    ? credentials.createInsecure()
    : peerChannelCredentials(peers.tls(), { clusterId });
  const client = openPeerClient(apiAddress, channel);
  const { path, request, response } = methods['cluster.locate'];
  try {
    const answer = await new Promise<Located | undefined>((resolve) => {
      client.makeUnaryRequest(
        path,
        () => asBuffer(encodeMessage(request, {})),
        (bytes) => decodeMessage(response, bytes),
        {},
        { deadline: Date.now() + RESPONSE_MS },
        (_, value) => resolve(value),
      );
    });
    if (answer?.clusterId !== clusterId || answer.node === identity.node) return undefined;
    return { node: answer.node, peerAddress: answer.peerAddress };
  } finally {
    client.close();
  }
}
